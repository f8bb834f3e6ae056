package dev.pagetwin.impl.path.migrate;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import org.checkerframework.checker.nullness.qual.Nullable;

/** {@code soft_offline_in_use_page}: a migration after which the frame is not allocated again. */
public class SoftOffline extends KernelPath {
    public SoftOffline(Core k) {
        super(k);
    }

    /** Ends a migration whose folio has moved and is remapped, and takes the source frame out of use. */
    public long softOffline(@PfnNo int pfn) {
        Rejection rejection = guard(pfn);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @PfnNo int to = k.frames.migrationTo(pfn);
        k.frames.setMigrationTo(pfn, Ids.NO_PFN, /* moved= */ false);
        k.release.unlock(pfn);
        k.release.unlock(to);
        takeOffBuddy(pfn);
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

    /** Whether migration entries for the page remain. */
    protected boolean hasMigrationEntries(@PfnNo int pfn) {
        return k.mms.anyMigration(pfn);
    }

    /** {@code take_page_off_buddy}: permanently removes a free frame from the allocator. */
    protected void takeOffBuddy(@PfnNo int pfn) {
        k.frames.allocate(pfn);
        k.frames.setLock(pfn, FolioLock.OFFLINE);
    }
}
