package dev.pagetwin.checker.bug;

import static dev.pagetwin.checker.bug.Rows.bug;
import static dev.pagetwin.checker.bug.Rows.replacing;
import static dev.pagetwin.checker.bug.Rows.visible;
import static dev.pagetwin.checker.catalogue.SeededBug.AGREEMENT;

import dev.pagetwin.checker.catalogue.SeededBug;
import dev.pagetwin.impl.path.LazyFree;
import dev.pagetwin.impl.path.Stg;
import java.util.List;

/** Bugs in {@code MADV_FREE} and the reclaim of lazyfree pages. */
final class LazyFreeBugs {
    private LazyFreeBugs() {}

    static final List<SeededBug> ALL = List.of(
            visible(
                    "stg-after-free-is-lost",
                    "tiny-free",
                    "EmptyEntryReadsZero",
                    "synthetic",
                    replacing(Stg.class, k -> new Stg(k) {
                        @Override
                        protected void dirty(int mm, int va) {}
                    })),
            bug(
                    "discard-ignores-dirty",
                    "tiny-free",
                    "EmptyEntryReadsZero",
                    "synthetic",
                    replacing(LazyFree.class, k -> new LazyFree(k) {
                        @Override
                        protected boolean written(int pfn) {
                            return false;
                        }
                    })),
            bug(
                    "discard-ignores-references",
                    "tiny-free",
                    AGREEMENT,
                    "synthetic",
                    replacing(LazyFree.class, k -> new LazyFree(k) {
                        @Override
                        protected boolean held(int pfn, boolean busy) {
                            return false;
                        }
                    })),
            bug(
                    "madv-free-leaks-slot",
                    "tiny-free",
                    "SwapCountMatchesEntries",
                    "synthetic",
                    replacing(LazyFree.class, k -> new LazyFree(k) {
                        @Override
                        protected void freeSwapAndCache(int slot) {}
                    })),
            bug(
                    "madv-free-ignores-other-mappers",
                    "tiny-free",
                    "OnlyLazyFreeIsDiscardable",
                    "derived from madvise_free_pte_range; reproduces on Linux 6.1 and 6.12",
                    replacing(LazyFree.class, k -> new LazyFree(k) {
                        @Override
                        protected boolean mappedOnce(int pfn) {
                            boolean needsLock = k.frames.cached(pfn) || k.frames.dirty(pfn);
                            return !needsLock || super.mappedOnce(pfn);
                        }
                    })));
}
