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

/** Two versions of the arm64 series "tag storage reuse", which lends the RAM for MTE tags to programs. */
public final class TagStorageDesign {
    public static final Design V2 = new Reference(
            "tagstorage-v2",
            Reference::hooksFor,
            Paths.REFERENCE
                    .with(TagStorage.class, k -> new TagStorageV2(k.geometry, k.tuning.claim(), k.frames))
                    .with(Storage.class, StorageV2::new)
                    .with(Ptrace.class, k -> new Ptrace(k) {
                        @Override
                        protected @Nullable Rejection requireTagStorage(long pte) {
                            // The bug: ptrace accesses tags without reserving their storage. Null means "go ahead".
                            return null;
                        }
                    }));

    public static final Design V3 = new Reference(
            "tagstorage-v3",
            Reference::hooksFor,
            Paths.REFERENCE.with(TagStorage.class, k -> new TagStorageV3(k.geometry, k.tuning.claim(), k.frames)));

    private TagStorageDesign() {}

    /** Version 2's page fault path. Each override is one of its bugs. */
    private static final class StorageV2 extends Storage {
        StorageV2(Core k) {
            super(k);
        }

        /** If the block to reserve holds a pinned page, the page fault retries forever. */
        @Override
        protected boolean shouldRetry(int tries) {
            return true;
        }

        /** A page of the lent RAM cannot have tags itself, but is mapped as if it could. */
        @Override
        protected boolean hasTagStorage(@PfnNo int pfn) {
            return super.hasTagStorage(pfn) || k.storage.isStorageFrame(pfn);
        }

        /** A reservation that a signal interrupts is recorded as done. */
        @Override
        protected void rollBackReservation(@PfnNo int pfn, int why) {
            super.rollBackReservation(pfn, why);
            if (why == SIGNAL) {
                k.frames.setReserved(pfn, true);
            }
        }
    }
}
