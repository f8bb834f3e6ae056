package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.mteBug;
import static dev.pagetwin.checker.model.bug.BugBuilder.mteBugInResults;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.path.large.Collapse;
import dev.pagetwin.impl.path.large.LargeReuse;
import dev.pagetwin.impl.path.large.LargeSwapIn;
import dev.pagetwin.impl.path.large.Split;
import dev.pagetwin.impl.path.migrate.Migrate;
import dev.pagetwin.impl.path.shared.Mapping;
import dev.pagetwin.impl.path.swap.FreeSwap;
import dev.pagetwin.impl.path.vma.Zap;
import java.util.List;

/** Bugs in large folios. Most skip some pages in work that must be done for each page. */
final class LargeBugs {
    private LargeBugs() {}

    static final List<SeededBug> ALL = List.of(
            mteBug("large", "save-stops-at-untagged", "tiny-large-protect", "NoLostTags")
                    .replacingHooks(() -> new MteSwapTags() {
                        @Override
                        public boolean prepareToSwapFolio(int head, int slot, int pages) {
                            int leadingTaggedPages = 0;
                            while (leadingTaggedPages < pages && env().tagged(head + leadingTaggedPages)) {
                                leadingTaggedPages++;
                            }
                            return super.prepareToSwapFolio(head, slot, leadingTaggedPages);
                        }
                    }),
            // Saving the tags of a folio's first page fails, and the rollback erases the tags of earlier slots.
            mteBug("swap", "rollback-off-by-one", "tiny-large", "NoLostTags")
                    .withOrigin("RFC v2 of " + PatchSubjects.LARGE_FOLIO_SWAP)
                    .replacingHooks(() -> new MteSwapTags() {
                        @Override
                        public void rollBack(int firstSlot, int pagesSaved) {
                            // The bug is "i != 0" for "i >= 0". If no page was saved, i starts at -1 and never reaches
                            // 0. A folio at slot 4 then erases slots 3, 2, 1 and 0, which are not its own.
                            for (int i = pagesSaved - 1; i != 0 && firstSlot + i >= 0; i--) {
                                swapInvalidatePage(firstSlot + i);
                            }
                        }
                    }),
            // A large folio's tags are restored from the wrong slots.
            mteBug("large", "restore-key-not-rounded", "tiny-large-protect", "NoLostTags")
                    .replacing(Mapping.class, k -> new Mapping(k) {
                        @Override
                        protected int firstSlot(int slot, int indexInFolio) {
                            // The folio's first slot is really slot - indexInFolio.
                            return slot;
                        }
                    }),
            // A partial munmap frees a large folio that is still mapped.
            mteBug("large", "zap-frees-large-folio-early", "tiny-large", "MappedPageIsAllocated")
                    .replacing(Zap.class, k -> new Zap(k) {
                        @Override
                        public void zapPresent(long pte, int pfn) {
                            super.zapPresent(pte, pfn);
                            if (k.frames.order(pfn) > 0 && k.frames.mapcount(pfn) == 0) {
                                k.pages.free(pfn);
                            }
                        }
                    }),
            // A large folio leaves the swap cache while its second slot is in use.
            mteBug("large", "free-swap-checks-first-slot", "tiny-large", "NoLostTags")
                    .replacing(FreeSwap.class, k -> new FreeSwap(k) {
                        @Override
                        protected boolean hasUsers(int slot) {
                            // This is called for each slot of the folio. Only the head page's slot is really tested.
                            int cachedPage = k.swap.cachedAt(slot);
                            int headPage = k.frames.head(cachedPage);
                            boolean isFirstSlot = k.frames.slot(headPage) == slot;
                            return isFirstSlot && super.hasUsers(slot);
                        }
                    }),
            // A folio split loses the tags of the tail pages, each of which becomes the head of a new folio.
            mteBug("large", "split-forgets-tail-flag", "swap+split", "NoLostTags")
                    .withOrigin("prevented by \"Preserve the PG_arch_2 flag in __split_huge_page_tail\"")
                    .replacing(Split.class, k -> new Split(k) {
                        @Override
                        protected void copyFlagsToNewHead(int newHead, int oldHead) {
                            super.copyFlagsToNewHead(newHead, oldHead);
                            k.frames.clearTagFlags(newHead);
                        }
                    }),
            // Splitting a partly tagged folio loses its tags.
            mteBug("large", "split-gives-tails-the-first-flag", "mprotect+split", "NoLostTags")
                    .withOrigin("reproduces on Linux 6.1, 6.12 and 7.2")
                    .replacing(Split.class, k -> new Split(k) {
                        @Override
                        protected void copyFlagsToNewHead(int newHead, int oldHead) {
                            super.copyFlagsToNewHead(newHead, oldHead);
                            // Each page should keep its own PG_mte_tagged. Here it gets that of the old head.
                            if (k.frames.tagged(oldHead)) {
                                k.frames.setTagged(newHead);
                            } else {
                                k.frames.clearTagFlags(newHead);
                            }
                        }
                    }),
            // Like the previous bug, but only when the new folios are still large. If pages 0 to 3 split into two
            // folios, and page 0 is untagged, then page 2 loses its tags.
            mteBug("large", "split-gives-heads-the-first-flag", "tiny-split-order", "NoLostTags")
                    .withOrigin("reproduces on Linux 6.12 and 7.3")
                    .replacing(Split.class, k -> new Split(k) {
                        @Override
                        protected void copyFlagsToNewHead(int newHead, int oldHead) {
                            super.copyFlagsToNewHead(newHead, oldHead);
                            if (k.frames.large(newHead) && !k.frames.tagged(oldHead)) {
                                k.frames.clearTagFlags(newHead);
                            }
                        }
                    }),
            mteBug("large", "split-ignores-references", "swap+split", AGREEMENT)
                    .replacing(Split.class, k -> new Split(k) {
                        @Override
                        protected boolean hasExtraReference(int pfn, boolean busy) {
                            return false;
                        }
                    }),
            mteBug("large", "migrate-copies-first-tags-only", "tiny-large-migrate", AGREEMENT)
                    .replacing(Migrate.class, k -> new Migrate(k) {
                        @Override
                        protected void copyTags(int to, int from) {
                            boolean isHeadPage = k.frames.head(from) == from;
                            if (isHeadPage) {
                                super.copyTags(to, from);
                            }
                        }
                    }),
            mteBugInResults("large", "collapse-forgets-tags", "zap+collapse", "ProgramReadsItsTags")
                    .replacing(Collapse.class, k -> new Collapse(k) {
                        @Override
                        protected void copyTags(int to, int from) {}
                    }),
            // khugepaged sets PG_mte_tagged on a zero-filled page with uninitialised tags.
            mteBug("large", "collapse-flags-a-hole", "swap+collapse", "FlagAfterTags")
                    .replacing(Collapse.class, k -> new Collapse(k) {
                        @Override
                        protected void clearPage(int to) {
                            super.clearPage(to);
                            k.frames.setTagged(to);
                        }
                    }),
            mteBug("large", "collapse-abort-forgets-unlock", "swap+collapse", "FolioIsWellFormed")
                    .replacing(Collapse.class, k -> new Collapse(k) {
                        @Override
                        protected void unlockSourcesAfterAbort(int mm, int first, int last) {}
                    }),
            mteBug("large", "large-reuse-ignores-other-processes", "contpte+fork", "ExclusivePageHasOneOwner")
                    .replacing(LargeReuse.class, k -> new LargeReuse(k) {
                        @Override
                        protected boolean mappedByOthers(int mm, int pfn) {
                            return false;
                        }
                    }),
            mteBug("large", "large-swap-in-restores-first-page", "tiny-large-swap-in", "TagStateIsWellFormed")
                    .replacing(LargeSwapIn.class, k -> new LargeSwapIn(k) {
                        @Override
                        protected void restoreTags(int slot, int head) {
                            k.arch.swapRestore(slot, head);
                        }
                    }),
            // Swap-in maps a whole folio over a present PTE.
            mteBug("large", "large-swap-in-forgets-pte-same", "tiny-large-swap-in", "MapcountMatchesMappings")
                    .replacing(LargeSwapIn.class, k -> new LargeSwapIn(k) {
                        @Override
                        protected boolean ptesStillMatchSlots(int mm, int first, int slot, int pages) {
                            return true;
                        }
                    }),
            // A fault removes a folio from the swap cache, although the folio is mapped or not yet written to swap.
            mteBug("large", "large-swap-in-takes-folio-from-cache", "tiny-large-swap-in", AGREEMENT)
                    .replacing(LargeSwapIn.class, k -> new LargeSwapIn(k) {
                        @Override
                        protected boolean mustStayInSwapCache(int pfn) {
                            return false;
                        }
                    }));

    // Not listed: after a failed tag save, the rollback forgets to erase the first page's saved tags. Nobody would read
    // those stale tags, because the page itself holds its tags for as long as its slot is in use.
}
