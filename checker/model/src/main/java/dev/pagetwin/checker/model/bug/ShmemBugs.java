package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.Row.bug;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.fork.Fork;
import dev.pagetwin.impl.path.vma.MadviseFork;
import dev.pagetwin.impl.path.migrate.Migrate;
import dev.pagetwin.impl.path.shmem.Pageout;
import dev.pagetwin.impl.path.shmem.Punch;
import dev.pagetwin.impl.path.shmem.Shmem;
import dev.pagetwin.impl.path.vma.Zap;
import dev.pagetwin.spec.id.Rejection;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Shmem bugs that leave the page cache, swap cache and page tables inconsistent. */
final class ShmemBugs {
    private ShmemBugs() {}

    static final List<SeededBug> ALL = List.of(
            bug("shmem", "shmem-forgets-restore", "swap+fork+shmem", "NoLostTags")
                    .from("prevented by commit 8a84802e2a2b")
                    .in(Shmem.class, k -> new Shmem(k) {
                        @Override
                        protected void restore(int off, int slot, int pfn) {}
                    }),
            bug("shmem", "zap-loses-shmem-dirty", "swap+shmem", AGREEMENT).in(Zap.class, k -> new Zap(k) {
                @Override
                protected void keepDirty(long pte, int pfn) {}
            }),
            bug("shmem", "shmem-restores-after-free", "swap+fork+shmem", "NoLostTags")
                    .from("synthetic, based on " + Subjects.RESTORE_FIX)
                    .in(Shmem.class, k -> new Shmem(k) {
                        @Override
                        protected void moveToPageCache(int off, int slot, int pfn) {
                            addToPageCache(off, pfn);
                            k.release.swapFree(slot);
                            k.release.freeSwap(pfn);
                            restore(off, slot, pfn);
                        }
                    }),
            bug("shmem", "shmem-unuse-forgets-restore", "swapoff+shmem", "NoLostTags")
                    .in(Shmem.class, k -> new Shmem(k) {
                        @Override
                        protected void unuseEntry(int off, int slot, int pfn) {
                            addToPageCache(off, pfn);
                            k.release.swapFree(slot);
                            k.release.freeSwap(pfn);
                        }
                    }),
            bug("shmem", "shmem-swap-in-ignores-punch", "swapoff+shmem", AGREEMENT)
                    .in(Shmem.class, k -> new Shmem(k) {
                        @Override
                        protected boolean unchanged(int off, int slot, int pfn) {
                            return k.frames.slot(pfn) == slot;
                        }
                    }),
            bug("shmem", "punch-forgets-slot", "swapoff+shmem", "SlotInUseIsReferenced")
                    .in(Punch.class, k -> new Punch(k) {
                        @Override
                        protected void freeSwap(int off, int slot) {}
                    }),
            bug("shmem", "punch-forgets-mappings", "swapoff+shmem", "SharedPteMapsFilePage")
                    .in(Punch.class, k -> new Punch(k) {
                        @Override
                        protected void unmapMapping(int pfn) {}
                    }),
            bug("shmem", "wipeonfork-accepts-shared-vma", "fork+shmem", "WipeOnForkVmaIsPrivate")
                    .in(MadviseFork.class, k -> new MadviseFork(k) {
                        @Override
                        protected boolean canWipe(int mm, int va) {
                            return true;
                        }
                    }),
            bug("shmem", "writepage-keeps-reference", "swapoff+shmem", "RefcountMatchesReferences")
                    .in(Pageout.class, k -> new Pageout(k) {
                        @Override
                        protected void putPageCache(int pfn) {}
                    }),
            bug("shmem", "writepage-takes-used-slot", "tiny-shmem-mremap", "ShmemSlotHasOneUser")
                    .in(Pageout.class, k -> new Pageout(k) {
                        @Override
                        protected @Nullable Rejection canAllocSlot(int slot) {
                            Rejection rejection = super.canAllocSlot(slot);
                            return rejection == Rejection.SLOT_IN_USE ? null : rejection;
                        }
                    }),
            bug("shmem", "shmem-fork-copies-ptes", "swap+fork+shmem", AGREEMENT).in(Fork.class, k -> new Fork(k) {
                @Override
                protected boolean needsCopy(int mm, int va) {
                    return true;
                }
            }),
            bug("shmem", "migrate-forgets-file", "swap+migration+shmem", "SharedPteMapsFilePage")
                    .from("synthetic, based on \"fix shmem xarray update during migration\"")
                    .in(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected void moveInFile(int to, int from) {}
                    }),
            bug("shmem", "shmem-untagged-mapper-hides-tags", "swap+fork+shmem", "ExposedTagsAreValid")
                    .inHooks(() -> new MteSwapTags() {
                        @Override
                        public void setPte(int mm, int va, long newPte) {
                            super.setPte(mm, va, newPte);
                            if (!PteCodec.isTagged(newPte)) {
                                env().clearTagFlags(PteCodec.pfn(newPte));
                            }
                        }
                    }));
}
