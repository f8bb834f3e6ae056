package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.tagStorageBug;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.impl.arch.tagstorage.TagStorage;
import dev.pagetwin.impl.path.fork.Pin;
import dev.pagetwin.impl.path.shared.PageAlloc;
import dev.pagetwin.impl.path.tagstorage.Storage;
import dev.pagetwin.impl.path.tagstorage.TaggedAlloc;
import dev.pagetwin.spec.id.PfnNo;
import java.util.List;

/**
 * Bugs in reserving and releasing dynamic tag storage. A <i>block</i> of tag storage is RAM that holds the tags of
 * several other pages. For example, frame 8 may be the block for the pages 0 to 3. While none of these needs tags,
 * frame 8 may hold ordinary data. Before page 1 gets tags, the kernel must <i>reserve</i> the block, and move that data
 * away. Page 1 is then a <i>user</i> of the block. Some bug ids say "claim" for a reservation.
 *
 * <p>Each entry is a deliberate bug that the checker must find. Its arguments are:
 *
 * <ol>
 *   <li>the bug's id;
 *   <li>the name of the machine configuration on which a search finds the bug;
 *   <li>the property that the bug violates. {@code AGREEMENT} means any difference from the specification.
 * </ol>
 *
 * <p>{@code replacing} swaps a class of the implementation for a faulty subclass, in which {@code k} is the state of
 * the kernel.
 *
 * @see BugBuilder
 */
final class StorageBugs {
    private StorageBugs() {}

    static final List<SeededBug> ALL = List.of(
            // Freeing a page that was never tagged leaks its tag storage.
            tagStorageBug("tagstorage-free-if-tagged", "tag-storage+zap", "TagBlockCountMatchesUsers")
                    .withOrigin("RFC v2 of " + PatchSubjects.TAG_STORAGE)
                    .replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected boolean mustReleaseStorage(@PfnNo int head, int pages) {
                            // The correct method tests whether the page has reserved storage, with or without tags.
                            return frames.tagged(head);
                        }
                    }),
            // A failed tag storage reservation is treated as success.
            tagStorageBug("tagstorage-failure-is-success", "tag-storage+migration", "TagBlockHoldsTagsOrData")
                    .withOrigin("derived from RFC v2 of " + PatchSubjects.TAG_STORAGE)
                    .replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        public void tryReserve(@PfnNo int head) {
                            super.tryReserve(head);
                            // Mark the folio as reserved, whether or not the attempt has succeeded.
                            setReserved(head, frames.pages(head));
                        }
                    }),
            // An interrupted tag storage reservation returns success.
            tagStorageBug("tagstorage-signal-is-success", "tag-storage+mprotect+migration", AGREEMENT)
                    .withOrigin("derived from RFC v2 of " + PatchSubjects.TAG_STORAGE)
                    .replacing(Storage.class, k -> new Storage(k) {
                        @Override
                        protected void abort(@PfnNo int pfn, int reason) {
                            super.abort(pfn, reason);
                            if (reason == SIGNAL) {
                                k.frames.setReserved(pfn, true);
                            }
                        }
                    }),
            // An interrupted reservation leaks its tag storage block.
            tagStorageBug("tagstorage-failed-claim-keeps-blocks", "tag-storage+mprotect+migration", AGREEMENT)
                    .replacing(Storage.class, k -> new Storage(k) {
                        @Override
                        protected void abort(@PfnNo int pfn, int reason) {}
                    }),
            // A tagged allocation that fails keeps its page.
            tagStorageBug("tagstorage-failed-alloc-leaks-page", "tiny-storage-alloc", "RefcountMatchesReferences")
                    .replacing(Storage.class, k -> new Storage(k) {
                        @Override
                        protected void freeNewFolio(@PfnNo int pfn) {}
                    }),
            // A tagged allocation zeroes tags before data has left the block.
            tagStorageBug("tagstorage-alloc-zeroes-tags-early", "tiny-storage-alloc", "ProgramReadsItsData")
                    .replacing(TaggedAlloc.class, k -> new TaggedAlloc(k) {
                        @Override
                        protected void alloc(@PfnNo int pfn, int order) {
                            super.alloc(pfn, order);
                            // The block may still hold another page's data, which these zeroes overwrite.
                            k.frames.zeroTags(pfn);
                        }
                    }),
            // A fault retries forever on a pinned tag storage block.
            tagStorageBug("tagstorage-retries-forever", "tiny-storage-protect", AGREEMENT)
                    .withOrigin("review of RFC v2 of " + PatchSubjects.TAG_STORAGE)
                    .replacing(Storage.class, k -> new Storage(k) {
                        @Override
                        protected boolean shouldRetry(int tries) {
                            return true;
                        }
                    }),
            // A fault cannot reserve a folio's block, because the data in the block is pinned. The fault then migrates
            // the folio elsewhere, although the folio is pinned too.
            tagStorageBug("tagstorage-moves-pinned-folio", "tiny-storage-pinned", AGREEMENT)
                    .withOrigin("discussion of " + PatchSubjects.TAG_STORAGE)
                    .replacing(Storage.class, k -> new Storage(k) {
                        @Override
                        protected boolean isPinned(@PfnNo int pfn) {
                            return false;
                        }
                    }),
            // A frame of a block is mapped as tagged, although no block stores the tags of such a frame.
            tagStorageBug("tagstorage-tags-storage", "tag-storage+mprotect+migration", AGREEMENT)
                    .withOrigin("RFC v2 of " + PatchSubjects.TAG_STORAGE)
                    .replacing(Storage.class, k -> new Storage(k) {
                        @Override
                        protected boolean hasTagStorage(@PfnNo int pfn) {
                            // isStorage() says whether the frame is itself part of a block.
                            return super.hasTagStorage(pfn) || k.storage.isStorage(pfn);
                        }
                    }),
            // A frame of a block is marked as having storage for its own tags.
            tagStorageBug("tagstorage-storage-counts-as-reserved", "tag-storage+migration", "StorageIsNotTagged")
                    .replacing(PageAlloc.class, k -> new PageAlloc(k) {
                        @Override
                        protected void prepNewPage(@PfnNo int pfn, boolean zero, boolean zeroTags) {
                            super.prepNewPage(pfn, zero, zeroTags);
                            if (k.storage.isStorage(pfn)) {
                                k.frames.setReserved(pfn, true);
                            }
                        }
                    }),
            // Two faults race to reserve one tag storage block.
            tagStorageBug("tagstorage-two-claims", "tag-storage+fork+mprotect", "TagReservationsAreSerialised")
                    .replacing(Storage.class, k -> new Storage(k) {
                        @Override
                        protected boolean isMutexHeld() {
                            return false;
                        }
                    }),
            // A tagged allocation returns a frame of a block, which can never have tags.
            tagStorageBug("tagstorage-takes-tagged", "tag-storage+migration", AGREEMENT)
                    .withOrigin("synthetic: omits a safeguard of " + PatchSubjects.TAG_STORAGE)
                    .replacing(PageAlloc.class, k -> new PageAlloc(k) {
                        @Override
                        public boolean allowsTaggedAlloc(@PfnNo int frame) {
                            return true;
                        }
                    }),
            // A frame of a block is allocated for data while the block is being reserved.
            tagStorageBug("tagstorage-data-under-claim", "tag-storage+fork+mprotect", AGREEMENT)
                    .replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        public boolean unavailableForData(@PfnNo int frame, boolean anyTaggedVma) {
                            // The correct method also refuses a block whose reservation is still in progress.
                            return isStorage(frame) && users(blockAround(frame)) > 0;
                        }
                    }),
            // A tag storage block is reserved while it holds data.
            tagStorageBug("tagstorage-claims-data", "tag-storage+migration", AGREEMENT)
                    .replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        public boolean empty(@PfnNo int block) {
                            // The correct method tests that no frame of the block holds data.
                            return true;
                        }
                    }),
            // Data in a block gets a long-term pin, so it can no longer be moved away.
            tagStorageBug("tagstorage-longterm-pin", "tag-storage+mprotect+pin", AGREEMENT)
                    .replacing(Pin.class, k -> new Pin(k) {
                        @Override
                        protected boolean refusesLongTerm(@PfnNo int pfn) {
                            return false;
                        }
                    }),
            // A tag storage block is reserved with dirty data cache lines.
            tagStorageBug("tagstorage-dirty-data-lines", "tag-storage+migration", "CachesAreCleanAtChangeOfUse")
                    .withOrigin("synthetic: omits a safeguard of " + PatchSubjects.TAG_STORAGE)
                    .replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected void invalidateData(@PfnNo int block) {}
                    }),
            // A tag storage block is released with dirty tag cache lines.
            tagStorageBug("tagstorage-dirty-tag-lines", "tag-storage+migration", "CachesAreCleanAtChangeOfUse")
                    .withOrigin("synthetic: omits a safeguard of " + PatchSubjects.TAG_STORAGE)
                    .replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected void invalidateTags(@PfnNo int pfn) {}
                    }),
            // A freed folio's tag cache lines are cleaned only if no other folio uses its blocks.
            tagStorageBug("tagstorage-cleans-last-page", "tag-storage+zap", "CachesAreCleanAtChangeOfUse")
                    .replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected void invalidateTags(@PfnNo int pfn) {
                            boolean isOnlyUser = allBlocksPass(
                                    frames.head(pfn),
                                    frames.pages(pfn),
                                    (block, usersInFolio) -> users(block) == usersInFolio);
                            if (isOnlyUser) {
                                super.invalidateTags(pfn);
                            }
                        }
                    }));
}
