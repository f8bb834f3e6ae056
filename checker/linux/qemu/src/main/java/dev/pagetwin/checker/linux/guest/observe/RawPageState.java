package dev.pagetwin.checker.linux.guest.observe;

/**
 * The guest's {@code struct page_state}.
 *
 * @param order of the page's folio; negative if the guest has no {@code /proc/kpageflags}. Only
 *     {@code view=each} sets it
 */
record RawPageState(long pagemap, long flags, long mapcount, long resident, long node, long order) {
    static final int WORDS = 6;

    private static final long FRAME_OR_SWAP_ENTRY = (1L << 55) - 1;

    static RawPageState nth(long[] words, int n) {
        int at = n * WORDS;
        return new RawPageState(words[at], words[at + 1], words[at + 2], words[at + 3], words[at + 4], words[at + 5]);
    }

    long frameOrSwapEntry() {
        return pagemap & FRAME_OR_SWAP_ENTRY;
    }
}
