package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.mteBug;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.fork.Fork;
import dev.pagetwin.impl.path.migrate.Migrate;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shmem.Pageout;
import dev.pagetwin.impl.path.shmem.Punch;
import dev.pagetwin.impl.path.shmem.Shmem;
import dev.pagetwin.impl.path.vma.MadviseFork;
import dev.pagetwin.impl.path.vma.Zap;
import dev.pagetwin.spec.id.Rejection;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Bugs that leave the page cache, swap cache and page tables inconsistent. */
final class ShmemBugs {
    private ShmemBugs() {}

    static final List<SeededBug> ALL = List.of(
            mteBug("shmem", "shmem-forgets-restore", "swap+fork+shmem", "NoLostTags")
                    .withOrigin("prevented by commit 8a84802e2a2b")
                    .replacing(Shmem.class, k -> new Shmem(k) {
                        @Override
                        protected void restore(int offset, int slot, int pfn) {}
                    }),
            mteBug("shmem", "zap-loses-shmem-dirty", "swap+shmem", AGREEMENT).replacing(Zap.class, k -> new Zap(k) {
                @Override
                protected void keepDirty(long pte, int pfn) {}
            }),
            mteBug("shmem", "shmem-restores-after-free", "swap+fork+shmem", "NoLostTags")
                    .withOrigin("synthetic, based on " + PatchSubjects.RESTORE_FIX)
                    .replacing(Shmem.class, k -> new Shmem(k) {
                        @Override
                        protected void moveToPageCache(int offset, int slot, int pfn) {
                            addToPageCache(offset, pfn);
                            freeSlotAndSavedTags(k, slot, pfn);
                            restore(offset, slot, pfn);
                        }
                    }),
            mteBug("shmem", "shmem-unuse-forgets-restore", "swapoff+shmem", "NoLostTags")
                    .replacing(Shmem.class, k -> new Shmem(k) {
                        @Override
                        protected void unuseEntry(int offset, int slot, int pfn) {
                            // The correct method calls restore() first.
                            addToPageCache(offset, pfn);
                            freeSlotAndSavedTags(k, slot, pfn);
                        }
                    }),
            // shmem swap-in refills a punched hole with the old page.
            mteBug("shmem", "shmem-swap-in-ignores-punch", "swapoff+shmem", AGREEMENT)
                    .replacing(Shmem.class, k -> new Shmem(k) {
                        @Override
                        protected boolean isStillSwapped(int offset, int slot, int pfn) {
                            // The correct method also tests that the file still has the swap entry at this offset.
                            return k.frames.slot(pfn) == slot;
                        }
                    }),
            mteBug("shmem", "punch-forgets-slot", "swapoff+shmem", "SlotInUseIsReferenced")
                    .replacing(Punch.class, k -> new Punch(k) {
                        @Override
                        protected void freeSwap(int offset, int slot) {}
                    }),
            mteBug("shmem", "punch-forgets-mappings", "swapoff+shmem", "SharedPteMapsFilePage")
                    .replacing(Punch.class, k -> new Punch(k) {
                        @Override
                        protected void unmapMapping(int pfn) {}
                    }),
            mteBug("shmem", "wipeonfork-accepts-shared-vma", "fork+shmem", "WipeOnForkVmaIsPrivate")
                    .replacing(MadviseFork.class, k -> new MadviseFork(k) {
                        @Override
                        protected boolean canWipe(int mm, int va) {
                            return true;
                        }
                    }),
            mteBug("shmem", "writepage-keeps-reference", "swapoff+shmem", "RefcountMatchesReferences")
                    .replacing(Pageout.class, k -> new Pageout(k) {
                        @Override
                        protected void putPageCache(int pfn) {}
                    }),
            // Two shmem pages are swapped out to one slot.
            mteBug("shmem", "writepage-takes-used-slot", "tiny-shmem-mremap", "ShmemSlotHasOneUser")
                    .replacing(Pageout.class, k -> new Pageout(k) {
                        @Override
                        protected @Nullable Rejection canAllocSlot(int slot) {
                            Rejection rejection = super.canAllocSlot(slot);
                            // The result is the reason to refuse the slot, or null if there is none.
                            return rejection == Rejection.SLOT_IN_USE ? null : rejection;
                        }
                    }),
            // fork treats a shared mapping as private.
            mteBug("shmem", "shmem-fork-copies-ptes", "swap+fork+shmem", AGREEMENT)
                    .replacing(Fork.class, k -> new Fork(k) {
                        @Override
                        protected boolean copiesPtesAt(int mm, int va) {
                            // The correct method does not copy the PTEs of a shared VMA.
                            return true;
                        }
                    }),
            // Migration of a shmem page leaves the old page in the page cache.
            mteBug("shmem", "migrate-forgets-file", "swap+migration+shmem", "SharedPteMapsFilePage")
                    .withOrigin("synthetic, based on \"fix shmem xarray update during migration\"")
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected void moveInFile(int to, int from) {}
                    }),
            // Mapping a shmem page without PROT_MTE clears the page's PG_mte_tagged.
            mteBug("shmem", "shmem-untagged-mapper-hides-tags", "swap+fork+shmem", "ExposedTagsAreValid")
                    .replacingHooks(() -> new MteSwapTags() {
                        @Override
                        public void setPte(int mm, int va, long newPte) {
                            super.setPte(mm, va, newPte);
                            if (!PteCodec.isTagged(newPte)) {
                                env().clearTagFlags(PteCodec.pfn(newPte));
                            }
                        }
                    }));

    /** Drops both holds on the slot: that of the file's swap entry, and that of the page in the swap cache. */
    private static void freeSlotAndSavedTags(Core k, int slot, int pfn) {
        k.release.swapFree(slot); // swap_free()
        k.release.freeSwap(pfn); // folio_free_swap()
    }
}
