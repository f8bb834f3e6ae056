package dev.pagetwin.impl;

/**
 * Each size at which a structure changes its form, or a loop takes another way. The values are those of a real machine,
 * and of the two tiny {@link Thresholds}.
 */
public enum Threshold {
    /** {@code COUNT_CONTINUED}: from this count on, the rest is kept beside the slot's byte. */
    SWAP_COUNT(63, 2, 3),
    /** From this refcount or mapcount on, it is kept beside the frame's word. One less than a power of two. */
    PAGE_COUNT(255, 3, 7),
    /** The PTEs that are counted together, and that one run of a fast loop may span. Fork skips as many VMA bytes. */
    PTE_BLOCK(512, 2, 4),
    /** The blocks that a scan can skip at once. */
    PTE_GROUP(128, 2, 4),
    /** The elements in a chunk of a {@link SparseIntArray}, which a search can skip at once. */
    ARRAY_CHUNK(512, 2, 4),
    /** The bits in a word of a {@link Bitmap}. */
    BITMAP_WORD(64, 2, 4),
    /** The bytes up to which the tags of all frames are one array, and no slab. */
    FLAT_TAGS(1 << 20, 1, 128),
    /** The bytes in a chunk of that slab. */
    FRAME_TAG_CHUNK(1 << 20, 16, 64),
    /** The bytes in a chunk of a slab of saved tags. */
    SLAB_CHUNK(8192, 8, 64),
    /** The chunks that such a slab lists before its table grows. */
    SLAB_TABLE(4, 2, 3),
    /** The slots in a node of the index of saved tags. */
    INDEX_NODE(64, 2, 4),
    /** The nodes that the index lists before its table grows. */
    INDEX_TABLE(16, 1, 2),
    /** The bits of compressed tags that fit in the index. That is a word's size, so pages are chosen to cross it. */
    INLINE_TAGS(62, 62, 62),
    /** The pages that wait to be spilled before their queue grows. */
    SPILL_QUEUE(16, 1, 2),
    /** The fewest reads from swap between two scans of the prefetched tags. */
    PREFETCH_SCAN(8, 1, 2),
    /** {@code MAX_PAGE_ORDER} of the manager's buddy allocators, unless a folio is larger. */
    BUDDY_ORDER(10, 1, 3),
    /** The pages in a chunk of the manager's bytes. */
    BYTE_CHUNK(16, 2, 4),
    /** The pages in one of the calls into which the manager divides {@code MADV_DONTNEED}. */
    DONTNEED_PAGES(32, 2, 3);

    private final int real;
    private final int tiniest;
    private final int tiny;

    Threshold(int real, int tiniest, int tiny) {
        this.real = real;
        this.tiniest = tiniest;
        this.tiny = tiny;
    }

    int in(Thresholds thresholds) {
        return switch (thresholds) {
            case REAL -> real;
            case TINIEST -> tiniest;
            case TINY -> tiny;
        };
    }
}
