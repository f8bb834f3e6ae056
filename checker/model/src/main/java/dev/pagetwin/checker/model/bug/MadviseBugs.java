package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.Row.bug;
import static dev.pagetwin.checker.model.bug.Row.visible;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.large.Batch;
import dev.pagetwin.impl.path.access.DirtyPte;
import dev.pagetwin.impl.path.access.GupWrite;
import dev.pagetwin.impl.path.swap.LazyFree;
import dev.pagetwin.impl.path.swap.Reclaim;
import dev.pagetwin.impl.path.migrate.SoftOffline;
import dev.pagetwin.impl.path.access.Stg;
import dev.pagetwin.impl.path.swap.Willneed;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Bugs in {@code MADV_FREE}, {@code MADV_WILLNEED}, {@code MADV_SOFT_OFFLINE} and mlock. */
final class MadviseBugs {
    private MadviseBugs() {}

    static final List<SeededBug> ALL = List.of(
            visible("swap", "stg-after-free-is-lost", "swap+fork+madv-free", "EmptyEntryReadsZero")
                    .in(Stg.class, k -> new Stg(k) {
                        @Override
                        protected void dirty(int mm, int va) {}
                    }),
            bug("access", "gup-write-leaves-folio-clean", "fork+madv-free", "OnlyLazyFreeIsDiscardable")
                    .in(GupWrite.class, k -> new GupWrite(k) {
                        @Override
                        protected void markDirty(int pfn) {}
                    }),
            bug("access", "dirty-pte-makes-writable", "swap+madv-free", AGREEMENT)
                    .in(DirtyPte.class, k -> new DirtyPte(k) {
                        @Override
                        protected long dirtied(long pte) {
                            return PteCodec.present(
                                    PteCodec.pfn(pte), Prot.RW, PteCodec.isTagged(pte), /* dirty= */ true);
                        }
                    }),
            bug("large", "batch-fork-takes-first-dirty-bit", "contpte+fork", AGREEMENT)
                    .in(Batch.class, k -> new Batch(k) {
                        @Override
                        protected boolean isAsDirty(long pte, long first) {
                            return true;
                        }
                    }),
            bug("swap", "discard-ignores-dirty", "swap+fork+madv-free", "EmptyEntryReadsZero")
                    .in(LazyFree.class, k -> new LazyFree(k) {
                        @Override
                        protected boolean isRedirtied(int pfn) {
                            return false;
                        }
                    }),
            bug("swap", "discard-ignores-references", "swap+fork+madv-free", AGREEMENT)
                    .in(LazyFree.class, k -> new LazyFree(k) {
                        @Override
                        protected boolean hasExtraReference(int pfn, boolean busy) {
                            return false;
                        }
                    }),
            bug("swap", "madv-free-leaks-slot", "swap+fork+madv-free", "SwapCountMatchesEntries")
                    .in(LazyFree.class, k -> new LazyFree(k) {
                        @Override
                        protected void freeSwapAndCache(int slot) {}
                    }),
            bug("swap", "madv-free-ignores-other-mappers", "swap+fork+madv-free", "OnlyLazyFreeIsDiscardable")
                    .from("derived from madvise_free_pte_range; reproduces on Linux 6.1 and 6.12")
                    .in(LazyFree.class, k -> new LazyFree(k) {
                        @Override
                        protected boolean mappedOnce(int pfn) {
                            boolean needsLock = k.frames.inSwapCache(pfn) || k.frames.dirty(pfn);
                            return !needsLock || super.mappedOnce(pfn);
                        }
                    }),
            bug("swap", "madv-free-skips-swap-cache", "swap+fork+madv-free", "MadvFreeMarksOwnFolio")
                    .in(LazyFree.class, k -> new LazyFree(k) {
                        @Override
                        protected boolean mappedOnce(int pfn) {
                            return !k.frames.inSwapCache(pfn) && super.mappedOnce(pfn);
                        }
                    }),
            bug("swap", "willneed-frees-saved-tags", "swap+fork", "NoLostTags")
                    .in(Willneed.class, k -> new Willneed(k) {
                        @Override
                        protected void read(int slot, int pfn) {
                            super.read(slot, pfn);
                            k.arch.swapInvalidatePage(slot);
                        }
                    }),
            bug("migrate", "offline-frees-page", "swap+migration", AGREEMENT)
                    .in(SoftOffline.class, k -> new SoftOffline(k) {
                        @Override
                        protected void takeOffBuddy(int pfn) {}
                    }),
            bug("migrate", "offline-forgets-migration-entries", "swap+migration", "MigrationEntryPageIsLocked")
                    .in(SoftOffline.class, k -> new SoftOffline(k) {
                        @Override
                        protected boolean hasMigrationEntries(int pfn) {
                            return false;
                        }
                    }),
            bug("swap", "unmap-ignores-mlock", "swap+fork+mlock", "MlockedPageStays")
                    .in(Reclaim.class, k -> new Reclaim(k) {
                        @Override
                        protected @Nullable Rejection notMlocked(int mm, int va) {
                            return null;
                        }
                    }));
}
