package dev.pagetwin.impl.path;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The shared zero page: a first read maps it, a first write replaces it. It has no refcount, mapcount or flags here.
 */
public class ZeroPage extends KernelPath {
    private final Migrate migrate;

    public ZeroPage(Core k) {
        super(k);
        migrate = new Migrate(k);
    }

    /** {@code do_anonymous_page}, for a read. */
    public long fault(int mm, @VpnNo int va) {
        Rejection no = faultGuard(mm, va);
        if (no != null) {
            return ResultCode.rejected(no);
        }
        k.mms.setPte(mm, va, PteCodec.zero(true, VmaFlags.mte(k.mms.vma(mm, va))));
        return ResultCode.OK;
    }

    private @Nullable Rejection faultGuard(int mm, @VpnNo int va) {
        Rejection no = k.guards.canBeginPrivateFault(mm, va);
        if (no != null) {
            return no;
        }
        if (!VmaFlags.prot(k.mms.vma(mm, va)).readable()) {
            return Rejection.NOT_PERMITTED;
        }
        return k.mms.pte(mm, va) == PteCodec.NONE ? null : Rejection.POPULATED;
    }

    /** {@code wp_page_copy}, for the zero page: there is nothing to copy. */
    public long cow(int mm, @VpnNo int va, @PfnNo int pfn) {
        Rejection no = cowGuard(mm, va, pfn);
        if (no != null) {
            return ResultCode.rejected(no);
        }
        if (pfn == Ids.NO_PFN) {
            return ResultCode.failed(Errno.ENOMEM);
        }
        boolean mte = VmaFlags.mte(k.mms.vma(mm, va));
        allocZeroed(pfn, mte);
        k.mapping.mapNew(mm, va, PteCodec.present(pfn, Prot.RW, mte, true));
        return ResultCode.OK;
    }

    private @Nullable Rejection cowGuard(int mm, @VpnNo int va, @PfnNo int pfn) {
        Rejection no = k.guards.canBeginFault(mm, va);
        if (no != null) {
            return no;
        }
        if (!VmaFlags.prot(k.mms.vma(mm, va)).writable()) {
            return Rejection.NOT_PERMITTED;
        }
        boolean mte = VmaFlags.mte(k.mms.vma(mm, va));
        return PteCodec.isZero(k.mms.pte(mm, va)) ? k.guards.allocates(pfn, mte) : Rejection.NOT_ZERO_PAGE;
    }

    /** {@code vma_alloc_zeroed_movable_folio}: for a tagged VMA the tags are zeroed with the data. */
    protected void allocZeroed(@PfnNo int pfn, boolean mte) {
        k.pages.alloc(pfn, true, mte);
    }

    // ---- remap

    /** {@code try_to_map_unused_to_zeropage}: maps the zero page in place of an untagged, zero-filled page. */
    public long remap(int mm, @VpnNo int va) {
        Rejection no = remapGuard(mm, va);
        if (no != null) {
            return ResultCode.rejected(no);
        }
        byte vma = k.mms.vma(mm, va);
        k.mms.setPte(mm, va, PteCodec.zero(VmaFlags.prot(vma).readable(), VmaFlags.mte(vma)));
        return ResultCode.OK;
    }

    private @Nullable Rejection remapGuard(int mm, @VpnNo int va) {
        Rejection no = migrate.canBeginRemap(mm, va);
        if (no != null) {
            return no;
        }
        @PfnNo int pfn = PteCodec.migrationPfn(k.mms.pte(mm, va));
        if (k.frames.large(pfn)) {
            return Rejection.LARGE;
        }
        if (k.frames.moved(pfn)) {
            return Rejection.MOVED;
        }
        if (k.cache.holds(pfn)) {
            return Rejection.FILE_BACKED;
        }
        no = k.guards.notLocked(mm, va, 1);
        return no == null && !isUnused(pfn) ? Rejection.DIFFERENT : no;
    }

    /** {@code pages_identical} with the zero page: a tagged page is equal to no other. */
    protected boolean isUnused(@PfnNo int pfn) {
        return k.frames.data(pfn) == 0 && !k.storage.tagged(pfn);
    }
}
