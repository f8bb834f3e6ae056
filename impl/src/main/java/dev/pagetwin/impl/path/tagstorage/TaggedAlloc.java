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
 * A write fault in a tagged VMA whose new folio has no tag storage yet, because data must first migrate out of its
 * blocks. This class allocates the folio and starts the reservation. The steps of {@link Storage} then complete it and
 * map the folio, or fail.
 */
public class TaggedAlloc extends KernelPath {
    public TaggedAlloc(Core k) {
        super(k);
    }

    /** Allocates one page, and starts to reserve its block. */
    public long small(int mm, @VpnNo int va, @PfnNo int pfn) {
        return large(mm, va, 0, pfn);
    }

    /** Allocates a folio, and starts to reserve its blocks. Its tags are zeroed when it is mapped. */
    public long large(int mm, @VpnNo int va, int order, @PfnNo int pfn) {
        Rejection rejection = guard(mm, va, order, pfn);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        alloc(pfn, order);
        k.storage.claim(pfn);
        k.calls.reserve(mm, va, pfn, k.storage.nextBlock(pfn, Ids.NO_PFN), /* allocating= */ true);
        return ResultCode.OK;
    }

    /** Allocates the folio and zeroes only its data, since it has no tag storage yet. */
    protected void alloc(@PfnNo int pfn, int order) {
        k.pages.alloc(pfn, order, /* zero= */ true, /* tagged= */ false);
    }

    private @Nullable Rejection guard(int mm, @VpnNo int va, int order, @PfnNo int pfn) {
        Rejection rejection = k.guards.largeFault(mm, va, order, Ids.NO_PFN);
        if (rejection != null) {
            return rejection;
        }
        rejection = VmaFlags.mte(k.mms.vma(mm, va))
                ? k.guards.canAllocate(pfn, order, /* tagged= */ true)
                : Rejection.NOT_TAGGED;
        if (rejection != null) {
            return rejection;
        }
        if (k.storage.hasStorage(pfn) || k.storage.canReserveNow(pfn, 1 << order)) {
            return Rejection.HAS_STORAGE;
        }
        return k.calls.anyReserving() ? Rejection.STORAGE_LOCKED : null;
    }
}
