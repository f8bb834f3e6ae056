package dev.pagetwin.checker.linux.guest.observe;

/**
 * Turns a raw arm64 descriptor, which is a PTE or a PMD mapping, into the summary that {@link PageState#pte} holds. The
 * summary has no frame number. It keeps the permission and state bits in their places, and adds two bits of its own:
 * {@code non-present} and {@code block}.
 */
final class PteSummary {
    static final NamedBits BITS = NamedBits.parse(
            "valid=0 non-present=1 user=6 read-only=7 young=10 write=51 cont=52 sw-dirty=55 special=56 block=63");

    /** Set in a descriptor that the hardware uses, and in its summary. */
    private static final long VALID = 1;

    /** Set in a valid descriptor of a page, and clear in that of a block. */
    private static final long PAGE_DESCRIPTOR = 1 << 1;

    /** The whole summary of a swap entry, a marker or a {@code PROT_NONE} PTE, whose bits are up to Linux. */
    static final long NON_PRESENT = 1 << 1;

    /** Set in the summary of a block descriptor, such as a PMD mapping. */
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
