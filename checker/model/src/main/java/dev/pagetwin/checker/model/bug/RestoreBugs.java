package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.Row.bug;
import static dev.pagetwin.checker.model.bug.Row.visible;

import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.swap.SwapIn;
import dev.pagetwin.impl.path.swap.Unuse;
import java.util.List;

/**
 * Bugs in restoring tags at swap-in.
 *
 * <p>Each entry is a deliberate bug that the checker must find. The strings are the chapter of the specification, the
 * bug's id, the preset (machine and operations) in which a search finds it, and the property that it violates;
 * {@code AGREEMENT} means any difference from the specification. The faulty code follows, mostly as a subclass of one
 * part of the kernel {@code k}. A {@code visible} bug must show in the result of a step. See {@link Row}.
 */
final class RestoreBugs {
    private RestoreBugs() {}

    static final List<SeededBug> ALL = List.of(
            // swapoff maps a page again with tag 0 instead of the saved tag.
            bug("swap", "unuse-forgets-restore", "fork+swapoff", "ProgramReadsItsTags")
                    .from("synthetic, from the review of " + Subjects.ADI_FIX)
                    .in(Unuse.class, k -> new Unuse(k) {
                        @Override
                        protected void restore(long pte, int slot, int pfn) {}
                    }),
            // swapoff does not restore tags in a PROT_NONE VMA.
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
            // A swap-in fault does not restore tags.
            bug("swap", "swap-in-forgets-restore", "tiny-swap", "ProgramReadsItsTags")
                    .from("synthetic, based on " + Subjects.RESTORE_FIX)
                    .in(SwapIn.class, k -> new SwapIn(k) {
                        @Override
                        protected void restore(int slot, int pfn, boolean bypass) {}
                    }),
            // Swap-in frees the slot before it restores the tags.
            bug("swap", "swap-free-before-restore", "tiny-sync", "ProgramReadsItsTags")
                    .from("introduced by commit c145e0b47c77, fixed by " + Subjects.RESTORE_FIX)
                    .in(SwapIn.class, k -> new SwapIn(k) {
                        @Override
                        protected void mapPage(int mm, int va, int slot, int pfn, boolean bypass, boolean writable) {
                            swapFree(slot);
                            if (bypass) {
                                // Release the slot, which a swap-in that bypasses the swap cache has reserved.
                                unclaim(slot);
                            }
                            restore(slot, pfn, bypass);
                            install(mm, va, slot, pfn, writable);
                        }
                    }),
            // A restore in set_pte_at races with freeing the slot.
            bug("swap", "restore-deferred-to-set-pte", "tiny-swap-in-free", "ProgramReadsItsTags")
                    .from("introduced by commit c145e0b47c77, fixed by " + Subjects.RESTORE_FIX)
                    .inHooks(RestoresInSetPte::new),
            // Swap cache bypass does not restore tags.
            bug("swap", "bypass-forgets-restore", "tiny-sync", "ProgramReadsItsTags")
                    .in(SwapIn.class, k -> new SwapIn(k) {
                        @Override
                        protected void restore(int slot, int pfn, boolean bypass) {
                            if (!bypass) {
                                super.restore(slot, pfn, /* bypass= */ false);
                            }
                        }
                    }),
            // A restore erases saved tags that a clean swap cache page still needs.
            bug("swap", "restore-erases-saved-tags", "tiny-sync", "NoLostTags").inHooks(() -> new MteSwapTags() {
                @Override
                protected void restore(int slot, int pfn, byte[] tags) {
                    super.restore(slot, pfn, tags);
                    erase(slot);
                }
            }),
            // A restore sets PG_mte_tagged before it writes the tags.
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
            // A failed restore leaves PG_mte_lock set without PG_mte_tagged.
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
            // Swap-in races with swapoff and maps a page twice.
            bug("swap", "swap-in-map-forgets-pte-same", "fork+swapoff", "SwapCountMatchesEntries")
                    .in(SwapIn.class, k -> new SwapIn(k) {
                        @Override
                        public boolean pteSame(int mm, int va, int slot) {
                            return true;
                        }
                    }),
            // Swap-out loses the tag 0xd in granule 2 and preserves all other tags.
            visible("swap", "canary", "medium", "ProgramReadsItsTags")
                    .from("synthetic: a rare failure that tests the path from search to report")
                    .inHooks(Canary::new));

    /** Restores tags in {@code set_pte_at} when it replaces a swap entry. */
    private static final class RestoresInSetPte extends MteSwapTags {
        @Override
        public void swapRestore(int slot, int pfn) {}

        @Override
        public void setPte(int mm, int va, long newPte) {
            long old = env().pte(mm, va);
            if (PteCodec.isSwap(old)) {
                int slot = env().geometry().slot(PteCodec.swapType(old), PteCodec.swapOffset(old));
                super.swapRestore(slot, PteCodec.pfn(newPte));
            }
            super.setPte(mm, va, newPte);
        }
    }
}
