package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.mteBug;
import static dev.pagetwin.checker.model.bug.BugBuilder.mteBugInResults;

import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.swap.SwapIn;
import dev.pagetwin.impl.path.swap.Unuse;
import java.util.List;

/** Bugs in restoring tags at swap-in. */
final class RestoreBugs {
    private RestoreBugs() {}

    static final List<SeededBug> ALL = List.of(
            // swapoff maps a page again with tag 0 instead of the saved tag.
            mteBug("swap", "unuse-forgets-restore", "fork+swapoff", "ProgramReadsItsTags")
                    .withOrigin("synthetic, from the review of " + PatchSubjects.ADI_FIX)
                    .replacing(Unuse.class, k -> new Unuse(k) {
                        @Override
                        protected void restore(long pte, int slot, int pfn) {}
                    }),
            // swapoff does not restore tags in a PROT_NONE VMA.
            mteBug("swap", "unuse-restore-skips-prot-none", "mprotect+swapoff", "NoLostTags")
                    .withOrigin("derived from unuse_pte; reproduces on Linux 6.1")
                    .replacing(Unuse.class, k -> new Unuse(k) {
                        @Override
                        protected void restore(long pte, int slot, int pfn) {
                            // A PROT_NONE PTE does not expose tags, so its page is skipped.
                            if (PteCodec.exposesTags(pte)) {
                                super.restore(pte, slot, pfn);
                            }
                        }
                    }),
            mteBug("swap", "swap-in-forgets-restore", "tiny-swap", "ProgramReadsItsTags")
                    .withOrigin("synthetic, based on " + PatchSubjects.RESTORE_FIX)
                    .replacing(SwapIn.class, k -> new SwapIn(k) {
                        @Override
                        protected void restore(int slot, int pfn, boolean bypass) {}
                    }),
            mteBug("swap", "swap-free-before-restore", "tiny-sync", "ProgramReadsItsTags")
                    .withOrigin("introduced by commit c145e0b47c77, fixed by " + PatchSubjects.RESTORE_FIX)
                    .replacing(SwapIn.class, k -> new SwapIn(k) {
                        @Override
                        protected void mapPage(int mm, int va, int slot, int pfn, boolean bypass, boolean writable) {
                            // The correct method calls restore() before it frees the slot.
                            swapFree(slot);
                            if (bypass) {
                                // A swap-in that bypasses the swap cache has set SWAP_HAS_CACHE, to keep others out.
                                clearHasCache(slot);
                            }
                            restore(slot, pfn, bypass);
                            install(mm, va, slot, pfn, writable);
                        }
                    }),
            // Tags are restored only in set_pte_at. By then another CPU may have freed the slot and its saved tags.
            mteBug("swap", "restore-deferred-to-set-pte", "tiny-swap-in-free", "ProgramReadsItsTags")
                    .withOrigin("introduced by commit c145e0b47c77, fixed by " + PatchSubjects.RESTORE_FIX)
                    .replacingHooks(RestoresInSetPte::new),
            mteBug("swap", "bypass-forgets-restore", "tiny-sync", "ProgramReadsItsTags")
                    .replacing(SwapIn.class, k -> new SwapIn(k) {
                        @Override
                        protected void restore(int slot, int pfn, boolean bypass) {
                            if (!bypass) {
                                super.restore(slot, pfn, /* bypass= */ false);
                            }
                        }
                    }),
            // A restore erases saved tags that a clean swap cache page still needs.
            mteBug("swap", "restore-erases-saved-tags", "tiny-sync", "NoLostTags")
                    .replacingHooks(() -> new MteSwapTags() {
                        @Override
                        protected void restoreTags(int slot, int pfn, byte[] tags) {
                            super.restoreTags(slot, pfn, tags);
                            freeTags(slot);
                        }
                    }),
            mteBug("swap", "restore-sets-flag-early", "tiny-sync", "FlagAfterTags")
                    .withOrigin("the ordering bug described in commit e059853d14ca")
                    .replacingHooks(() -> new MteSwapTags() {
                        @Override
                        protected void restoreTags(int slot, int pfn, byte[] tags) {
                            if (env().tryTagLock(pfn)) {
                                env().setTagged(pfn);
                                env().writeTags(pfn, tags);
                            }
                        }
                    }),
            // A failed restore leaves PG_mte_lock set without PG_mte_tagged.
            mteBug("swap", "restore-leaves-tags-locked", "tiny-sync", "TagLockHasOneHolder")
                    .withOrigin("derived from v3 to v7 of " + PatchSubjects.COMPRESSION)
                    .replacingHooks(() -> new MteSwapTags() {
                        @Override
                        protected void restoreTags(int slot, int pfn, byte[] tags) {
                            // Take PG_mte_lock, and then give up.
                            env().tryTagLock(pfn);
                        }

                        @Override
                        protected void initTags(int pfn) {
                            // set_pte_at calls this after the failed restore. The correct method would then set
                            // PG_mte_tagged, and so hide the bug.
                            if (!env().tagsLocked(pfn)) {
                                super.initTags(pfn);
                            }
                        }
                    }),
            // Swap-in races with swapoff and maps a page twice.
            mteBug("swap", "swap-in-map-forgets-pte-same", "fork+swapoff", "SwapCountMatchesEntries")
                    .replacing(SwapIn.class, k -> new SwapIn(k) {
                        @Override
                        public boolean pteSame(int mm, int va, int slot) {
                            return true;
                        }
                    }),
            // Rare on purpose: swap-out loses only the tag 13, and only in granule 2.
            mteBugInResults("swap", "canary", "medium", "ProgramReadsItsTags")
                    .withOrigin("synthetic: a rare failure that tests the path from search to report")
                    .replacingHooks(Canary::new));

    private static final class RestoresInSetPte extends MteSwapTags {
        @Override
        public void swapRestore(int slot, int pfn) {}

        @Override
        public void setPte(int mm, int va, long newPte) {
            long old = env().pte(mm, va);
            if (PteCodec.isSwap(old)) {
                int device = PteCodec.swapType(old);
                int slot = env().geometry().slot(device, PteCodec.swapOffset(old));
                super.swapRestore(slot, PteCodec.pfn(newPte));
            }
            super.setPte(mm, va, newPte);
        }
    }
}
