package dev.pagetwin.checker.model.design;

import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.impl.arch.tagstorage.TagStorage;
import dev.pagetwin.impl.arch.tagstorage.TagStorageV2;
import dev.pagetwin.impl.arch.tagstorage.TagStorageV3;
import dev.pagetwin.impl.path.access.Ptrace;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.Paths;
import dev.pagetwin.impl.path.tagstorage.Storage;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The arm64 MTE tag storage reuse patch series. Behaves like the reference unless the bounds define tag storage
 * regions.
 */
public final class TagStorageDesign {
    /**
     * Version 2 of the series. A page fault on a pinned block retries forever; a reservation interrupted by a signal
     * reports success; tag storage pages are mapped like any other; and ptrace does not reserve tag storage.
     */
    public static final Design V2 = new Reference(
            "tagstorage-v2",
            Reference::hooks,
            Paths.REFERENCE
                    .with(TagStorage.class, k -> new TagStorageV2(k.geometry, k.tuning.claim(), k.frames))
                    .with(Storage.class, StorageV2::new)
                    .with(Ptrace.class, k -> new Ptrace(k) {
                        @Override
                        protected @Nullable Rejection hasTagStorage(long pte) {
                            return null;
                        }
                    }));

    /** Version 3 of the series. */
    public static final Design V3 = new Reference(
            "tagstorage-v3",
            Reference::hooks,
            Paths.REFERENCE.with(TagStorage.class, k -> new TagStorageV3(k.geometry, k.tuning.claim(), k.frames)));

    private TagStorageDesign() {}

    /** The page fault path of version 2, with three of its bugs. */
    private static final class StorageV2 extends Storage {
        StorageV2(Core k) {
            super(k);
        }

        /** A page fault on a pinned block retries forever. */
        @Override
        protected boolean shouldRetry(int tries) {
            return true;
        }

        /** A page of tag storage is mapped as if it had tag storage itself. */
        @Override
        protected boolean hasTagStorage(@PfnNo int pfn) {
            return super.hasTagStorage(pfn) || k.storage.isStorage(pfn);
        }

        /** A reservation that a signal interrupts is recorded as done. */
        @Override
        protected void abort(@PfnNo int pfn, int why) {
            super.abort(pfn, why);
            if (why == SIGNAL) {
                k.frames.setReserved(pfn, true);
            }
        }
    }
}
