package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.Row.bug;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.fork.Fork;
import dev.pagetwin.impl.path.migrate.Migrate;
import dev.pagetwin.impl.path.shmem.Pageout;
import dev.pagetwin.impl.path.shmem.Punch;
import dev.pagetwin.impl.path.shmem.Shmem;
import dev.pagetwin.impl.path.vma.MadviseFork;
import dev.pagetwin.impl.path.vma.Zap;
import dev.pagetwin.spec.id.Rejection;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Shmem bugs that leave the page cache, swap cache and page tables inconsistent.
 *
 * <p>Each entry is a deliberate bug that the checker must find. The strings are the chapter of the specification, the
 * bug's id, the preset (machine and operations) in which a search finds it, and the property that it violates;
 * {@code AGREEMENT} means any difference from the specification. The faulty code follows, mostly as a subclass of one
 * part of the kernel {@code k}. See {@link Row}.
 */
final class ShmemBugs {
    private ShmemBugs() {}

    static final List<SeededBug> ALL = List.of(
            // shmem swap-in does not restore tags.
            bug("shmem", "shmem-forgets-restore", "swap+fork+shmem", "NoLostTags")
                    .from("prevented by commit 8a84802e2a2b")
                    .in(Shmem.class, k -> new Shmem(k) {
                        @Override
                        protected void restore(int off, int slot, int pfn) {}
                    }),
            // Zap drops the dirty bit of a shmem page.
            bug("shmem", "zap-loses-shmem-dirty", "swap+shmem", AGREEMENT).in(Zap.class, k -> new Zap(k) {
                @Override
                protected void keepDirty(long pte, int pfn) {}
            }),
            // shmem swap-in frees the slot before it restores the tags.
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
            // swapoff does not restore the tags of shmem pages.
            bug("shmem", "shmem-unuse-forgets-restore", "swapoff+shmem", "NoLostTags")
                    .in(Shmem.class, k -> new Shmem(k) {
                        @Override
                        protected void unuseEntry(int off, int slot, int pfn) {
                            addToPageCache(off, pfn);
                            k.release.swapFree(slot);
                            k.release.freeSwap(pfn);
                        }
                    }),
            // shmem swap-in refills a punched hole with the old page.
            bug("shmem", "shmem-swap-in-ignores-punch", "swapoff+shmem", AGREEMENT)
                    .in(Shmem.class, k -> new Shmem(k) {
                        @Override
                        protected boolean unchanged(int off, int slot, int pfn) {
                            return k.frames.slot(pfn) == slot;
                        }
                    }),
            // Hole punching leaks the slot of a swapped-out shmem page.
            bug("shmem", "punch-forgets-slot", "swapoff+shmem", "SlotInUseIsReferenced")
                    .in(Punch.class, k -> new Punch(k) {
                        @Override
                        protected void freeSwap(int off, int slot) {}
                    }),
            // Hole punching leaves the page mapped.
            bug("shmem", "punch-forgets-mappings", "swapoff+shmem", "SharedPteMapsFilePage")
                    .in(Punch.class, k -> new Punch(k) {
                        @Override
                        protected void unmapMapping(int pfn) {}
                    }),
            // MADV_WIPEONFORK is accepted on a shared VMA.
            bug("shmem", "wipeonfork-accepts-shared-vma", "fork+shmem", "WipeOnForkVmaIsPrivate")
                    .in(MadviseFork.class, k -> new MadviseFork(k) {
                        @Override
                        protected boolean canWipe(int mm, int va) {
                            return true;
                        }
                    }),
            // shmem writepage leaks the page cache reference.
            bug("shmem", "writepage-keeps-reference", "swapoff+shmem", "RefcountMatchesReferences")
                    .in(Pageout.class, k -> new Pageout(k) {
                        @Override
                        protected void putPageCache(int pfn) {}
                    }),
            // Two shmem pages are swapped out to one slot.
            bug("shmem", "writepage-takes-used-slot", "tiny-shmem-mremap", "ShmemSlotHasOneUser")
                    .in(Pageout.class, k -> new Pageout(k) {
                        @Override
                        protected @Nullable Rejection canAllocSlot(int slot) {
                            Rejection rejection = super.canAllocSlot(slot);
                            // Null means that the slot may be allocated.
                            return rejection == Rejection.SLOT_IN_USE ? null : rejection;
                        }
                    }),
            // fork treats a shared mapping as private.
            bug("shmem", "shmem-fork-copies-ptes", "swap+fork+shmem", AGREEMENT).in(Fork.class, k -> new Fork(k) {
                @Override
                protected boolean needsCopy(int mm, int va) {
                    return true;
                }
            }),
            // Migration of a shmem page leaves the old page in the page cache.
            bug("shmem", "migrate-forgets-file", "swap+migration+shmem", "SharedPteMapsFilePage")
                    .from("synthetic, based on \"fix shmem xarray update during migration\"")
                    .in(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected void moveInFile(int to, int from) {}
                    }),
            // An untagged mapping of a shmem page clears PG_mte_tagged.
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
