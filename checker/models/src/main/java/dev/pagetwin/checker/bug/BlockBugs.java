package dev.pagetwin.checker.bug;

import static dev.pagetwin.checker.bug.Rows.replacing;
import static dev.pagetwin.checker.bug.Rows.storage;
import static dev.pagetwin.checker.catalogue.SeededBug.AGREEMENT;

import dev.pagetwin.checker.catalogue.SeededBug;
import dev.pagetwin.checker.design.Reference;
import dev.pagetwin.impl.TagRegion;
import dev.pagetwin.impl.arch.tagstorage.BlockRange;
import dev.pagetwin.impl.arch.tagstorage.RfcBlockRange;
import dev.pagetwin.impl.arch.tagstorage.TagStorage;
import dev.pagetwin.impl.path.PageAlloc;
import dev.pagetwin.spec.id.PfnNo;
import java.util.List;
import java.util.function.Function;

/** Bugs in the selection and reference counting of tag storage blocks. */
final class BlockBugs {
    private BlockBugs() {}

    static final List<SeededBug> ALL = List.of(
            storage(
                    "tagstorage-v2-blocks",
                    "tiny-storage-large",
                    "TagBlockCountMatchesUsers",
                    "review of \"[PATCH RFC v2 16/27] arm64: mte: Manage tag storage on page allocation\"",
                    range(RfcBlockRange.V2::new)),
            storage(
                    "tagstorage-v2-past-the-end",
                    "tiny-storage-end",
                    AGREEMENT,
                    "derived from RFC v2 of " + Subjects.TAG_STORAGE,
                    range(RfcBlockRange.V2::new).with(PageAlloc.class, k -> new PageAlloc(k) {
                        @Override
                        public boolean unavailableForData(@PfnNo int frame) {
                            return super.unavailableForData(frame) || k.storage.users(frame) > 0;
                        }
                    })),
            storage(
                    "tagstorage-v3-blocks",
                    "tiny-storage-order",
                    "TagBlockCountMatchesUsers",
                    "derived from RFC v3 of " + Subjects.TAG_STORAGE,
                    range(RfcBlockRange.V3::new)),
            storage(
                    "tagstorage-v3-corrupts-data",
                    "tiny-storage-beside",
                    "ProgramReadsItsData",
                    "derived from RFC v3 of " + Subjects.TAG_STORAGE,
                    range(RfcBlockRange.V3::new)),
            storage(
                    "tagstorage-v3-fixed-blocks",
                    "tiny-storage-odd",
                    "TagBlockCountMatchesUsers",
                    "synthetic: a partial fix for RFC v3 of " + Subjects.TAG_STORAGE,
                    range(RfcBlockRange.Reply::new)),
            storage(
                    "tagstorage-region-start",
                    "tiny-storage-start",
                    "TagBlockCountMatchesUsers",
                    "derived from " + Subjects.TAG_STORAGE,
                    range(RfcBlockRange.V2::new)),
            storage(
                    "tagstorage-counts-reservations",
                    "tiny-storage-large",
                    "TagBlockCountMatchesUsers",
                    "a prototype that preceded " + Subjects.TAG_STORAGE,
                    replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected void take(@PfnNo int block, int more) {
                            super.take(block, 1);
                        }

                        @Override
                        protected void release(@PfnNo int block, int less) {
                            super.release(block, Math.min(users(block), 1));
                        }
                    })),
            storage(
                    "tagstorage-last-page-keeps-block",
                    "tiny-storage",
                    "TagBlockCountMatchesUsers",
                    "synthetic",
                    replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected void release(@PfnNo int block, int less) {
                            super.release(block, Math.min(less, users(block) - 1));
                        }
                    })),
            storage(
                    "tagstorage-second-page-not-counted",
                    "tiny-storage-protect",
                    "TagBlockCountMatchesUsers",
                    "synthetic",
                    replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected void take(@PfnNo int block, int more) {
                            if (users(block) == 0) {
                                super.take(block, more);
                            }
                        }
                    })),
            storage(
                    "tagstorage-marks-head-only",
                    "tiny-storage-large",
                    "TagStorageCoversFolio",
                    "derived from " + Subjects.TAG_STORAGE,
                    replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected void setReserved(@PfnNo int head, int pages) {
                            super.setReserved(head, 1);
                        }
                    })),
            storage(
                    "tagstorage-split-frees-first",
                    "tiny-storage-split",
                    "TagBlockCountMatchesUsers",
                    "synthetic",
                    replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames) {
                        @Override
                        protected void release(@PfnNo int block, int less) {
                            super.release(block, users(block));
                        }
                    })));

    /** Overrides the computation of the tag storage blocks that a page range needs. */
    private static Reference range(Function<TagRegion, BlockRange> range) {
        return replacing(TagStorage.class, k -> new TagStorage(k.geometry, k.tuning.claim(), k.frames, range));
    }
}
