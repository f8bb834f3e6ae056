package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.Row.bug;
import static dev.pagetwin.checker.model.bug.Row.visible;

import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.fork.Cow;
import dev.pagetwin.impl.path.shared.Mapping;
import dev.pagetwin.impl.path.vma.Mprotect;
import dev.pagetwin.impl.path.access.Ptrace;
import dev.pagetwin.spec.id.Prot;
import java.util.List;

/** Bugs in initialising, copying and freeing the tags of resident pages, and in access to them through ptrace. */
final class TagBugs {
    private TagBugs() {}

    static final List<SeededBug> ALL = List.of(
            bug("vma", "mprotect-only-sets-flag", "swap+fork+mprotect", "ClearingPrecedesFlag")
                    .inHooks(() -> new MteSwapTags() {
                        @Override
                        public void clearTags(int pfn) {
                            env().setTagged(pfn);
                        }
                    }),
            bug("access", "allocator-flags-every-page", "swap+mremap", "NoStaleTags")
                    .inHooks(() -> new MteSwapTags() {
                        @Override
                        public void prepNewPage(int pfn, boolean zero, boolean zeroTags) {
                            super.prepNewPage(pfn, zero, zeroTags);
                            env().setTagged(pfn);
                        }
                    }),
            bug("vma", "tag-init-does-not-zero", "swap+mremap", "FlagAfterTags")
                    .from("synthetic, based on commit c4c597f1b367")
                    .inHooks(() -> new MteSwapTags() {
                        @Override
                        public void clearTags(int pfn) {
                            env().tryTagLock(pfn);
                        }
                    }),
            bug("access", "set-pte-forgets-tags", "swap+fork+mprotect", "ExposedTagsAreValid")
                    .from("synthetic, based on commit adfb6609c680")
                    .in(Mapping.class, k -> new Mapping(k) {
                        @Override
                        public void syncTags(int mm, int va, long pte) {}
                    }),
            bug("vma", "tag-lock-ignored", "swap+fork+mprotect", "TagLockHasOneHolder")
                    .from("fixed in Linux 6.2 by commit d77e59a8fccd")
                    .in(Row.hooks(Wipe::new).with(Mapping.class, k -> new Mapping(k) {
                        @Override
                        public boolean waitsForTags(long pte) {
                            return false;
                        }
                    })),
            bug("vma", "tag-init-without-lock", "tiny-tag-init", "ProgramReadsItsTags")
                    .from("synthetic, based on commit d77e59a8fccd")
                    .inHooks(() -> new MteSwapTags() {
                        @Override
                        protected void initTags(int pfn) {
                            if (!env().tagged(pfn)) {
                                env().zeroTags(pfn);
                                env().setTagged(pfn);
                            }
                        }
                    }),
            bug("vma", "tag-init-loser-clears", "tiny-tag-init", "ProgramReadsItsTags")
                    .inHooks(Wipe::new),
            visible("fork", "cow-forgets-tags", "swap+fork", "ProgramReadsItsTags")
                    .in(Cow.class, k -> new Cow(k) {
                        @Override
                        protected void copyTags(int to, int from, boolean tagged) {}
                    }),
            bug("fork", "copy-sets-flag-early", "swap+fork", "FlagAfterTags")
                    .from("the ordering bug described in commit e059853d14ca")
                    .inHooks(() -> new MteSwapTags() {
                        @Override
                        protected void copyTags(int to, int from) {
                            env().setTagged(to);
                            env().copyTags(to, from);
                        }
                    }),
            bug("fork", "copy-flags-untagged-page", "swap+fork+mprotect", "FlagAfterTags")
                    .from("synthetic, based on commit a8e5e5146ad0")
                    .inHooks(() -> new MteSwapTags() {
                        @Override
                        public void copyHighpage(int to, int from) {
                            super.copyHighpage(to, from);
                            env().setTagged(to);
                        }
                    }),
            bug("access", "new-page-keeps-tags", "swap+mremap", "FlagAfterTags").inHooks(() -> new MteSwapTags() {
                @Override
                public void prepNewPage(int pfn, boolean zero, boolean zeroTags) {
                    if (zeroTags) {
                        env().setTagged(pfn);
                    }
                }
            }),
            bug("access", "free-keeps-flag", "swap+mremap", "FreePageHasNoState")
                    .inHooks(() -> new MteSwapTags() {
                        @Override
                        public void freePagesPrepare(int pfn) {}
                    }),
            bug("vma", "mprotect-drops-mte", "small-mix", "VmasChangeAsRequested")
                    .in(Mprotect.class, k -> new Mprotect(k) {
                        @Override
                        protected byte changed(byte vma, Prot prot, boolean mte) {
                            return VmaFlags.of(prot, mte);
                        }
                    }),
            bug("access", "poke-forgets-dirty", "swap+madv-free+ptrace", "OnlyLazyFreeIsDiscardable")
                    .in(Ptrace.class, k -> new Ptrace(k) {
                        @Override
                        protected void markDirty(int pfn) {}
                    }),
            bug("access", "poke-writes-read-only-page", "zap+ptrace", "AccessGoesThroughPte")
                    .in(Ptrace.class, k -> new Ptrace(k) {
                        @Override
                        protected boolean followsWrite(long pte) {
                            return PteCodec.isPresent(pte) && PteCodec.prot(pte).readable();
                        }
                    }));

    /** Zeroes the tags even if another task holds {@code PG_mte_lock}. */
    private static final class Wipe extends MteSwapTags {
        @Override
        public void clearTags(int pfn) {
            env().tryTagLock(pfn);
            env().zeroTags(pfn);
        }
    }
}
