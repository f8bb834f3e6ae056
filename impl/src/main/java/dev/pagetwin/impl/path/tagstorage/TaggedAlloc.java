package dev.pagetwin.impl.path.tagstorage;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Begins a write fault in a {@code VM_MTE} VMA whose new folio must wait for tag storage. {@link Storage} then either
 * completes the reservation and maps the folio, or fails and frees it.
 */
public class TaggedAlloc extends KernelPath {
    public TaggedAlloc(Core k) {
        super(k);
    }

    public long small(int mm, @VpnNo int va, @PfnNo int pfn) {
        return large(mm, va, /* order= */ 0, pfn);
    }

    /** Allocates a folio, and starts to reserve its blocks. Its tags are zeroed when it is mapped. */
    public long large(int mm, @VpnNo int va, int order, @PfnNo int pfn) {
        Rejection rejection = guard(mm, va, order, pfn);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        alloc(pfn, order);
        k.storage.beginReservation(pfn);
        @PfnNo int firstBlock = k.storage.nextBlock(pfn, /* after= */ Ids.NO_PFN);
        k.calls.recordReservation(mm, va, pfn, firstBlock, /* allocating= */ true);
        return ResultCode.OK;
    }

    /**
     * Allocates the folio and zeroes its data. The folio has no tag storage yet, so it is allocated as untagged, and
     * its tags are left alone.
     */
    protected void alloc(@PfnNo int pfn, int order) {
        k.pages.alloc(pfn, order, /* zero= */ true, /* tagged= */ false);
    }

    private @Nullable Rejection guard(int mm, @VpnNo int va, int order, @PfnNo int pfn) {
        // NO_PFN skips the test of the frames, which follows below.
        Rejection rejection = k.guards.canBeginLargeFault(mm, va, order, Ids.NO_PFN);
        if (rejection != null) {
            return rejection;
        }
        if (!VmaFlags.mte(k.mms.vma(mm, va))) {
            return Rejection.NOT_TAGGED;
        }
        rejection = k.guards.canAllocate(pfn, order, /* tagged= */ true);
        if (rejection != null) {
            return rejection;
        }
        // If the folio need not wait for its tag storage, an ordinary fault handles it.
        if (k.storage.hasStorage(pfn) || k.storage.canReserveNow(pfn, 1 << order)) {
            return Rejection.HAS_STORAGE;
        }
        // A mutex allows only one reservation at a time.
        return k.calls.anyReserving() ? Rejection.STORAGE_LOCKED : null;
    }
}
