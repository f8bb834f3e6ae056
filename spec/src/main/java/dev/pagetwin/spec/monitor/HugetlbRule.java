package dev.pagetwin.spec.monitor;

import java.util.Arrays;

/**
 * The rule for the invalid entries of a hugetlb page, which no {@link ContpteRule} sees. Linux reads only the page's
 * first entry, so a leftover entry goes unnoticed until small pages use that table.
 */
public final class HugetlbRule {
    public static final String TITLE = "HugetlbEntriesAgree";
    public static final String SENTENCE = "If the first entry of a hugetlb page is not valid, the others are like it.";
    public static final Rationale RATIONALE = new Rationale(
            "set_huge_pte_at(), which writes every entry of a page that is not present",
            "small pages that use the table later find a leftover entry");

    private static final long VALID = 1;

    /** The output address, which counts up in {@code PROT_NONE} entries. */
    private static final long ADDRESS = (1L << 48) - (1L << 12);

    private HugetlbRule() {}

    public static boolean applies(long first) {
        return (first & VALID) == 0;
    }

    /**
     * Whether the {@code count} entries from index {@code first} differ only in their output address. The array has one
     * entry per base page.
     */
    public static boolean holds(long[] entries, int first, int count) {
        return Arrays.stream(entries, first, first + count).allMatch(bits -> ((bits ^ entries[first]) & ~ADDRESS) == 0);
    }
}
