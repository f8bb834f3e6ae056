package dev.pagetwin.impl.path.access;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.OtherCpu;
import dev.pagetwin.impl.mm.PageTables;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.large.PteBatches;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.RacingAccess;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Page aging. Hardware sets a PTE's access flag on an access, and reclaim and {@code MADV_COLD} clear it. */
public class Age extends KernelPath {
    private final PteBatches batches;

    public Age(Core k) {
        super(k);
        batches = new PteBatches(k);
    }

    /** A CPU reads the page, and hardware sets the access flag of its PTE. */
    public long touch(int mm, @VpnNo int va) {
        Rejection rejection = k.guards.canAccess(mm, va, /* write= */ false);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        k.mms.markYoung(mm, va);
        return ResultCode.OK;
    }

    /**
     * {@code folio_referenced_one}: reclaim ages the folio that is mapped at {@code va}. Every PTE that maps this folio
     * in the address space becomes old.
     */
    public long reference(int mm, @VpnNo int va) {
        // Aging has the same precondition as unmapping: a present PTE whose page table lock is free.
        Rejection rejection = k.guards.canUnmapPte(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @PfnNo int head = k.frames.head(PteCodec.pfn(k.mms.pte(mm, va)));
        // Usually all PTEs of the folio lie where its pages would if it were mapped whole.
        int first = va - (PteCodec.pfn(k.mms.pte(mm, va)) - head);
        int end = first + k.frames.pages(head);
        if (!hasAllMappings(mm, first, end, head)) {
            first = 0;
            end = k.geometry.vas();
        }
        rejection = canAgeEveryPte(mm, first, end, head);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        int next = first;
        while (next < end) {
            @VpnNo int address = Ids.vpn(next);
            if (mapsFolio(mm, address, head)) {
                int count = batches.batchLength(mm, address, k.mms.lastVa(), /* compareWriteBit= */ false);
                k.mms.tables().clearFlushYoungAll(mm, address, count);
                next += count;
            } else {
                next++;
            }
        }
        return ResultCode.OK;
    }

    /** Requires that every PTE that maps the folio can be aged now, and that none lies in an mlocked VMA. */
    private @Nullable Rejection canAgeEveryPte(int mm, int first, int end, @PfnNo int head) {
        for (int i = first; i < end; i++) {
            @VpnNo int va = Ids.vpn(i);
            if (mapsFolio(mm, va, head)) {
                Rejection rejection = k.guards.canUnmapPte(mm, va);
                if (rejection == null) {
                    rejection = k.guards.requireNoMlock(mm, va, /* len= */ 1);
                }
                if (rejection != null) {
                    return rejection;
                }
            }
        }
        return null;
    }

    private boolean hasAllMappings(int mm, int first, int end, @PfnNo int head) {
        if (first < 0 || end > k.geometry.vas()) {
            return false;
        }
        int mappings = 0;
        for (int i = first; i < end; i++) {
            mappings += mapsFolio(mm, Ids.vpn(i), head) ? 1 : 0;
        }
        return mappings == k.frames.folioMapcount(head);
    }

    private boolean mapsFolio(int mm, @VpnNo int va, @PfnNo int head) {
        long pte = k.mms.pte(mm, va);
        return PteCodec.isPresent(pte) && k.frames.head(PteCodec.pfn(pte)) == head;
    }

    /**
     * {@code MADV_COLD}: ages the whole large folio that is mapped from {@code va}, unless another process maps it too.
     *
     * @param races whether another CPU stores to {@code va} at the same time. The specification defines the result: it
     *     must be as if the store had come first
     */
    public long cold(int mm, @VpnNo int va, boolean races) {
        Rejection rejection = coldGuard(mm, va, races);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        int pages = batches.wholeFolioPages(mm, va, /* compareWriteBit= */ false);
        @PfnNo int pfn = PteCodec.pfn(k.mms.pte(mm, va));
        boolean isSoleMapper = k.frames.folioMapcount(pfn) == pages;
        if (races && isSoleMapper && canSimulateRace() && anyYoung(mm, va, pages)) {
            return clearYoungDuringStore(mm, va, pages);
        }
        // In all other cases, the store simply comes first.
        if (races) {
            k.mms.markDirty(mm, va);
        }
        return isSoleMapper && anyYoung(mm, va, pages) ? clearYoung(mm, va, pages) : ResultCode.OK;
    }

    /** A store in the middle of the aging needs contpte, and a CPU that marks PTEs dirty in hardware. */
    private boolean canSimulateRace() {
        PageTables tables = k.mms.tables();
        boolean hardwareDirtiesBlocks = tables.folds() && tables.cpu().managesDirty();
        // The model supports only one other CPU, which the caller may be simulating already.
        return hardwareDirtiesBlocks && !tables.isRacing();
    }

    private long clearYoungDuringStore(int mm, @VpnNo int va, int pages) {
        OtherCpu writer =
                OtherCpu.of(k.mms.tables(), RacingAccess.STORE, mm, va, /* beforeWrite= */ true, /* number= */ 1);
        long result = writer.raceWith(() -> clearYoung(mm, va, pages));
        if (writer.overlapped()) {
            return result;
        }
        // The aging never wrote the PTE: it may skip one that is old already. So the store has run after the aging, and
        // has made the PTE young. Age again, to get the same result as if the store had come first.
        return clearYoung(mm, va, pages);
    }

    private long clearYoung(int mm, @VpnNo int va, int count) {
        k.mms.tables().clearYoungDirtyAll(mm, va, count, PageTables.YOUNG);
        return ResultCode.OK;
    }

    /** Requires that PTEs map a whole large folio from {@code va}, in a private VMA that is not mlocked. */
    private @Nullable Rejection coldGuard(int mm, @VpnNo int va, boolean races) {
        Rejection rejection = k.guards.canBeginPrivateFault(mm, va);
        if (rejection == null) {
            rejection = k.guards.requireNoMlock(mm, va, /* len= */ 1);
        }
        if (rejection != null) {
            return rejection;
        }
        if (k.mms.isPmdMapped(mm, va)) {
            return Rejection.PMD_MAPPED;
        }
        if (batches.wholeFolioPages(mm, va, /* compareWriteBit= */ false) == 0) {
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
