package dev.pagetwin.checker.csource;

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
 * The kernel functions whose effect the model cannot see: their stubs do nothing, or the model does their work anyway.
 */
final class InertCalls {
    private static final Pattern INERT = Pattern.compile(
            "^\"?(smp_[rw]?mb|dsb|isb|membar|copy_page|flush_dcache_page|page_kasan_tag_reset|page_table_check_\\w+"
                    + "|__sync_icache_dcache|__sync_cache_and_tags|mte_sync_tags)\\b");

    /** Flushes that leave out a barrier or a cache. Their stubs flush in full. */
    private static final Pattern WEAKER_FLUSH =
            Pattern.compile("^(\\w*flush_tlb\\w*_nosync|TLBF_NOSYNC|TLBF_NOWALKCACHE)$");

    /**
     * A statement with an inert call.
     *
     * @param depth the number of branches and loops around it
     * @param earlier the functions that are called before it in its own function
     * @param later those that are called after it
     */
    private record Site(List<String> words, int depth, Set<String> earlier, Set<String> later) {
        boolean isKeptAs(Site patched) {
            return words.equals(patched.words)
                    && depth == patched.depth
                    && patched.later.stream().noneMatch(name -> earlier.contains(name) && !later.contains(name))
                    && patched.earlier.stream().noneMatch(name -> later.contains(name) && !earlier.contains(name));
        }
    }

    private InertCalls() {}

    /** The inert calls and weaker flushes among the words of some code. */
    static List<String> among(List<String> words) {
        List<String> names = matches(INERT, words);
        names.addAll(matches(WEAKER_FLUSH, words));
        return names;
    }

    /**
     * The inert calls that a patch removes, edits or moves, and the weaker flushes that it adds. No run can show the
     * harm of either.
     */
    static List<String> weakenedBy(SourceFile before, SourceFile after) {
        List<String> names = matches(INERT, code(before));
        matches(INERT, code(after)).forEach(names::remove);
        List<String> flushes = matches(WEAKER_FLUSH, code(after));
        matches(WEAKER_FLUSH, code(before)).forEach(flushes::remove);
        names.addAll(flushes);
        List<Site> present = sitesIn(after);
        for (Site old : sitesIn(before)) {
            if (present.stream().noneMatch(old::isKeptAs)) {
                names.addAll(matches(INERT, old.words()));
            }
        }
        return names;
    }

    private static List<Site> sitesIn(SourceFile file) {
        List<Site> sites = new ArrayList<>();
        for (SourceFunction function : file.functions()) {
            List<Unit> body = function.body();
            for (int index = 0; index < body.size(); index++) {
                Unit unit = body.get(index);
                if (!matches(INERT, unit.words()).isEmpty()) {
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
            // The first word of a branch or a loop is a keyword.
            for (int index = unit.is(Unit.Kind.CONTROL) ? 2 : 1; index < words.size(); index++) {
                if (words.get(index).equals("(") && words.get(index - 1).matches("\\w+")) {
                    names.add(words.get(index - 1));
                }
            }
        }
        return names;
    }

    private static List<String> code(SourceFile file) {
        return file.units().stream()
                .filter(unit -> unit.is(Unit.Kind.STATEMENT, Unit.Kind.CONTROL, Unit.Kind.DEFINITION))
                .flatMap(unit -> unit.words().stream())
                .toList();
    }

    private static List<String> matches(Pattern pattern, List<String> words) {
        List<String> names = new ArrayList<>();
        for (String word : words) {
            Matcher matcher = pattern.matcher(word);
            if (matcher.find()) {
                names.add(String.valueOf(matcher.group(1)));
            }
        }
        return names;
    }
}
