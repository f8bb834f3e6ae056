package dev.pagetwin.checker.csource.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.SourceFunction;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds calls whose effect the model cannot see, such as barriers and cache flushes. A patch that removes one would
 * pass every test, even if it breaks a real kernel, so the removal is reported as untested.
 */
final class InertCalls {
    /** A leading quote is allowed, to match inline assembly such as "dsb ish". */
    private static final Pattern INERT = Pattern.compile(
            "^\"?(smp_[rw]?mb|dsb|isb|membar|copy_page|flush_dcache_page|page_kasan_tag_reset|page_table_check_\\w+"
                    + "|__sync_icache_dcache|__sync_cache_and_tags|mte_sync_tags)\\b");

    /**
     * TLB flushes, and flags for them, that leave out a barrier or the walk cache. pagetwin treats them as full
     * flushes, so it cannot tell whether the weaker flush is enough.
     */
    private static final Pattern WEAKER_FLUSH =
            Pattern.compile("^(\\w*flush_tlb\\w*_nosync|TLBF_NOSYNC|TLBF_NOWALKCACHE)$");

    /** A statement with an inert call, and the functions that are called before and after it. */
    private record Site(List<String> words, int depth, Set<String> earlier, Set<String> later) {
        /** A statement has moved if its depth differs, or a call has changed sides. */
        boolean isKeptAs(Site patched) {
            return words.equals(patched.words)
                    && depth == patched.depth
                    && patched.later.stream().noneMatch(this::isOnlyCalledEarlier)
                    && patched.earlier.stream().noneMatch(this::isOnlyCalledLater);
        }

        private boolean isOnlyCalledEarlier(String function) {
            return earlier.contains(function) && !later.contains(function);
        }

        private boolean isOnlyCalledLater(String function) {
            return later.contains(function) && !earlier.contains(function);
        }
    }

    private InertCalls() {}

    static List<String> findAmong(List<String> words) {
        List<String> names = findNames(INERT, words);
        names.addAll(findNames(WEAKER_FLUSH, words));
        return names;
    }

    /** The inert calls that a patch removes, edits or moves, and the weaker flushes that it adds. */
    static List<String> weakenedBy(SourceFile before, SourceFile after) {
        List<String> oldTokens = tokensOfCode(before);
        List<String> newTokens = tokensOfCode(after);
        List<String> removedCalls = minus(findNames(INERT, oldTokens), findNames(INERT, newTokens));
        List<String> addedFlushes = minus(findNames(WEAKER_FLUSH, newTokens), findNames(WEAKER_FLUSH, oldTokens));

        List<String> weakened = new ArrayList<>(removedCalls);
        weakened.addAll(addedFlushes);
        weakened.addAll(callsInEditedOrMovedStatements(before, after));
        return weakened;
    }

    /** Subtracts lists, counting duplicates: [dsb, dsb, isb] minus [dsb] is [dsb, isb]. */
    private static List<String> minus(List<String> names, List<String> subtracted) {
        List<String> rest = new ArrayList<>(names);
        subtracted.forEach(rest::remove);
        return rest;
    }

    private static List<String> callsInEditedOrMovedStatements(SourceFile before, SourceFile after) {
        List<String> calls = new ArrayList<>();
        List<Site> patchedSites = sitesIn(after);
        for (Site old : sitesIn(before)) {
            if (patchedSites.stream().noneMatch(old::isKeptAs)) {
                calls.addAll(findNames(INERT, old.words()));
            }
        }
        return calls;
    }

    private static List<Site> sitesIn(SourceFile file) {
        List<Site> sites = new ArrayList<>();
        for (SourceFunction function : file.functions()) {
            List<Unit> body = function.body();
            for (int index = 0; index < body.size(); index++) {
                Unit unit = body.get(index);
                if (!findNames(INERT, unit.words()).isEmpty()) {
                    Set<String> earlier = calledIn(body.subList(0, index));
                    Set<String> later = calledIn(body.subList(index + 1, body.size()));
                    sites.add(new Site(unit.words(), unit.depth(), earlier, later));
                }
            }
        }
        return sites;
    }

    private static Set<String> calledIn(List<Unit> units) {
        Set<String> names = new HashSet<>();
        for (Unit unit : units) {
            List<String> words = unit.words();
            // A name before "(" is a call. The exception is the keyword that opens a branch or loop, as in "if (".
            int start = unit.is(Unit.Kind.CONTROL) ? 1 : 0;
            for (int index = start; index + 1 < words.size(); index++) {
                String word = words.get(index);
                if (words.get(index + 1).equals("(") && word.matches("\\w+")) {
                    names.add(word);
                }
            }
        }
        return names;
    }

    private static List<String> tokensOfCode(SourceFile file) {
        return file.units().stream()
                .filter(unit -> unit.is(Unit.Kind.STATEMENT, Unit.Kind.CONTROL, Unit.Kind.DEFINITION))
                .flatMap(unit -> unit.words().stream())
                .toList();
    }

    private static List<String> findNames(Pattern pattern, List<String> words) {
        List<String> names = new ArrayList<>();
        for (String word : words) {
            Matcher matcher = pattern.matcher(word);
            if (matcher.find()) {
                names.add(String.valueOf(matcher.group(1))); // never null, but the nullness checker cannot tell
            }
        }
        return names;
    }
}
