package dev.pagetwin.impl.path.access;

import dev.pagetwin.impl.path.large.Batch;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.OtherCpu;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Page aging: setting and clearing the PTE access flag. */
public class Age extends KernelPath {
    private final Batch batch;

    public Age(Core k) {
        super(k);
        batch = new Batch(k);
    }

    /** A read with hardware access flag updates. */
    public long touch(int mm, @VpnNo int va) {
        Rejection rejection = k.guards.canAccess(mm, va, /* write= */ false);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        k.mms.markYoung(mm, va);
        return ResultCode.OK;
    }

    /** {@code folio_referenced_one}. */
    public long reference(int mm, @VpnNo int va) {
        Rejection rejection = k.guards.canUnmapPte(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @PfnNo int head = k.frames.head(PteCodec.pfn(k.mms.pte(mm, va)));
        for (int i = 0; i < k.geometry.vas(); i++) {
            @VpnNo int other = Ids.vpn(i);
            if (rejection == null && maps(mm, other, head)) {
                rejection = k.guards.canUnmapPte(mm, other);
                if (rejection == null) {
                    rejection = k.guards.notMlocked(mm, other, 1);
                }
            }
        }
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        for (int i = 0; i < k.geometry.vas(); i++) {
            @VpnNo int page = Ids.vpn(i);
            if (maps(mm, page, head)) {
                int count = batch.batchLength(mm, page, k.mms.lastVa(), /* write= */ false);
                k.mms.tables().clearFlushYoungAll(mm, page, count);
                i += count - 1;
            }
        }
        return ResultCode.OK;
    }

    private boolean maps(int mm, @VpnNo int va, @PfnNo int head) {
        long pte = k.mms.pte(mm, va);
        return PteCodec.isPresent(pte) && k.frames.head(PteCodec.pfn(pte)) == head;
    }

    /**
     * {@code MADV_COLD} of a whole large folio.
     *
     * @param races whether a userspace write races with clearing the young bit
     */
    public long cold(int mm, @VpnNo int va, boolean races) {
        Rejection rejection = coldGuard(mm, va, races);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        int n = batch.wholeFolioPages(mm, va, /* write= */ false);
        @PfnNo int pfn = PteCodec.pfn(k.mms.pte(mm, va));
        boolean sole = k.frames.folioMapcount(pfn) == n;
        PageTables tables = k.mms.tables();
        // The write may mark the PTE that is being aged, unless the step has another race or hardware marks nothing.
        boolean overlaps = races
                && sole
                && tables.folds()
                && tables.cpu().managesDirty()
                && !tables.isRacing()
                && anyYoung(mm, va, n);
        if (overlaps) {
            OtherCpu writer = new OtherCpu(tables, RacingAccess.STORE, mm, va, /* beforeWrite= */ true, 1);
            long result = writer.raceWith(() -> clearYoung(mm, va, n));
            // An accessor may pass over a PTE that is old already. The write has then come last, but belongs before the
            // aging.
            return writer.overlapped() ? result : clearYoung(mm, va, n);
        }
        if (races) {
            k.mms.markDirty(mm, va);
        }
        return sole && anyYoung(mm, va, n) ? clearYoung(mm, va, n) : ResultCode.OK;
    }

    private long clearYoung(int mm, @VpnNo int va, int count) {
        k.mms.tables().clearYoungDirtyAll(mm, va, count, PageTables.YOUNG);
        return ResultCode.OK;
    }

    private @Nullable Rejection coldGuard(int mm, @VpnNo int va, boolean races) {
        Rejection rejection = k.guards.canBeginPrivateFault(mm, va);
        if (rejection == null) {
            rejection = k.guards.notMlocked(mm, va, 1);
        }
        if (rejection != null) {
            return rejection;
        }
        if (k.mms.leaf(mm, va)) {
            return Rejection.PMD_MAPPED;
        }
        if (batch.wholeFolioPages(mm, va, /* write= */ false) == 0) {
            return Rejection.NOT_LARGE;
        }
        return races ? k.guards.canAccess(mm, va, /* write= */ true) : null;
    }

    private boolean anyYoung(int mm, @VpnNo int va, int count) {
        for (int i = 0; i < count; i++) {
            if (PteCodec.isYoung(k.mms.pte(mm, Ids.vpn(va + i)))) {
                return true;
            }
        }
        return false;
    }
}
