package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.mteBug;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.path.shared.Release;
import dev.pagetwin.impl.path.swap.FlushSlot;
import dev.pagetwin.impl.path.swap.Reclaim;
import dev.pagetwin.impl.path.swap.Swapoff;
import java.util.List;

/** Bugs in saving tags at swap-out and freeing them with the swap slot. */
final class SaveBugs {
    private SaveBugs() {}

    static final List<SeededBug> ALL = List.of(
            mteBug("swap", "failed-save-reports-success", "tiny-sync", AGREEMENT)
                    .withOrigin("derived from v3 to v7 of " + PatchSubjects.COMPRESSION)
                    .replacingHooks(() -> new MteSwapTags() {
                        @Override
                        protected boolean saveFailed(int pfn, int slot) {
                            // The failed save returns this result to its caller, for whom true means "saved".
                            return true;
                        }
                    }),
            mteBug("swap", "save-never-stores", "tiny-sync", "NoLostTags").replacingHooks(() -> new MteSwapTags() {
                @Override
                protected boolean putTags(int slot, byte[] tags) {
                    return true;
                }
            }),
            // The rollback of a failed tag save erases another page's saved tags.
            mteBug("swap", "failed-save-erases-neighbour", "tiny-pair", "NoLostTags")
                    .withOrigin("synthetic, based on RFC v2 of " + PatchSubjects.LARGE_FOLIO_SWAP)
                    .replacingHooks(() -> new MteSwapTags() {
                        @Override
                        protected boolean saveFailed(int pfn, int slot) {
                            freeTags(slot - 1);
                            return false;
                        }
                    }),
            mteBug("swap", "failed-save-leaks-tags", "tiny-pair", "NoLeakedTagStorage")
                    .withOrigin("synthetic, based on RFC v2 of " + PatchSubjects.LARGE_FOLIO_SWAP)
                    .replacingHooks(() -> new MteSwapTags() {
                        @Override
                        protected boolean saveFailed(int pfn, int slot) {
                            int nextSlot = (slot + 1) % env().geometry().slots();
                            // Store tags for a slot that this save does not own.
                            putTags(nextSlot, new byte[env().geometry().tagBytes()]);
                            return false;
                        }
                    }),
            mteBug("swap", "save-keeps-old-tags", "tiny-sync", "NoLostTags")
                    .withOrigin("synthetic, from the review of " + PatchSubjects.MTE_SWAP)
                    .replacingHooks(() -> new MteSwapTags() {
                        @Override
                        protected boolean putTags(int slot, byte[] tags) {
                            boolean hasOldTags = savedTags(slot) != null;
                            return hasOldTags || super.putTags(slot, tags);
                        }
                    }),
            mteBug("swap", "save-fails-on-old-tags", "tiny-sync", AGREEMENT)
                    .withOrigin("synthetic, from the review of " + PatchSubjects.MTE_SWAP)
                    .replacingHooks(() -> new MteSwapTags() {
                        @Override
                        protected boolean putTags(int slot, byte[] tags) {
                            boolean hadTags = savedTags(slot) != null;
                            boolean isStored = super.putTags(slot, tags);
                            return isStored && !hadTags;
                        }
                    }),
            mteBug("swap", "save-skips-zeroes", "tiny-sync", "NoLostTags")
                    .replacing(Reclaim.class, k -> new Reclaim(k) {
                        @Override
                        protected boolean prepareToSwap(int pfn, int slot) {
                            // True reports success, so a zero-filled page skips the save.
                            boolean isZeroFilled = k.frames.data(pfn) == 0;
                            return isZeroFilled || super.prepareToSwap(pfn, slot);
                        }
                    }),
            // A failed zswap store leaves the slot's old content.
            mteBug("swap", "failed-store-keeps-older-content", "tiny-sync", "NoLostData")
                    .replacing(Reclaim.class, k -> new Reclaim(k) {
                        @Override
                        protected void store(int slot, int data) {
                            // Simulate the failure: drop the write if the slot already holds non-zero data.
                            if (k.swap.data(slot) == 0) {
                                super.store(slot, data);
                            }
                        }
                    }),
            mteBug("swap", "flush-slot-forgets-invalidate", "tiny-swap", "NoLeakedTagStorage")
                    .replacing(FlushSlot.class, k -> new FlushSlot(k) {
                        @Override
                        protected void free(int slot) {
                            // Mark the slot as free, without calling arch_swap_invalidate_page().
                            k.swap.setFree(slot);
                        }
                    }),
            mteBug("swap", "swap-range-free-forgets-invalidate", "tiny-sync", "NoLeakedTagStorage")
                    .replacing(Release.class, k -> new Release(k) {
                        @Override
                        protected void freeSavedTags(int slot) {}
                    }),
            mteBug("swap", "swapoff-forgets-invalidate", "small-mix", "NoLeakedTagStorage")
                    .replacing(Swapoff.class, k -> new Swapoff(k) {
                        @Override
                        protected void drainSlotCache() {
                            for (int slot = 0; slot < k.geometry.slots(); slot++) {
                                if (k.swap.inSlotCache(slot)) {
                                    k.swap.setFree(slot);
                                }
                            }
                        }

                        // The correct method would free all saved tags of the device, and so hide the leak.
                        @Override
                        protected void invalidateArea(int device) {}
                    }));
}
