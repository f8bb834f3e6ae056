package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.Row.storage;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.checker.model.design.Reference;
import dev.pagetwin.impl.TagRegion;
import dev.pagetwin.impl.arch.tagstorage.BlockRange;
import dev.pagetwin.impl.arch.tagstorage.RfcBlockRange;
import dev.pagetwin.impl.arch.tagstorage.TagStorage;
import dev.pagetwin.impl.path.shared.PageAlloc;
import dev.pagetwin.spec.id.PfnNo;
import java.util.List;
import java.util.function.Function;

/** Bugs in the selection and reference counting of tag storage blocks. */
final class BlockBugs {
    private BlockBugs() {}

    static final List<SeededBug> ALL = List.of(
            storage("tagstorage-v2-blocks", "tiny-storage-large", "TagBlockCountMatchesUsers")
                    .from("review of \"[PATCH RFC v2 16/27] arm64: mte: Manage tag storage on page allocation\"")
                    .in(range(RfcBlockRange.V2::new)),
            storage("tagstorage-v2-past-the-end", "tiny-storage-end", AGREEMENT)
                    .from("derived from RFC v2 of " + Subjects.TAG_STORAGE)
                    .in(range(RfcBlockRange.V2::new).with(PageAlloc.class, k -> new PageAlloc(k) {
                        @Override
                        public boolean unavailableForData(@PfnNo int frame) {
                            return super.unavailableForData(frame) || k.storage.users(frame) > 0;
                        }
                    })),
            storage("tagstorage-v3-blocks", "tiny-storage-order", "TagBlockCountMatchesUsers")
                    .from("derived from RFC v3 of " + Subjects.TAG_STORAGE)
                    .in(range(RfcBlockRange.V3::new)),
            storage("tagstorage-v3-corrupts-data", "tiny-storage-beside", "ProgramReadsItsData")
                    .from("derived from RFC v3 of " + Subjects.TAG_STORAGE)
                    .in(range(RfcBlockRange.V3::new)),
            storage("tagstorage-v3-fixed-blocks", "tiny-storage-odd", "TagBlockCountMatchesUsers")
                    .from("synthetic: a partial fix for RFC v3 of " + Subjects.TAG_STORAGE)
                    .in(range(RfcBlockRange.Reply::new)),
            storage("tagstorage-region-start", "tiny-storage-start", "TagBlockCountMatchesUsers")
                    .from("derived from " + Subjects.TAG_STORAGE)
                    .in(range(RfcBlockRange.V2::new)),
            storage("tagstorage-counts-reservations", "tiny-storage-large", "TagBlockCountMatchesUsers")
                    .from("a prototype that preceded " + Subjects.TAG_STORAGE)
                    .in(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected void take(@PfnNo int block, int more) {
                            super.take(block, 1);
                        }

                        @Override
                        protected void release(@PfnNo int block, int less) {
                            super.release(block, Math.min(users(block), 1));
                        }
                    }),
            storage("tagstorage-last-page-keeps-block", "tag-storage+migration", "TagBlockCountMatchesUsers")
                    .in(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected void release(@PfnNo int block, int less) {
                            super.release(block, Math.min(less, users(block) - 1));
                        }
                    }),
            storage("tagstorage-second-page-not-counted", "tiny-storage-protect", "TagBlockCountMatchesUsers")
                    .in(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected void take(@PfnNo int block, int more) {
                            if (users(block) == 0) {
                                super.take(block, more);
                            }
                        }
                    }),
            storage("tagstorage-marks-head-only", "tiny-storage-large", "TagStorageCoversFolio")
                    .from("derived from " + Subjects.TAG_STORAGE)
                    .in(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected void setReserved(@PfnNo int head, int pages) {
                            super.setReserved(head, 1);
                        }
                    }),
            storage("tagstorage-split-frees-first", "tiny-storage-split", "TagBlockCountMatchesUsers")
                    .in(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected void release(@PfnNo int block, int less) {
                            super.release(block, users(block));
                        }
                    }));

    /** Overrides the computation of the tag storage blocks that a page range needs. */
    private static Reference range(Function<TagRegion, BlockRange> range) {
        return Reference.MTE.with(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames, range));
    }
}
