package dev.pagetwin.impl.path.access;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.OtherCpu;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.large.Batch;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Page aging: the steps that set and clear the access flag of a PTE. A PTE with the flag is <em>young</em>, and one
 * without it is <em>old</em>. Hardware sets the flag on an access, and reclaim and {@code MADV_COLD} clear it.
 *
 * <p>{@code k} is the kernel's state ({@link Core}). A method that returns a {@code Rejection} returns null if its
 * preconditions hold. Small protected methods exist so that a seeded bug can override them.
 */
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

    /**
     * {@code folio_referenced_one}: makes old every PTE of this address space that maps the same folio as {@code va}.
     */
    public long reference(int mm, @VpnNo int va) {
        Rejection rejection = k.guards.canUnmapPte(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @PfnNo int head = k.frames.head(PteCodec.pfn(k.mms.pte(mm, va)));
        // First check that every PTE of the folio may be aged. The first rejection is kept.
        for (int i = 0; i < k.geometry.vas(); i++) {
            @VpnNo int other = Ids.vpn(i);
            if (rejection == null && mapsFolio(mm, other, head)) {
                rejection = k.guards.canUnmapPte(mm, other);
                if (rejection == null) {
                    rejection = k.guards.notMlocked(mm, other, /* len= */ 1);
                }
            }
        }
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        for (int i = 0; i < k.geometry.vas(); i++) {
            @VpnNo int page = Ids.vpn(i);
            if (mapsFolio(mm, page, head)) {
                // Age a run of consecutive PTEs of the folio at once, and then skip past it.
                int count = batch.batchLength(mm, page, k.mms.lastVa(), /* compareWriteBit= */ false);
                k.mms.tables().clearFlushYoungAll(mm, page, count);
                i += count - 1;
            }
        }
        return ResultCode.OK;
    }

    /** Whether the PTE maps a page of the folio that begins at {@code head}. */
    private boolean mapsFolio(int mm, @VpnNo int va, @PfnNo int head) {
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
        int pages = batch.wholeFolioPages(mm, va, /* compareWriteBit= */ false);
        @PfnNo int pfn = PteCodec.pfn(k.mms.pte(mm, va));
        boolean isSoleMapper = k.frames.folioMapcount(pfn) == pages;
        PageTables tables = k.mms.tables();
        // The racing write can come in the middle of the aging only with contpte (folds) and with hardware dirty bit
        // updates, and only if no other CPU races with this step already. Otherwise the write comes first.
        boolean overlaps = races
                && isSoleMapper
                && tables.folds()
                && tables.cpu().managesDirty()
                && !tables.isRacing()
                && anyYoung(mm, va, pages);
        if (overlaps) {
            // The other CPU stores just before the aging's first write to the PTE.
            OtherCpu writer = new OtherCpu(tables, RacingAccess.STORE, mm, va, /* beforeWrite= */ true, 1);
            long result = writer.raceWith(() -> clearYoung(mm, va, pages));
            // The aging need not write a PTE that is old already. The racing store then runs after the aging, but the
            // specification has it come first. So the PTEs are aged once more.
            return writer.overlapped() ? result : clearYoung(mm, va, pages);
        }
        if (races) {
            k.mms.markDirty(mm, va);
        }
        return isSoleMapper && anyYoung(mm, va, pages) ? clearYoung(mm, va, pages) : ResultCode.OK;
    }

    private long clearYoung(int mm, @VpnNo int va, int count) {
        k.mms.tables().clearYoungDirtyAll(mm, va, count, PageTables.YOUNG);
        return ResultCode.OK;
    }

    private @Nullable Rejection coldGuard(int mm, @VpnNo int va, boolean races) {
        Rejection rejection = k.guards.canBeginPrivateFault(mm, va);
        if (rejection == null) {
            rejection = k.guards.notMlocked(mm, va, /* len= */ 1);
        }
        if (rejection != null) {
            return rejection;
        }
        if (k.mms.isPmdMapped(mm, va)) {
            return Rejection.PMD_MAPPED;
        }
        if (batch.wholeFolioPages(mm, va, /* compareWriteBit= */ false) == 0) {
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
