package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.tagStorageBug;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.checker.model.design.Reference;
import dev.pagetwin.impl.TagRegion;
import dev.pagetwin.impl.arch.tagstorage.BlockRange;
import dev.pagetwin.impl.arch.tagstorage.RfcBlockRange;
import dev.pagetwin.impl.arch.tagstorage.TagStorage;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.PageAlloc;
import dev.pagetwin.spec.id.PfnNo;
import java.util.List;
import java.util.function.Function;

/** Bugs in the selection and reference counting of tag storage blocks. */
final class BlockBugs {
    private BlockBugs() {}

    static final List<SeededBug> ALL = List.of(
            // ---- The wrong blocks are reserved. These bugs use the formulas of the posted RFC patches.
            // Two tag storage blocks are reserved where one is enough.
            tagStorageBug("tagstorage-v2-blocks", "tiny-storage-large", "TagBlockCountMatchesUsers")
                    .withOrigin("review of \"[PATCH RFC v2 16/27] arm64: mte: Manage tag storage on page allocation\"")
                    .inDesign(withBlockRange(RfcBlockRange.V2::new)),
            // The last folio of a region reserves memory beyond the tag storage.
            tagStorageBug("tagstorage-v2-past-the-end", "tiny-storage-end", AGREEMENT)
                    .withOrigin("derived from RFC v2 of " + PatchSubjects.TAG_STORAGE)
                    .inDesign(withBlockRange(RfcBlockRange.V2::new)
                            .with(PageAlloc.class, BlockBugs::allocatorThatSkipsAllReservedFrames)),
            // One tag storage block is reserved where two are needed.
            tagStorageBug("tagstorage-v3-blocks", "tiny-storage-order", "TagBlockCountMatchesUsers")
                    .withOrigin("derived from RFC v3 of " + PatchSubjects.TAG_STORAGE)
                    .inDesign(withBlockRange(RfcBlockRange.V3::new)),
            // The tags of one page overwrite the data of another.
            tagStorageBug("tagstorage-v3-corrupts-data", "tiny-storage-beside", "ProgramReadsItsData")
                    .withOrigin("derived from RFC v3 of " + PatchSubjects.TAG_STORAGE)
                    .inDesign(withBlockRange(RfcBlockRange.V3::new)),
            // A folio spans two three-page tag storage blocks, but only one is reserved.
            tagStorageBug("tagstorage-v3-fixed-blocks", "tiny-storage-odd", "TagBlockCountMatchesUsers")
                    .withOrigin("synthetic: a partial fix for RFC v3 of " + PatchSubjects.TAG_STORAGE)
                    // The patches' author proposed this fix in a reply to a review.
                    .inDesign(withBlockRange(RfcBlockRange.Reply::new)),
            // A misaligned region makes a folio span two tag storage blocks.
            tagStorageBug("tagstorage-region-start", "tiny-storage-start", "TagBlockCountMatchesUsers")
                    .withOrigin("derived from " + PatchSubjects.TAG_STORAGE)
                    .inDesign(withBlockRange(RfcBlockRange.V2::new)),

            // ---- The right blocks are reserved, but their users are recorded wrongly.
            // A tag storage block counts reservations instead of pages.
            tagStorageBug("tagstorage-counts-reservations", "tiny-storage-large", "TagBlockCountMatchesUsers")
                    .withOrigin("a prototype that preceded " + PatchSubjects.TAG_STORAGE)
                    .replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected void addUsers(@PfnNo int block, int addedUsers) {
                            super.addUsers(block, /* addedUsers= */ 1);
                        }

                        @Override
                        protected void removeUsers(@PfnNo int block, int removedUsers) {
                            super.removeUsers(block, Math.min(users(block), 1));
                        }
                    }),
            tagStorageBug("tagstorage-last-page-keeps-block", "tag-storage+migration", "TagBlockCountMatchesUsers")
                    .replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected void removeUsers(@PfnNo int block, int removedUsers) {
                            super.removeUsers(block, Math.min(removedUsers, users(block) - 1));
                        }
                    }),
            tagStorageBug("tagstorage-second-page-not-counted", "tiny-storage-protect", "TagBlockCountMatchesUsers")
                    .replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected void addUsers(@PfnNo int block, int addedUsers) {
                            if (users(block) == 0) {
                                super.addUsers(block, addedUsers);
                            }
                        }
                    }),
            tagStorageBug("tagstorage-marks-head-only", "tiny-storage-large", "TagStorageCoversFolio")
                    .withOrigin("derived from " + PatchSubjects.TAG_STORAGE)
                    .replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected void setReserved(@PfnNo int head, int pages) {
                            super.setReserved(head, /* pages= */ 1);
                        }
                    }),
            // Freeing one page of a split folio releases the tag storage of both.
            tagStorageBug("tagstorage-split-frees-first", "tiny-storage-split", "TagBlockCountMatchesUsers")
                    .replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected void removeUsers(@PfnNo int block, int removedUsers) {
                            int allUsers = users(block);
                            super.removeUsers(block, allUsers);
                        }
                    }));

    private static Reference withBlockRange(Function<TagRegion, BlockRange> range) {
        return Reference.MTE.with(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames, range));
    }

    /** A page allocator that hands out no frame that is reserved as a block, even one beyond the tag storage. */
    private static PageAlloc allocatorThatSkipsAllReservedFrames(Core kernel) {
        return new PageAlloc(kernel) {
            @Override
            public boolean unavailableForData(@PfnNo int frame) {
                return super.unavailableForData(frame) || k.storage.users(frame) > 0;
            }
        };
    }
}
