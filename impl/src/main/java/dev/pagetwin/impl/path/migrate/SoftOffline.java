package dev.pagetwin.impl.path.migrate;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * {@code soft_offline_in_use_page}: retires a page frame that may be faulty. {@link Migrate} first moves the frame's
 * content to another frame. This class then ends that migration, and makes sure that the old frame is never used again.
 */
public class SoftOffline extends KernelPath {
    public SoftOffline(Core k) {
        super(k);
    }

    public long softOffline(@PfnNo int pfn) {
        Rejection rejection = guard(pfn);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @PfnNo int destination = k.frames.migrationTo(pfn);
        k.frames.setMigrationTo(pfn, Ids.NO_PFN, /* moved= */ false);
        // Dropping the reference that migration held frees the old frame.
        k.release.unlockAndPut(pfn);
        k.release.unlockAndPut(destination);
        retireFreeFrame(pfn);
        return ResultCode.OK;
    }

    private @Nullable Rejection guard(@PfnNo int pfn) {
        if (k.frames.isFree(pfn)) {
            return Rejection.PAGE_FREE;
        }
        if (k.frames.lock(pfn) != FolioLock.MIGRATION) {
            return Rejection.NOT_ISOLATED;
        }
        if (!k.frames.moved(pfn)) {
            return Rejection.NOT_MOVED;
        }
        @PfnNo int head = k.frames.head(pfn);
        for (int i = 0; i < k.frames.pages(pfn); i++) {
            if (hasMigrationEntries(Ids.pfn(head + i))) {
                return Rejection.STILL_MIGRATING;
            }
        }
        return null;
    }

    protected boolean hasMigrationEntries(@PfnNo int pfn) {
        return k.mms.anyMigration(pfn);
    }

    /** {@code take_page_off_buddy}: retires a free frame, by allocating it and leaving it locked for ever. */
    protected void retireFreeFrame(@PfnNo int pfn) {
        k.frames.allocate(pfn);
        k.frames.setLock(pfn, FolioLock.OFFLINE);
    }
}
