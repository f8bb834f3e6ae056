package dev.pagetwin.checker.bench.fullsize;

import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The counterpart of {@code struct page} in {@link PlainKernel}, with the page's data and tags. <em>Tags</em> are
 * arm64's memory tags (MTE), four bits for each 16-byte granule of a page.
 *
 * <p>The benchmark times {@code PlainKernel} against the optimised implementation, so both must make the same checks.
 * Some fields exist only for these checks, and are never set: {@link #pins}, {@link #writeback}, {@link #lazyFree} and
 * {@link #tagsLocked}.
 */
final class PlainPage {
    /** Who holds a page's lock. */
    enum Lock {
        NONE,
        RECLAIM
    }

    /** The reference count. Each PTE, the swap cache and reclaim hold one reference. */
    int references = 1;
    /** The number of PTEs that map the page. */
    int mappings;
    /** The number of pins, as {@code pin_user_pages} takes them. */
    int pins;
    /** One number that stands for the page's contents. */
    int data;

    Lock lock = Lock.NONE;
    boolean dirty;
    boolean writeback;
    /** Whether {@code MADV_FREE} allows reclaim to discard the page. */
    boolean lazyFree;

    /** {@code PageAnonExclusive}: whether the page belongs to one process alone. */
    boolean exclusive;

    /** {@code PG_mte_tagged}: whether {@link #tags} is initialised. */
    boolean tagged;

    /** {@code PG_mte_lock}: whether another thread is initialising the tags. */
    boolean tagsLocked;

    /** One tag for each granule. */
    byte[] tags = new byte[0];

    /** The swap slot, while the page is in the swap cache. */
    @Nullable
    Integer slot;

    /** Gives the page tags, all zero. */
    void clearTags() {
        tags = new byte[BenchmarkProcess.GRANULES];
        tagged = true;
    }

    /** Notes that one PTE for the page is gone. With its last PTE, the page also stops being exclusive. */
    void removeMapping() {
        mappings--;
        if (mappings == 0) {
            exclusive = false;
        }
    }
}
