package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.Row.bug;
import static dev.pagetwin.checker.model.bug.Row.visible;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.path.large.Collapse;
import dev.pagetwin.impl.path.swap.FreeSwap;
import dev.pagetwin.impl.path.large.LargeReuse;
import dev.pagetwin.impl.path.large.LargeSwapIn;
import dev.pagetwin.impl.path.shared.Mapping;
import dev.pagetwin.impl.path.migrate.Migrate;
import dev.pagetwin.impl.path.large.Split;
import dev.pagetwin.impl.path.vma.Zap;
import java.util.List;

/**
 * Large folio bugs, mostly per-page work that skips some pages. A rollback that keeps the first page's saved tags is
 * not seeded: the page holds the tags while its slot is in use, so there is no visible effect.
 */
final class LargeBugs {
    private LargeBugs() {}

    static final List<SeededBug> ALL = List.of(
            bug("large", "save-stops-at-untagged", "tiny-large-protect", "NoLostTags")
                    .inHooks(() -> new MteSwapTags() {
                        @Override
                        public boolean prepareToSwapFolio(int head, int slot, int pages) {
                            int tagged = 0;
                            while (tagged < pages && env().tagged(head + tagged)) {
                                tagged++;
                            }
                            return super.prepareToSwapFolio(head, slot, tagged);
                        }
                    }),
            bug("swap", "rollback-off-by-one", "tiny-large", "NoLostTags")
                    .from("RFC v2 of " + Subjects.LARGE_FOLIO_SWAP)
                    .inHooks(() -> new MteSwapTags() {
                        @Override
                        public void rollBack(int slot, int saved) {
                            int i = saved;
                            while (--i != 0 && slot + i >= 0) {
                                swapInvalidatePage(slot + i);
                            }
                        }
                    }),
            bug("large", "restore-key-not-rounded", "tiny-large-protect", "NoLostTags")
                    .in(Mapping.class, k -> new Mapping(k) {
                        @Override
                        protected int firstSlot(int slot, int distance) {
                            return slot;
                        }
                    }),
            bug("large", "zap-frees-large-folio-early", "tiny-large", "MappedPageIsAllocated")
                    .in(Zap.class, k -> new Zap(k) {
                        @Override
                        public void zapPresent(long pte, int pfn) {
                            super.zapPresent(pte, pfn);
                            if (k.frames.order(pfn) > 0 && k.frames.mapcount(pfn) == 0) {
                                k.pages.free(pfn);
                            }
                        }
                    }),
            bug("large", "free-swap-checks-first-slot", "tiny-large", "NoLostTags")
                    .in(FreeSwap.class, k -> new FreeSwap(k) {
                        @Override
                        protected boolean hasUsers(int slot) {
                            int head = k.frames.head(k.swap.cachedAt(slot));
                            return k.frames.slot(head) == slot && super.hasUsers(slot);
                        }
                    }),
            bug("large", "split-forgets-tail-flag", "swap+split", "NoLostTags")
                    .from("prevented by \"Preserve the PG_arch_2 flag in __split_huge_page_tail\"")
                    .in(Split.class, k -> new Split(k) {
                        @Override
                        protected void splitTail(int tail, int head) {
                            super.splitTail(tail, head);
                            k.frames.clearTagFlags(tail);
                        }
                    }),
            bug("large", "split-gives-tails-the-first-flag", "mprotect+split", "NoLostTags")
                    .from("reproduces on Linux 6.1, 6.12 and 7.2")
                    .in(Split.class, k -> new Split(k) {
                        @Override
                        protected void splitTail(int tail, int head) {
                            super.splitTail(tail, head);
                            if (k.frames.tagged(head)) {
                                k.frames.setTagged(tail);
                            } else {
                                k.frames.clearTagFlags(tail);
                            }
                        }
                    }),
            bug("large", "split-gives-heads-the-first-flag", "tiny-split-order", "NoLostTags")
                    .from("reproduces on Linux 6.12 and 7.3")
                    .in(Split.class, k -> new Split(k) {
                        @Override
                        protected void splitTail(int tail, int head) {
                            super.splitTail(tail, head);
                            if (k.frames.large(tail) && !k.frames.tagged(head)) {
                                k.frames.clearTagFlags(tail);
                            }
                        }
                    }),
            bug("large", "split-ignores-references", "swap+split", AGREEMENT).in(Split.class, k -> new Split(k) {
                @Override
                protected boolean hasExtraReference(int pfn, boolean busy) {
                    return false;
                }
            }),
            bug("large", "migrate-copies-first-tags-only", "tiny-large-migrate", AGREEMENT)
                    .in(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected void copyTags(int to, int from) {
                            if (k.frames.head(from) == from) {
                                super.copyTags(to, from);
                            }
                        }
                    }),
            visible("large", "collapse-forgets-tags", "zap+collapse", "ProgramReadsItsTags")
                    .in(Collapse.class, k -> new Collapse(k) {
                        @Override
                        protected void copyTags(int to, int from) {}
                    }),
            bug("large", "collapse-flags-a-hole", "swap+collapse", "FlagAfterTags")
                    .in(Collapse.class, k -> new Collapse(k) {
                        @Override
                        protected void clearPage(int to) {
                            super.clearPage(to);
                            k.frames.setTagged(to);
                        }
                    }),
            bug("large", "collapse-abort-forgets-unlock", "swap+collapse", "FolioIsWellFormed")
                    .in(Collapse.class, k -> new Collapse(k) {
                        @Override
                        protected void abandonSources(int mm, int first, int last) {}
                    }),
            bug("large", "large-reuse-ignores-other-processes", "contpte+fork", "ExclusivePageHasOneOwner")
                    .in(LargeReuse.class, k -> new LargeReuse(k) {
                        @Override
                        protected boolean mappedByOthers(int mm, int pfn) {
                            return false;
                        }
                    }),
            bug("large", "large-swap-in-restores-first-page", "tiny-large-swap-in", "TagStateIsWellFormed")
                    .in(LargeSwapIn.class, k -> new LargeSwapIn(k) {
                        @Override
                        protected void restore(int slot, int head) {
                            k.arch.swapRestore(slot, head);
                        }
                    }),
            bug("large", "large-swap-in-forgets-pte-same", "tiny-large-swap-in", "MapcountMatchesMappings")
                    .in(LargeSwapIn.class, k -> new LargeSwapIn(k) {
                        @Override
                        protected boolean ptesSame(int mm, int first, int slot, int pages) {
                            return true;
                        }
                    }),
            bug("large", "large-swap-in-takes-folio-from-cache", "tiny-large-swap-in", AGREEMENT)
                    .in(LargeSwapIn.class, k -> new LargeSwapIn(k) {
                        @Override
                        protected boolean inUse(int pfn) {
                            return false;
                        }
                    }));
}
