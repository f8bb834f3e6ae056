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

/** Bugs in reserving and releasing dynamic tag storage. Some ids say "claim" for a reservation. */
final class StorageBugs {
    private StorageBugs() {}

    static final List<SeededBug> ALL = List.of(
            // Freeing a page that was never tagged leaks its tag storage.
            tagStorageBug("tagstorage-free-if-tagged", "tag-storage+zap", "TagBlockCountMatchesUsers")
                    .withOrigin("RFC v2 of " + PatchSubjects.TAG_STORAGE)
                    .replacing(TagStorage.class, k -> new CorrectTagStorage(k) {
                        @Override
                        protected boolean mustReleaseStorage(@PfnNo int head, int pages) {
                            // The correct method tests whether the page has reserved storage, with or without tags.
                            return frames.tagged(head);
                        }
                    }),
            tagStorageBug("tagstorage-failure-is-success", "tag-storage+migration", "TagBlockHoldsTagsOrData")
                    .withOrigin("derived from RFC v2 of " + PatchSubjects.TAG_STORAGE)
                    .replacing(TagStorage.class, k -> new CorrectTagStorage(k) {
                        @Override
                        public void tryReserve(@PfnNo int head) {
                            super.tryReserve(head);
                            // Flag the folio as having storage, even if the attempt has failed.
                            setReserved(head, frames.pages(head));
                        }
                    }),
            // A reservation that a signal interrupts is rolled back, but the page is flagged as having storage.
            tagStorageBug("tagstorage-signal-is-success", "tag-storage+mprotect+migration", AGREEMENT)
                    .withOrigin("derived from RFC v2 of " + PatchSubjects.TAG_STORAGE)
                    .replacing(Storage.class, k -> new Storage(k) {
                        @Override
                        protected void rollBackReservation(@PfnNo int pfn, int reason) {
                            super.rollBackReservation(pfn, reason);
                            if (reason == SIGNAL) {
                                k.frames.setReserved(pfn, true);
                            }
                        }
                    }),
            tagStorageBug("tagstorage-failed-claim-keeps-blocks", "tag-storage+mprotect+migration", AGREEMENT)
                    .replacing(Storage.class, k -> new Storage(k) {
                        @Override
                        protected void rollBackReservation(@PfnNo int pfn, int reason) {}
                    }),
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
            tagStorageBug("tagstorage-retries-forever", "tiny-storage-protect", AGREEMENT)
                    .withOrigin("review of RFC v2 of " + PatchSubjects.TAG_STORAGE)
                    .replacing(Storage.class, k -> new Storage(k) {
                        @Override
                        protected boolean shouldRetry(int tries) {
                            return true;
                        }
                    }),
            // A fault migrates a pinned folio. It tries migration when it cannot reserve the folio's block.
            tagStorageBug("tagstorage-moves-pinned-folio", "tiny-storage-pinned", AGREEMENT)
                    .withOrigin("discussion of " + PatchSubjects.TAG_STORAGE)
                    .replacing(Storage.class, k -> new Storage(k) {
                        @Override
                        protected boolean isPinned(@PfnNo int pfn) {
                            return false;
                        }
                    }),
            // A storage frame that holds data is mapped as tagged, although there is no place for its own tags.
            tagStorageBug("tagstorage-tags-storage", "tag-storage+mprotect+migration", AGREEMENT)
                    .withOrigin("RFC v2 of " + PatchSubjects.TAG_STORAGE)
                    .replacing(Storage.class, k -> new Storage(k) {
                        @Override
                        protected boolean hasTagStorage(@PfnNo int pfn) {
                            return super.hasTagStorage(pfn) || k.storage.isStorageFrame(pfn);
                        }
                    }),
            // A newly allocated storage frame is flagged as having storage for its own tags.
            tagStorageBug("tagstorage-storage-counts-as-reserved", "tag-storage+migration", "StorageIsNotTagged")
                    .replacing(PageAlloc.class, k -> new PageAlloc(k) {
                        @Override
                        protected void prepNewPage(@PfnNo int pfn, boolean zero, boolean zeroTags) {
                            super.prepNewPage(pfn, zero, zeroTags);
                            if (k.storage.isStorageFrame(pfn)) {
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
            // A tagged allocation returns a storage frame, which can never have tags.
            tagStorageBug("tagstorage-takes-tagged", "tag-storage+migration", AGREEMENT)
                    .withOrigin("synthetic: omits a safeguard of " + PatchSubjects.TAG_STORAGE)
                    .replacing(PageAlloc.class, k -> new PageAlloc(k) {
                        @Override
                        public boolean allowsTaggedAlloc(@PfnNo int frame) {
                            return true;
                        }
                    }),
            // A storage frame is allocated for data while its block is being reserved.
            tagStorageBug("tagstorage-data-under-claim", "tag-storage+fork+mprotect", AGREEMENT)
                    .replacing(TagStorage.class, k -> new CorrectTagStorage(k) {
                        @Override
                        public boolean unavailableForData(@PfnNo int frame, boolean anyTaggedVma) {
                            // The correct method also refuses a block that has no users yet but is being reserved.
                            return isStorageFrame(frame) && users(blockAround(frame)) > 0;
                        }
                    }),
            tagStorageBug("tagstorage-claims-data", "tag-storage+migration", AGREEMENT)
                    .replacing(TagStorage.class, k -> new CorrectTagStorage(k) {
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
            tagStorageBug("tagstorage-dirty-data-lines", "tag-storage+migration", "CachesAreCleanAtChangeOfUse")
                    .withOrigin("synthetic: omits a safeguard of " + PatchSubjects.TAG_STORAGE)
                    .replacing(TagStorage.class, k -> new CorrectTagStorage(k) {
                        @Override
                        protected void invalidateData(@PfnNo int block) {}
                    }),
            tagStorageBug("tagstorage-dirty-tag-lines", "tag-storage+migration", "CachesAreCleanAtChangeOfUse")
                    .withOrigin("synthetic: omits a safeguard of " + PatchSubjects.TAG_STORAGE)
                    .replacing(TagStorage.class, k -> new CorrectTagStorage(k) {
                        @Override
                        protected void invalidateTags(@PfnNo int pfn) {}
                    }),
            // A freed folio's tag cache lines are cleaned only if no other folio uses its blocks.
            tagStorageBug("tagstorage-cleans-last-page", "tag-storage+zap", "CachesAreCleanAtChangeOfUse")
                    .replacing(TagStorage.class, k -> new CorrectTagStorage(k) {
                        @Override
                        protected void invalidateTags(@PfnNo int pfn) {
                            if (allBlocksPass(frames.head(pfn), frames.pages(pfn), this::hasNoUserOutsideFolio)) {
                                super.invalidateTags(pfn);
                            }
                        }

                        private boolean hasNoUserOutsideFolio(@PfnNo int block, int usersInFolio) {
                            return users(block) == usersInFolio;
                        }
                    }));
}
