package dev.pagetwin.checker.design.inspect;

import dev.pagetwin.checker.model.guard.BusyLock;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The settings of a {@link SwapWorkload}, which looks for leaks in a design. The workload swaps many pages out, and
 * then releases them: each page takes a {@link ReleasePath}, and is unmapped.
 *
 * @param shmem whether the pages belong to a shmem file instead of private anonymous memory
 * @param path what happens to each page after its swap-out
 * @param tags the pattern of the tags of each page
 * @param granules the number of tags of a page
 * @param failingTrylock which of the design's trylock calls fails during a page's release, as if another CPU held the
 *     lock: 1 for the first call that could fail, 2 for the second and so on, or {@link #NO_FAILING_TRYLOCK}. This
 *     affects only the pages at even addresses
 * @param stride the distance between the slots of two consecutive pages, and between their addresses
 */
record WorkloadVariant(boolean shmem, ReleasePath path, TagPattern tags, int granules, int failingTrylock, int stride) {
    /** The granules of a small page, as on many test machines. A granule is the memory that one tag covers. */
    static final int SMALL_PAGE_GRANULES = 4;

    /** The tag granules of a real 4 KiB page. */
    static final int REAL_PAGE_GRANULES = 256;

    /** The value of {@link #failingTrylock} if every trylock succeeds. */
    static final int NO_FAILING_TRYLOCK = 0;

    /** The pattern of a page's tags. A design that compresses tags may store each pattern in another place. */
    enum TagPattern {
        RANDOM,
        /** One tag for half of the page, and another tag for the other half. */
        TWO_RUNS,
        UNIFORM,
        ZERO
    }

    /**
     * What happens to a page between its swap-out and its munmap. A design may forget to free the page's saved tags on
     * any of these paths.
     */
    enum ReleasePath {
        /** Nothing: the swap entry is zapped. */
        ZAP,
        /** A page fault reads the page back through the swap cache. */
        FAULT,
        FAULT_BYPASSING_SWAP_CACHE,
        /** The page is read into the swap cache, and never mapped. */
        READAHEAD,
        /** The page is read into the swap cache, and reclaim drops it again. */
        READAHEAD_AND_DROP,
        SWAPOFF,
        /** The page is read back, and migrates. */
        MIGRATION,
        MREMAP,
        /** A child inherits the swap entry, and exits. */
        FORK;

        /** Whether the page is mapped again before its munmap. */
        boolean swapsIn() {
            return this == FAULT || this == FAULT_BYPASSING_SWAP_CACHE || this == SWAPOFF || this == MIGRATION;
        }
    }

    /** A variant with adjacent pages and without failing trylocks. */
    WorkloadVariant(boolean shmem, ReleasePath path, TagPattern tags, int granules) {
        this(shmem, path, tags, granules, NO_FAILING_TRYLOCK, /* stride= */ 1);
    }

    /**
     * The variants that every design runs. The two common paths, zap and fault, run with every tag pattern and both
     * page sizes, in private and in shmem memory. The other paths run only with {@link #incompressible} pages.
     *
     * @param triesLocks whether the design uses trylocks. If so, zap and fault also run with failing trylocks
     */
    static List<WorkloadVariant> all(boolean triesLocks) {
        Set<WorkloadVariant> variants = new LinkedHashSet<>();
        for (TagPattern tags : TagPattern.values()) {
            for (int granules : List.of(SMALL_PAGE_GRANULES, REAL_PAGE_GRANULES)) {
                for (boolean shmem : List.of(false, true)) {
                    variants.add(new WorkloadVariant(shmem, ReleasePath.ZAP, tags, granules));
                    variants.add(new WorkloadVariant(shmem, ReleasePath.FAULT, tags, granules));
                }
            }
        }
        for (ReleasePath path : ReleasePath.values()) {
            variants.add(incompressible(path, NO_FAILING_TRYLOCK, /* stride= */ 1));
        }
        // With gaps between the pages, a design cannot merge consecutive slots into one extent.
        variants.add(incompressible(ReleasePath.ZAP, NO_FAILING_TRYLOCK, /* stride= */ 2));
        if (triesLocks) {
            for (int failingTrylock = 1; failingTrylock <= BusyLock.MOST_TRYLOCKS; failingTrylock++) {
                variants.add(incompressible(ReleasePath.ZAP, failingTrylock, /* stride= */ 1));
                variants.add(incompressible(ReleasePath.FAULT, failingTrylock, /* stride= */ 1));
            }
        }
        return List.copyOf(variants);
    }

    /** A variant with private pages of real size, whose random tags no design can compress. */
    private static WorkloadVariant incompressible(ReleasePath path, int failingTrylock, int stride) {
        return new WorkloadVariant(
                /* shmem= */ false, path, TagPattern.RANDOM, REAL_PAGE_GRANULES, failingTrylock, stride);
    }

    boolean hasFailingTrylock() {
        return failingTrylock != NO_FAILING_TRYLOCK;
    }
}
