package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.linux.guest.vm.Trace;

/**
 * One {@code struct page_state}, as the guest sends it for each page that an {@code observe} call inspects.
 * {@link PageState} documents the components, and keeps what can be compared between runs.
 *
 * @param order of the page's folio; negative if the guest has no {@code /proc/kpageflags}. Only
 *     {@code view=each} sets it
 */
record RawPageState(long pagemap, long flags, long mapcount, long resident, long node, long order) {
    /** The number of 64-bit words in the struct. */
    static final int WORDS = 6;

    /** Bits 0 to 54 of a pagemap entry, which hold the frame number or the swap entry. */
    private static final long FRAME_OR_SWAP_ENTRY = (1L << 55) - 1;

    /** Decodes the n-th struct, from 0, of {@link Trace#pageStates}. */
    static RawPageState nth(long[] words, int n) {
        int at = n * WORDS;
        return new RawPageState(words[at], words[at + 1], words[at + 2], words[at + 3], words[at + 4], words[at + 5]);
    }

    long frameOrSwapEntry() {
        return pagemap & FRAME_OR_SWAP_ENTRY;
    }
}
