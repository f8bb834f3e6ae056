package dev.pagetwin.impl.page;

/**
 * Tests and updates a <em>word</em>, the packed {@code struct page} that {@link FrameWords} lays out, for the fast
 * loops of the bulk operations. A bulk operation is a whole system call over many pages, and its fast loops avoid a
 * method call for each field. One comparison tests several fields, and one addition changes both counts, the refcount
 * and the mapcount. A predicate accepts only the common case. For any other case, the caller falls back to
 * {@link Frames}.
 */
public final class FrameWord {
    static final int ALLOCATED = 1;

    /** A migration destination has replaced the folio. */
    static final int MOVED = 1 << 1;

    static final int DIRTY = 1 << 2;
    static final int WRITEBACK = 1 << 3;
    static final int MTE_TAGGED = 1 << 4;
    static final int MTE_LOCK = 1 << 5;
    static final int LAZY_FREE = 1 << 6;
    static final int ANON_EXCLUSIVE = 1 << 7;
    static final int KSM = 1 << 15;
    static final int MTE_BITS = MTE_TAGGED | MTE_LOCK;

    /** A free frame with no stale flags or data. */
    public static final long UNUSED = 0;

    /** One reference and one mapping. */
    private static final long ONE_OF_EACH_COUNT = FrameWords.ONE_REFERENCE + FrameWords.ONE_MAPPING;

    /** All bits of a count but the lowest: one of these bits is set exactly if the count is 2 or more. */
    private static final long SEVERAL_REFERENCES = 0xfeL << FrameWords.REFCOUNT_SHIFT;

    private static final long SEVERAL_MAPPINGS = 0xfeL << FrameWords.MAPCOUNT_SHIFT;

    /** The top bit of each count. While both are clear, a change by one stays within the packed fields. */
    private static final long COUNT_TOP_BITS = 0x80L << FrameWords.REFCOUNT_SHIFT | 0x80L << FrameWords.MAPCOUNT_SHIFT;

    /** The fields that are all 0 for an order-0 page outside the swap cache. */
    private static final long LARGE_OR_CACHED = FrameWords.ORDER | FrameWords.SLOT;

    /** The fields that {@link #isPrivate} tests. Apart from the two counts, they must be 0. */
    private static final long PRIVATE_MASK =
            LARGE_OR_CACHED | FrameWords.LOCK | FrameWords.COUNTS | LAZY_FREE | WRITEBACK | MOVED;

    private FrameWord() {}

    // ---- fork

    /** The mask for {@link #canShare}. Requires {@code PG_mte_tagged} if the new PTE allows tag access. */
    public static long shareMask(boolean exposesTags) {
        return FrameWords.ORDER | COUNT_TOP_BITS | (exposesTags ? MTE_TAGGED : 0);
    }

    /**
     * Whether the page is order-0 and can gain a mapping without count overflow or tag initialisation. Of the bits in
     * the mask, only {@code PG_mte_tagged} must be set, and the others must be clear.
     */
    public static boolean canShare(long word, long shareMask) {
        return (word & shareMask) == (shareMask & MTE_TAGGED);
    }

    /** Adds a reference and a mapping, and clears {@code PageAnonExclusive}. */
    public static long shared(long word) {
        return (word & ~(long) ANON_EXCLUSIVE) + ONE_OF_EACH_COUNT;
    }

    // ---- zap

    /** Whether the page is order-0, outside the swap cache, and referenced only by one PTE. */
    public static boolean isSole(long word) {
        // The order and slot fields must be 0, and both counts must be 1.
        return (word & (LARGE_OR_CACHED | FrameWords.COUNTS)) == ONE_OF_EACH_COUNT;
    }

    /** Whether the page is order-0, outside the swap cache, and mapped several times, with both counts below 128. */
    public static boolean isShared(long word) {
        return (word & (LARGE_OR_CACHED | COUNT_TOP_BITS)) == 0
                && (word & SEVERAL_REFERENCES) != 0
                && (word & SEVERAL_MAPPINGS) != 0;
    }

    /** Drops a reference and a mapping of a shared anonymous page. */
    public static long unshared(long word) {
        return word - ONE_OF_EACH_COUNT;
    }

    // ---- mprotect

    /** The mask for {@link #hasRequiredBits}, given the access that the new PTE allows. */
    public static long requiredBits(boolean exposesTags, boolean writable) {
        return FrameWords.ORDER | (exposesTags ? MTE_TAGGED : 0) | (writable ? ANON_EXCLUSIVE : 0);
    }

    /**
     * Whether the page is order-0, and has each of the flags {@code MTE_TAGGED} and {@code ANON_EXCLUSIVE} that is in
     * the {@link #requiredBits} mask.
     */
    public static boolean hasRequiredBits(long word, long requiredBits) {
        // Within the mask, the two flags must be set and the order field must be 0.
        return (word & requiredBits) == (requiredBits & (MTE_TAGGED | ANON_EXCLUSIVE));
    }

    // ---- new pages

    /** The state of a new page with one mapping. */
    public static long mapped(boolean exclusive, boolean dirty, int data) {
        long flags = ALLOCATED | (exclusive ? ANON_EXCLUSIVE : 0) | (dirty ? DIRTY : 0);
        return flags | ONE_OF_EACH_COUNT | (long) data << FrameWords.DATA_SHIFT;
    }

    /** Sets {@code PG_mte_tagged} and {@code PG_mte_lock}. */
    public static long tagged(long word) {
        return word | MTE_BITS;
    }

    /** Whether {@code PG_mte_tagged} is set. */
    public static boolean isTagged(long word) {
        return (word & MTE_TAGGED) != 0;
    }

    /** Whether the frame is free. */
    public static boolean isFree(long word) {
        return (word & ALLOCATED) == 0;
    }

    // ---- swap-out

    /** Whether the page is order-0, unlocked, swappable and referenced only by one PTE. */
    public static boolean isPrivate(long word) {
        return (word & PRIVATE_MASK) == ONE_OF_EACH_COUNT;
    }

    /** {@code PageAnonExclusive}. */
    public static boolean isExclusive(long word) {
        return (word & ANON_EXCLUSIVE) != 0;
    }

    /** The page's data. */
    public static int data(long word) {
        return (int) ((word & FrameWords.DATA) >>> FrameWords.DATA_SHIFT);
    }
}
