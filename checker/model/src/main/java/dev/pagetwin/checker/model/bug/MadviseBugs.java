package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.Row.bug;
import static dev.pagetwin.checker.model.bug.Row.visible;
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

/**
 * Bugs in {@code MADV_FREE}, {@code MADV_WILLNEED}, {@code MADV_SOFT_OFFLINE} and mlock.
 *
 * <p>Each entry is a deliberate bug that the checker must find. The strings are the chapter of the specification, the
 * bug's id, the preset (machine and operations) in which a search finds it, and the property that it violates;
 * {@code AGREEMENT} means any difference from the specification. The faulty code follows, mostly as a subclass of one
 * part of the kernel {@code k}. A {@code visible} bug must show in the result of a step. See {@link Row}.
 */
final class MadviseBugs {
    private MadviseBugs() {}

    static final List<SeededBug> ALL = List.of(
            // A tag stored after MADV_FREE is discarded.
            visible("swap", "stg-after-free-is-lost", "swap+fork+madv-free", "EmptyEntryReadsZero")
                    .in(Stg.class, k -> new Stg(k) {
                        @Override
                        protected void dirty(int mm, int va) {}
                    }),
            // A write through get_user_pages() leaves a lazyfree folio clean.
            bug("access", "gup-write-leaves-folio-clean", "fork+madv-free", "OnlyLazyFreeIsDiscardable")
                    .in(GupWrite.class, k -> new GupWrite(k) {
                        @Override
                        protected void markDirty(int pfn) {}
                    }),
            // A fault that dirties a read-only PTE also makes it writable.
            bug("access", "dirty-pte-makes-writable", "swap+madv-free", AGREEMENT)
                    .in(DirtyPte.class, k -> new DirtyPte(k) {
                        @Override
                        protected long dirtied(long pte) {
                            return PteCodec.present(
                                    PteCodec.pfn(pte), Prot.RW, PteCodec.isTagged(pte), /* dirty= */ true);
                        }
                    }),
            // fork gives a batch the dirty bit of its first PTE.
            bug("large", "batch-fork-takes-first-dirty-bit", "contpte+fork", AGREEMENT)
                    .in(Batch.class, k -> new Batch(k) {
                        @Override
                        protected boolean isAsDirty(long pte, long first) {
                            return true;
                        }
                    }),
            // Reclaim discards a page that was written after MADV_FREE.
            bug("swap", "discard-ignores-dirty", "swap+fork+madv-free", "EmptyEntryReadsZero")
                    .in(LazyFree.class, k -> new LazyFree(k) {
                        @Override
                        protected boolean isRedirtied(int pfn) {
                            return false;
                        }
                    }),
            // Reclaim discards an MADV_FREE page that has an extra reference.
            bug("swap", "discard-ignores-references", "swap+fork+madv-free", AGREEMENT)
                    .in(LazyFree.class, k -> new LazyFree(k) {
                        @Override
                        protected boolean hasExtraReference(int pfn, boolean busy) {
                            return false;
                        }
                    }),
            // MADV_FREE of a swapped-out page leaks its slot.
            bug("swap", "madv-free-leaks-slot", "swap+fork+madv-free", "SwapCountMatchesEntries")
                    .in(LazyFree.class, k -> new LazyFree(k) {
                        @Override
                        protected void freeSwapAndCache(int slot) {}
                    }),
            // MADV_FREE in the parent loses the child's tags.
            bug("swap", "madv-free-ignores-other-mappers", "swap+fork+madv-free", "OnlyLazyFreeIsDiscardable")
                    .from("derived from madvise_free_pte_range; reproduces on Linux 6.1 and 6.12")
                    .in(LazyFree.class, k -> new LazyFree(k) {
                        @Override
                        protected boolean mappedOnce(int pfn) {
                            boolean needsLock = k.frames.inSwapCache(pfn) || k.frames.dirty(pfn);
                            return !needsLock || super.mappedOnce(pfn);
                        }
                    }),
            // MADV_FREE passes over a page in the swap cache.
            bug("swap", "madv-free-skips-swap-cache", "swap+fork+madv-free", "MadvFreeMarksOwnFolio")
                    .in(LazyFree.class, k -> new LazyFree(k) {
                        @Override
                        protected boolean mappedOnce(int pfn) {
                            return !k.frames.inSwapCache(pfn) && super.mappedOnce(pfn);
                        }
                    }),
            // MADV_WILLNEED frees the saved tags of the page that it reads.
            bug("swap", "willneed-frees-saved-tags", "swap+fork", "NoLostTags")
                    .in(Willneed.class, k -> new Willneed(k) {
                        @Override
                        protected void read(int slot, int pfn) {
                            super.read(slot, pfn);
                            k.arch.swapInvalidatePage(slot);
                        }
                    }),
            // A soft-offlined page returns to the allocator.
            bug("migrate", "offline-frees-page", "swap+migration", AGREEMENT)
                    .in(SoftOffline.class, k -> new SoftOffline(k) {
                        @Override
                        protected void takeOffBuddy(int pfn) {}
                    }),
            // Soft offline finishes with a migration entry still in place.
            bug("migrate", "offline-forgets-migration-entries", "swap+migration", "MigrationEntryPageIsLocked")
                    .in(SoftOffline.class, k -> new SoftOffline(k) {
                        @Override
                        protected boolean hasMigrationEntries(int pfn) {
                            return false;
                        }
                    }),
            // Reclaim unmaps an mlocked page.
            bug("swap", "unmap-ignores-mlock", "swap+fork+mlock", "MlockedPageStays")
                    .in(Reclaim.class, k -> new Reclaim(k) {
                        @Override
                        protected @Nullable Rejection notMlocked(int mm, int va) {
                            // Null means that the unmap may go ahead.
                            return null;
                        }
                    }));
}
