package dev.pagetwin.checker.linux.guest.observe;

/** Reduces an arm64 descriptor to its permission and state bits, and adds {@code non-present} and {@code block}. */
final class PteSummary {
    static final NamedBits BITS = NamedBits.parse(
            "valid=0 non-present=1 user=6 read-only=7 young=10 write=51 cont=52 sw-dirty=55 special=56 block=63");

    private static final long VALID = 1;

    /** Set in a valid descriptor of a page, and clear in that of a block. */
    private static final long PAGE_DESCRIPTOR = 1 << 1;

    /** The whole summary of a swap entry, a marker or a {@code PROT_NONE} PTE, whose bits are up to Linux. */
    static final long NON_PRESENT = 1 << 1;

    private static final long BLOCK = 1L << 63;

    private PteSummary() {}

    static long of(long descriptor) {
        if ((descriptor & VALID) == 0) {
            return descriptor == 0 ? 0 : NON_PRESENT;
        }
        // NON_PRESENT and BLOCK are markers of this class, so the descriptor's own bits in those places are dropped.
        long hardwareBits = descriptor & BITS.allBits() & ~(NON_PRESENT | BLOCK);
        boolean isBlock = (descriptor & PAGE_DESCRIPTOR) == 0;
        return isBlock ? hardwareBits | BLOCK : hardwareBits;
    }

    /** Summarises a {@code PROT_NONE} PTE in full: it is invalid, but Linux keeps its other bits in their places. */
    static long ofProtNone(long descriptor) {
        long summaryIfValid = of(descriptor | VALID);
        return (summaryIfValid & ~VALID) | NON_PRESENT;
    }
}
