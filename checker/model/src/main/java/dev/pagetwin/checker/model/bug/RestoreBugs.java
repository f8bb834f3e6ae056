package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.Row.bug;
import static dev.pagetwin.checker.model.bug.Row.visible;

import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.swap.SwapIn;
import dev.pagetwin.impl.path.swap.Unuse;
import java.util.List;

/** Bugs in restoring tags at swap-in. */
final class RestoreBugs {
    private RestoreBugs() {}

    static final List<SeededBug> ALL = List.of(
            bug("swap", "unuse-forgets-restore", "fork+swapoff", "ProgramReadsItsTags")
                    .from("synthetic, from the review of " + Subjects.ADI_FIX)
                    .in(Unuse.class, k -> new Unuse(k) {
                        @Override
                        protected void restore(long pte, int slot, int pfn) {}
                    }),
            bug("swap", "unuse-restore-skips-prot-none", "mprotect+swapoff", "NoLostTags")
                    .from("derived from unuse_pte; reproduces on Linux 6.1")
                    .in(Unuse.class, k -> new Unuse(k) {
                        @Override
                        protected void restore(long pte, int slot, int pfn) {
                            if (PteCodec.exposesTags(pte)) {
                                super.restore(pte, slot, pfn);
                            }
                        }
                    }),
            bug("swap", "swap-in-forgets-restore", "tiny-swap", "ProgramReadsItsTags")
                    .from("synthetic, based on " + Subjects.RESTORE_FIX)
                    .in(SwapIn.class, k -> new SwapIn(k) {
                        @Override
                        protected void restore(int slot, int pfn, boolean bypass) {}
                    }),
            bug("swap", "swap-free-before-restore", "tiny-sync", "ProgramReadsItsTags")
                    .from("introduced by commit c145e0b47c77, fixed by " + Subjects.RESTORE_FIX)
                    .in(SwapIn.class, k -> new SwapIn(k) {
                        @Override
                        protected void mapPage(int mm, int va, int slot, int pfn, boolean bypass, boolean writable) {
                            swapFree(slot);
                            if (bypass) {
                                unclaim(slot);
                            }
                            restore(slot, pfn, bypass);
                            install(mm, va, slot, pfn, writable);
                        }
                    }),
            bug("swap", "restore-deferred-to-set-pte", "tiny-swap-in-free", "ProgramReadsItsTags")
                    .from("introduced by commit c145e0b47c77, fixed by " + Subjects.RESTORE_FIX)
                    .inHooks(WithEntry::new),
            bug("swap", "bypass-forgets-restore", "tiny-sync", "ProgramReadsItsTags")
                    .in(SwapIn.class, k -> new SwapIn(k) {
                        @Override
                        protected void restore(int slot, int pfn, boolean bypass) {
                            if (!bypass) {
                                super.restore(slot, pfn, /* bypass= */ false);
                            }
                        }
                    }),
            bug("swap", "restore-erases-saved-tags", "tiny-sync", "NoLostTags").inHooks(() -> new MteSwapTags() {
                @Override
                protected void restore(int slot, int pfn, byte[] tags) {
                    super.restore(slot, pfn, tags);
                    erase(slot);
                }
            }),
            bug("swap", "restore-sets-flag-early", "tiny-sync", "FlagAfterTags")
                    .from("the ordering bug described in commit e059853d14ca")
                    .inHooks(() -> new MteSwapTags() {
                        @Override
                        protected void restore(int slot, int pfn, byte[] tags) {
                            if (env().tryTagLock(pfn)) {
                                env().setTagged(pfn);
                                env().writeTags(pfn, tags);
                            }
                        }
                    }),
            bug("swap", "restore-leaves-tags-locked", "tiny-sync", "TagLockHasOneHolder")
                    .from("derived from v3 to v7 of " + Subjects.COMPRESSION)
                    .inHooks(() -> new MteSwapTags() {
                        @Override
                        protected void restore(int slot, int pfn, byte[] tags) {
                            env().tryTagLock(pfn);
                        }

                        @Override
                        protected void initTags(int pfn) {
                            if (!env().tagsLocked(pfn)) {
                                super.initTags(pfn);
                            }
                        }
                    }),
            bug("swap", "swap-in-map-forgets-pte-same", "fork+swapoff", "SwapCountMatchesEntries")
                    .in(SwapIn.class, k -> new SwapIn(k) {
                        @Override
                        public boolean pteSame(int mm, int va, int slot) {
                            return true;
                        }
                    }),
            visible("swap", "canary", "medium", "ProgramReadsItsTags")
                    .from("synthetic: a rare failure that tests the path from search to report")
                    .inHooks(Canary::new));

    /** Restores tags in {@code set_pte_at} when it replaces a swap entry. */
    private static final class WithEntry extends MteSwapTags {
        @Override
        public void swapRestore(int slot, int pfn) {}

        @Override
        public void setPte(int mm, int va, long newPte) {
            long old = env().pte(mm, va);
            if (PteCodec.isSwap(old)) {
                super.swapRestore(
                        env().geometry().slot(PteCodec.swapType(old), PteCodec.swapOffset(old)), PteCodec.pfn(newPte));
            }
            super.setPte(mm, va, newPte);
        }
    }
}
