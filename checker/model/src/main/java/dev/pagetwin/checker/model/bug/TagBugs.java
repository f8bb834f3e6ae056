package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.mteBug;
import static dev.pagetwin.checker.model.bug.BugBuilder.mteBugInResults;

import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.access.Ptrace;
import dev.pagetwin.impl.path.fork.Cow;
import dev.pagetwin.impl.path.shared.Mapping;
import dev.pagetwin.impl.path.vma.Mprotect;
import dev.pagetwin.spec.id.Prot;
import java.util.List;

/**
 * Bugs in the tags of resident pages, and in ptrace's access to them. Correct initialisation takes {@code PG_mte_lock},
 * zeroes the tags (both in {@code clearTags}), and then sets {@code PG_mte_tagged}.
 */
final class TagBugs {
    private TagBugs() {}

    static final List<SeededBug> ALL = List.of(
            // mprotect sets PG_mte_tagged without locking or clearing the tags.
            mteBug("vma", "mprotect-only-sets-flag", "swap+fork+mprotect", "ClearingPrecedesFlag")
                    .replacingHooks(() -> new MteSwapTags() {
                        @Override
                        public void clearTags(int pfn) {
                            env().setTagged(pfn);
                        }
                    }),
            // The allocator sets PG_mte_tagged on a page with stale tags.
            mteBug("access", "allocator-flags-every-page", "swap+mremap", "NoStaleTags")
                    .replacingHooks(() -> new MteSwapTags() {
                        @Override
                        public void prepNewPage(int pfn, boolean zeroData, boolean zeroTags) {
                            super.prepNewPage(pfn, zeroData, zeroTags);
                            env().setTagged(pfn);
                        }
                    }),
            mteBug("vma", "tag-init-does-not-zero", "swap+mremap", "FlagAfterTags")
                    .withOrigin("synthetic, based on commit c4c597f1b367")
                    .replacingHooks(() -> new MteSwapTags() {
                        @Override
                        public void clearTags(int pfn) {
                            env().tryTagLock(pfn);
                        }
                    }),
            // set_pte_at installs a tagged PTE without setting PG_mte_tagged.
            mteBug("access", "set-pte-forgets-tags", "swap+fork+mprotect", "ExposedTagsAreValid")
                    .withOrigin("synthetic, based on commit adfb6609c680")
                    .replacing(Mapping.class, k -> new Mapping(k) {
                        @Override
                        public void syncTags(int mm, int va, long pte) {}
                    }),
            // Two processes initialise one page's tags at once: neither clearTags nor set_pte_at respects the lock.
            mteBug("vma", "tag-lock-ignored", "swap+fork+mprotect", "TagLockHasOneHolder")
                    .withOrigin("fixed in Linux 6.2 by commit d77e59a8fccd")
                    .inDesign(BugBuilder.referenceWithHooks(ClearsEvenIfLockIsBusy::new)
                            .with(Mapping.class, k -> new Mapping(k) {
                                @Override
                                public boolean waitsForTags(long pte) {
                                    // The correct method makes set_pte_at wait while another task holds PG_mte_lock.
                                    return false;
                                }
                            })),
            // Initialisation does not take PG_mte_lock, so a second initialisation wipes tags that a program has
            // stored.
            mteBug("vma", "tag-init-without-lock", "tiny-tag-init", "ProgramReadsItsTags")
                    .withOrigin("synthetic, based on commit d77e59a8fccd")
                    .replacingHooks(() -> new MteSwapTags() {
                        @Override
                        protected void initTags(int pfn) {
                            if (!env().tagged(pfn)) {
                                env().zeroTags(pfn);
                                env().setTagged(pfn);
                            }
                        }
                    }),
            // The task that loses the race for PG_mte_lock still clears the tags. Unlike in "tag-lock-ignored",
            // set_pte_at does wait for the lock.
            mteBug("vma", "tag-init-loser-clears", "tiny-tag-init", "ProgramReadsItsTags")
                    .replacingHooks(ClearsEvenIfLockIsBusy::new),
            mteBugInResults("fork", "cow-forgets-tags", "swap+fork", "ProgramReadsItsTags")
                    .replacing(Cow.class, k -> new Cow(k) {
                        @Override
                        protected void copyTags(int to, int from, boolean tagged) {}
                    }),
            mteBug("fork", "copy-sets-flag-early", "swap+fork", "FlagAfterTags")
                    .withOrigin("the ordering bug described in commit e059853d14ca")
                    .replacingHooks(() -> new MteSwapTags() {
                        @Override
                        protected void copyTags(int to, int from) {
                            env().setTagged(to);
                            env().copyTags(to, from);
                        }
                    }),
            mteBug("fork", "copy-flags-untagged-page", "swap+fork+mprotect", "FlagAfterTags")
                    .withOrigin("synthetic, based on commit a8e5e5146ad0")
                    .replacingHooks(() -> new MteSwapTags() {
                        @Override
                        public void copyHighpage(int to, int from) {
                            super.copyHighpage(to, from);
                            env().setTagged(to);
                        }
                    }),
            mteBug("access", "new-page-keeps-tags", "swap+mremap", "FlagAfterTags")
                    .replacingHooks(() -> new MteSwapTags() {
                        @Override
                        public void prepNewPage(int pfn, boolean zeroData, boolean zeroTags) {
                            if (zeroTags) {
                                env().setTagged(pfn);
                            }
                        }
                    }),
            mteBug("access", "free-keeps-flag", "swap+mremap", "FreePageHasNoState")
                    .replacingHooks(() -> new MteSwapTags() {
                        @Override
                        public void freePagesPrepare(int pfn) {}
                    }),
            // mprotect without PROT_MTE clears VM_MTE.
            mteBug("vma", "mprotect-drops-mte", "small-mix", "VmasChangeAsRequested")
                    .replacing(Mprotect.class, k -> new Mprotect(k) {
                        @Override
                        protected byte newVmaFlags(byte vma, Prot prot, boolean mte) {
                            // The correct method keeps VM_MTE from the old flags, "vma".
                            return VmaFlags.of(prot, mte);
                        }
                    }),
            mteBug("access", "poke-forgets-dirty", "swap+madv-free+ptrace", "OnlyLazyFreeIsDiscardable")
                    .replacing(Ptrace.class, k -> new Ptrace(k) {
                        @Override
                        protected void markDirty(int pfn) {}
                    }),
            // PTRACE_POKEMTETAGS writes to a read-only page without a write fault.
            mteBug("access", "poke-writes-read-only-page", "zap+ptrace", "AccessGoesThroughPte")
                    .replacing(Ptrace.class, k -> new Ptrace(k) {
                        @Override
                        protected boolean allowsWrite(long pte) {
                            // The correct method requires a writable PTE, as FOLL_WRITE does.
                            return PteCodec.isPresent(pte) && PteCodec.prot(pte).readable();
                        }
                    }));

    private static final class ClearsEvenIfLockIsBusy extends MteSwapTags {
        @Override
        public void clearTags(int pfn) {
            env().tryTagLock(pfn);
            env().zeroTags(pfn);
        }
    }
}
