package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.mteBug;
import static dev.pagetwin.checker.model.bug.BugBuilder.mteBugInResults;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.access.DirtyPte;
import dev.pagetwin.impl.path.access.GupWrite;
import dev.pagetwin.impl.path.access.Stg;
import dev.pagetwin.impl.path.large.Batch;
import dev.pagetwin.impl.path.migrate.SoftOffline;
import dev.pagetwin.impl.path.swap.LazyFree;
import dev.pagetwin.impl.path.swap.Reclaim;
import dev.pagetwin.impl.path.swap.Willneed;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Bugs in {@code MADV_FREE}, {@code MADV_WILLNEED}, {@code MADV_SOFT_OFFLINE} and mlock. */
final class MadviseBugs {
    private MadviseBugs() {}

    static final List<SeededBug> ALL = List.of(
            // A tag store (STG) does not dirty the PTE, so a tag stored after MADV_FREE is discarded.
            mteBugInResults("swap", "stg-after-free-is-lost", "swap+fork+madv-free", "EmptyEntryReadsZero")
                    .replacing(Stg.class, k -> new Stg(k) {
                        @Override
                        protected void dirty(int mm, int va) {}
                    }),
            mteBug("access", "gup-write-leaves-folio-clean", "fork+madv-free", "OnlyLazyFreeIsDiscardable")
                    .replacing(GupWrite.class, k -> new GupWrite(k) {
                        @Override
                        protected void markDirty(int pfn) {}
                    }),
            mteBug("access", "dirty-pte-makes-writable", "swap+madv-free", AGREEMENT)
                    .replacing(DirtyPte.class, k -> new DirtyPte(k) {
                        @Override
                        protected long pteAfterFault(long pte) {
                            return PteCodec.present(
                                    PteCodec.pfn(pte), Prot.RW, PteCodec.isTagged(pte), /* dirty= */ true);
                        }
                    }),
            mteBug("large", "batch-fork-takes-first-dirty-bit", "contpte+fork", AGREEMENT)
                    .replacing(Batch.class, k -> new Batch(k) {
                        @Override
                        protected boolean hasSameDirtyBit(long pte, long first) {
                            // The correct method compares the dirty bits, so that a batch ends where they differ.
                            return true;
                        }
                    }),
            // Reclaim discards a page that was written after MADV_FREE.
            mteBug("swap", "discard-ignores-dirty", "swap+fork+madv-free", "EmptyEntryReadsZero")
                    .replacing(LazyFree.class, k -> new LazyFree(k) {
                        @Override
                        protected boolean isRedirtied(int pfn) {
                            return false;
                        }
                    }),
            mteBug("swap", "discard-ignores-references", "swap+fork+madv-free", AGREEMENT)
                    .replacing(LazyFree.class, k -> new LazyFree(k) {
                        @Override
                        protected boolean hasExtraReference(int pfn, boolean busy) {
                            return false;
                        }
                    }),
            mteBug("swap", "madv-free-leaks-slot", "swap+fork+madv-free", "SwapCountMatchesEntries")
                    .replacing(LazyFree.class, k -> new LazyFree(k) {
                        @Override
                        protected void freeSwapAndCache(int slot) {}
                    }),
            // MADV_FREE in the parent loses the child's tags.
            mteBug("swap", "madv-free-ignores-other-mappers", "swap+fork+madv-free", "OnlyLazyFreeIsDiscardable")
                    .withOrigin("derived from madvise_free_pte_range; reproduces on Linux 6.1 and 6.12")
                    .replacing(LazyFree.class, k -> new LazyFree(k) {
                        @Override
                        protected boolean mappedOnce(int pfn) {
                            boolean isCleanAndUncached = !k.frames.inSwapCache(pfn) && !k.frames.dirty(pfn);
                            // The bug: such a page counts as mapped once, whatever its mapcount.
                            return isCleanAndUncached || super.mappedOnce(pfn);
                        }
                    }),
            mteBug("swap", "madv-free-skips-swap-cache", "swap+fork+madv-free", "MadvFreeMarksOwnFolio")
                    .replacing(LazyFree.class, k -> new LazyFree(k) {
                        @Override
                        protected boolean mappedOnce(int pfn) {
                            // MADV_FREE leaves a page alone if this returns false.
                            return !k.frames.inSwapCache(pfn) && super.mappedOnce(pfn);
                        }
                    }),
            mteBug("swap", "willneed-frees-saved-tags", "swap+fork", "NoLostTags")
                    .replacing(Willneed.class, k -> new Willneed(k) {
                        @Override
                        protected void read(int slot, int pfn) {
                            super.read(slot, pfn);
                            k.arch.swapInvalidatePage(slot);
                        }
                    }),
            mteBug("migrate", "offline-frees-page", "swap+migration", AGREEMENT)
                    .replacing(SoftOffline.class, k -> new SoftOffline(k) {
                        @Override
                        protected void retireFreeFrame(int pfn) {}
                    }),
            mteBug("migrate", "offline-forgets-migration-entries", "swap+migration", "MigrationEntryPageIsLocked")
                    .replacing(SoftOffline.class, k -> new SoftOffline(k) {
                        @Override
                        protected boolean hasMigrationEntries(int pfn) {
                            return false;
                        }
                    }),
            mteBug("swap", "unmap-ignores-mlock", "swap+fork+mlock", "MlockedPageStays")
                    .replacing(Reclaim.class, k -> new Reclaim(k) {
                        @Override
                        protected @Nullable Rejection rejectIfMlocked(int mm, int va) {
                            // Null means that the unmap may go ahead.
                            return null;
                        }
                    }));
}
