package dev.pagetwin.impl.path.migrate;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The start of {@code migrate_folio_unmap}: allocates the destination before the source is unmapped. */
public class MigrateAlloc extends KernelPath {
    private final Migrate migrate;

    public MigrateAlloc(Core k, Migrate migrate) {
        super(k);
        this.migrate = migrate;
    }

    public long migrateAlloc(@PfnNo int page, @PfnNo int to) {
        @PfnNo int pfn = k.frames.head(page);
        Rejection rejection = guard(pfn, to);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        migrate.allocDestination(pfn, to);
        return ResultCode.OK;
    }

    private @Nullable Rejection guard(@PfnNo int pfn, @PfnNo int to) {
        Rejection rejection = k.guards.requireIsolatedBy(pfn, FolioLock.MIGRATION);
        if (rejection != null) {
            return rejection;
        }
        if (k.frames.migrationTo(pfn) != Ids.NO_PFN) {
            return Rejection.COPIED;
        }
        for (int i = 0; i < k.frames.pages(pfn); i++) {
            if (k.mms.anyMigration(Ids.pfn(pfn + i))) {
                return Rejection.STILL_MIGRATING;
            }
        }
        return k.guards.canAllocate(to, k.frames.order(pfn), migrate.needsTaggableDestination(pfn));
    }
}
