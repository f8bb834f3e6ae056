package dev.pagetwin.impl.page;

/**
 * Tests and updates a word of {@link FrameWords}: a {@code struct page} packed into one long.
 *
 * <p>These methods serve the fast loops, so they handle several fields at once. A test accepts only the common case. If
 * it fails, the caller handles the page with the slower methods of {@link Frames}.
 */
public final class FrameWord {
    // Most flags stand for the Linux page flag of the same name.
    static final int ALLOCATED = 1;

    /** The folio is the source of a migration, and the destination has already replaced it. */
    static final int MOVED = 1 << 1;

    /**
     * The folio is the destination of a migration, and the source has not been copied to it yet. This flag shares its
     * bit with {@link #MOVED}; the folio's lock tells whether it is a source or a destination.
     */
    static final int AWAITS_COPY = MOVED;

    static final int DIRTY = 1 << 2;
    static final int WRITEBACK = 1 << 3;
    static final int MTE_TAGGED = 1 << 4;
    static final int MTE_LOCK = 1 << 5;
    static final int LAZY_FREE = 1 << 6;
    static final int ANON_EXCLUSIVE = 1 << 7;
    static final int KSM = 1 << 15;

    /** {@code PG_mte_tagged}, which says that the page's memory tags are initialised, and {@code PG_mte_lock}. */
    static final int MTE_BITS = MTE_TAGGED | MTE_LOCK;

    /** A free frame with no stale flags or data. */
    public static final long UNUSED = 0;

    /** A word with refcount 1 and mapcount 1. Adding it to a word increments both counts. */
    private static final long ONE_OF_EACH_COUNT = FrameWords.ONE_REFERENCE + FrameWords.ONE_MAPPING;

    /** All bits of the refcount but the lowest. One of them is set exactly if the refcount is 2 or more. */
    private static final long SEVERAL_REFERENCES = 0xfeL << FrameWords.REFCOUNT_SHIFT;

    private static final long SEVERAL_MAPPINGS = 0xfeL << FrameWords.MAPCOUNT_SHIFT;

    private static final long LARGE_OR_CACHED = FrameWords.ORDER | FrameWords.SLOT;

    private FrameWord() {}

    // ---- fork and mprotect

    /**
     * The flags that a page must have before a fast loop may give it a new PTE.
     *
     * @param tagged whether it needs {@code PG_mte_tagged}, because the PTE gives access to its memory tags
     * @param exclusive whether it needs {@code PageAnonExclusive}, because the PTE is private and writable
     */
    public static long requiredFlags(boolean tagged, boolean exclusive) {
        return (tagged ? MTE_TAGGED : 0) | (exclusive ? ANON_EXCLUSIVE : 0);
    }

    /** Whether mprotect can simply rewrite the page's PTE: the page has order 0, and the required flags. */
    public static boolean canChangeProtection(long word, long requiredFlags) {
        return matches(word, /* mustBeSet= */ requiredFlags, /* mustBeClear= */ FrameWords.ORDER);
    }

    /**
     * Whether fork can share the page by simply applying {@link #afterSharing}: the page has order 0 and the required
     * flags, and neither count is high.
     *
     * @param highCounts from {@link Frames#highCounts}
     */
    public static boolean canShare(long word, long requiredFlags, long highCounts) {
        return matches(word, /* mustBeSet= */ requiredFlags, /* mustBeClear= */ FrameWords.ORDER | highCounts);
    }

    private static boolean matches(long word, long mustBeSet, long mustBeClear) {
        return (word & (mustBeSet | mustBeClear)) == mustBeSet;
    }

    public static long afterSharing(long word) {
        return (word & ~(long) ANON_EXCLUSIVE) + ONE_OF_EACH_COUNT;
    }

    // ---- unmapping

    /** Whether the page is order-0, outside the swap cache, and referenced only by one PTE. */
    public static boolean isMappedOnce(long word) {
        return (word & (LARGE_OR_CACHED | FrameWords.COUNTS)) == ONE_OF_EACH_COUNT;
    }

    /** Whether the page is order-0, outside the swap cache, and mapped several times, with neither count high. */
    public static boolean isMappedSeveralTimes(long word, long highCounts) {
        return (word & (LARGE_OR_CACHED | highCounts)) == 0
                && (word & SEVERAL_REFERENCES) != 0
                && (word & SEVERAL_MAPPINGS) != 0;
    }

    public static long afterUnmapping(long word) {
        return word - ONE_OF_EACH_COUNT;
    }
}
