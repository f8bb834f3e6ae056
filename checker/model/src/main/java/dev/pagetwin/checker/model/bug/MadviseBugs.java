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

/**
 * Bugs in {@code MADV_FREE}, {@code MADV_WILLNEED}, {@code MADV_SOFT_OFFLINE} and mlock.
 *
 * <p>Each entry is a deliberate bug that the checker must find. Its arguments are:
 *
 * <ol>
 *   <li>the part of the specification that the bug belongs to, such as "swap" or "fork";
 *   <li>the bug's id;
 *   <li>the name of the machine configuration on which a search finds the bug;
 *   <li>the property that the bug violates. {@code AGREEMENT} means any difference from the specification.
 * </ol>
 *
 * <p>{@code replacing} swaps a class of the implementation for a faulty subclass, in which {@code k} is the state of
 * the kernel. For an {@code mteBugInResults}, the checker compares only what each step returns, and not the state.
 *
 * @see BugBuilder
 */
final class MadviseBugs {
    private MadviseBugs() {}

    static final List<SeededBug> ALL = List.of(
            // A tag store (STG) does not dirty the PTE, so a tag stored after MADV_FREE is discarded.
            mteBugInResults("swap", "stg-after-free-is-lost", "swap+fork+madv-free", "EmptyEntryReadsZero")
                    .replacing(Stg.class, k -> new Stg(k) {
                        @Override
                        protected void dirty(int mm, int va) {}
                    }),
            // A write through get_user_pages() leaves a lazyfree folio clean.
            mteBug("access", "gup-write-leaves-folio-clean", "fork+madv-free", "OnlyLazyFreeIsDiscardable")
                    .replacing(GupWrite.class, k -> new GupWrite(k) {
                        @Override
                        protected void markDirty(int pfn) {}
                    }),
            // A fault that dirties a read-only PTE also makes it writable.
            mteBug("access", "dirty-pte-makes-writable", "swap+madv-free", AGREEMENT)
                    .replacing(DirtyPte.class, k -> new DirtyPte(k) {
                        @Override
                        protected long pteAfterFault(long pte) {
                            return PteCodec.present(
                                    PteCodec.pfn(pte), Prot.RW, PteCodec.isTagged(pte), /* dirty= */ true);
                        }
                    }),
            // fork copies a batch of PTEs at once, and gives them all the dirty bit of the first PTE.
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
            // Reclaim discards an MADV_FREE page that has an extra reference.
            mteBug("swap", "discard-ignores-references", "swap+fork+madv-free", AGREEMENT)
                    .replacing(LazyFree.class, k -> new LazyFree(k) {
                        @Override
                        protected boolean hasExtraReference(int pfn, boolean busy) {
                            return false;
                        }
                    }),
            // MADV_FREE of a swapped-out page leaks its slot.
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
            // MADV_FREE skips a page that is in the swap cache.
            mteBug("swap", "madv-free-skips-swap-cache", "swap+fork+madv-free", "MadvFreeMarksOwnFolio")
                    .replacing(LazyFree.class, k -> new LazyFree(k) {
                        @Override
                        protected boolean mappedOnce(int pfn) {
                            // MADV_FREE leaves a page alone if this returns false.
                            return !k.frames.inSwapCache(pfn) && super.mappedOnce(pfn);
                        }
                    }),
            // MADV_WILLNEED frees the saved tags of the page that it reads.
            mteBug("swap", "willneed-frees-saved-tags", "swap+fork", "NoLostTags")
                    .replacing(Willneed.class, k -> new Willneed(k) {
                        @Override
                        protected void read(int slot, int pfn) {
                            super.read(slot, pfn);
                            k.arch.swapInvalidatePage(slot);
                        }
                    }),
            // A soft-offlined page returns to the allocator.
            mteBug("migrate", "offline-frees-page", "swap+migration", AGREEMENT)
                    .replacing(SoftOffline.class, k -> new SoftOffline(k) {
                        @Override
                        protected void retireFreeFrame(int pfn) {}
                    }),
            // Soft offline finishes with a migration entry still in place.
            mteBug("migrate", "offline-forgets-migration-entries", "swap+migration", "MigrationEntryPageIsLocked")
                    .replacing(SoftOffline.class, k -> new SoftOffline(k) {
                        @Override
                        protected boolean hasMigrationEntries(int pfn) {
                            return false;
                        }
                    }),
            // Reclaim unmaps an mlocked page.
            mteBug("swap", "unmap-ignores-mlock", "swap+fork+mlock", "MlockedPageStays")
                    .replacing(Reclaim.class, k -> new Reclaim(k) {
                        @Override
                        protected @Nullable Rejection rejectIfMlocked(int mm, int va) {
                            // Null means that the unmap may go ahead.
                            return null;
                        }
                    }));
}
