package dev.pagetwin.spec.monitor;

import java.util.Arrays;

/**
 * The {@link ContpteRule}s see only valid entries. Linux reads the first entry of a hugetlb page for all, so one that is
 * left behind goes unnoticed until small pages use that table. Source: arm64's {@code set_huge_pte_at}.
 */
public final class HugetlbRule {
    public static final String TITLE = "HugetlbEntriesAgree";
    public static final String SENTENCE = "If the first entry of a hugetlb page is not valid, the others are like it.";

    private static final long VALID = 1;

    /** The output address, which counts up in {@code PROT_NONE} entries. */
    private static final long ADDRESS = (1L << 48) - (1L << 12);

    private HugetlbRule() {}

    /** Takes the bits of a page's first entry. */
    public static boolean applies(long first) {
        return (first & VALID) == 0;
    }

    /** Takes the bits of an entry for each base page. The hugetlb page has {@code count} of them from {@code first} on. */
    public static boolean holds(long[] entries, int first, int count) {
        return Arrays.stream(entries, first, first + count).allMatch(bits -> ((bits ^ entries[first]) & ~ADDRESS) == 0);
    }
}
