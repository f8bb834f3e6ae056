package dev.pagetwin.checker.csource;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The kernel functions whose effect the model cannot see: their stubs do nothing, or the model does their work anyway. */
final class InertCalls {
    private static final Pattern INERT = Pattern.compile(
            "^\"?(smp_[rw]?mb|dsb|isb|membar|copy_page|flush_dcache_page|page_kasan_tag_reset|page_table_check_\\w+"
                    + "|__sync_icache_dcache|__sync_cache_and_tags|mte_sync_tags)\\b");

    /** Flushes that leave out a barrier or a cache. Their stubs flush in full. */
    private static final Pattern WEAKER_FLUSH =
            Pattern.compile("^(\\w*flush_tlb\\w*_nosync|TLBF_NOSYNC|TLBF_NOWALKCACHE)$");

    private InertCalls() {}

    /** The inert calls and weaker flushes among the words of some code. */
    static List<String> among(List<String> words) {
        List<String> names = matches(INERT, words);
        names.addAll(matches(WEAKER_FLUSH, words));
        return names;
    }

    /** The inert calls that a patch removes, and the weaker flushes that it adds. No run can show the harm of either. */
    static List<String> weakenedBy(SourceFile before, SourceFile after) {
        List<String> names = matches(INERT, code(before));
        matches(INERT, code(after)).forEach(names::remove);
        List<String> flushes = matches(WEAKER_FLUSH, code(after));
        matches(WEAKER_FLUSH, code(before)).forEach(flushes::remove);
        names.addAll(flushes);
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
