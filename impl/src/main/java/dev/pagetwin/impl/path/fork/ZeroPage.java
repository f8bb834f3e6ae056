package dev.pagetwin.impl.path.fork;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.migrate.Migrate;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The shared zero page: a first read maps it, a first write replaces it. It has no refcount, mapcount or flags here.
 *
 * <p>Two more steps concern it: {@link #remap} after a migration, and {@link #skip} in fork.
 *
 * <p>{@code k} is the kernel's state ({@link Core}). A method that returns a {@code Rejection} returns null if its
 * preconditions hold. Small protected methods exist so that a seeded bug can override them.
 */
public class ZeroPage extends KernelPath {
    private final Migrate migrate;
    private final Fork fork;

    public ZeroPage(Core k) {
        super(k);
        migrate = new Migrate(k);
        fork = new Fork(k);
    }

    /** {@code do_anonymous_page}, for a read. */
    public long fault(int mm, @VpnNo int va) {
        Rejection rejection = faultGuard(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        k.mms.setPte(mm, va, PteCodec.zero(/* readable= */ true, VmaFlags.mte(k.mms.vma(mm, va))));
        return ResultCode.OK;
    }

    private @Nullable Rejection faultGuard(int mm, @VpnNo int va) {
        Rejection rejection = k.guards.canBeginPrivateFault(mm, va);
        if (rejection != null) {
            return rejection;
        }
        if (!VmaFlags.prot(k.mms.vma(mm, va)).readable()) {
            return Rejection.NOT_PERMITTED;
        }
        return k.mms.pte(mm, va) == PteCodec.NONE ? null : Rejection.POPULATED;
    }

    /** {@code wp_page_copy}, for the zero page: there is nothing to copy. */
    public long cow(int mm, @VpnNo int va, @PfnNo int pfn) {
        Rejection rejection = cowGuard(mm, va, pfn);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (pfn == Ids.NO_PFN) {
            return ResultCode.failed(Errno.ENOMEM);
        }
        boolean mte = VmaFlags.mte(k.mms.vma(mm, va));
        allocZeroed(pfn, mte);
        k.mapping.mapNew(mm, va, PteCodec.present(pfn, Prot.RW, mte, /* dirty= */ true));
        return ResultCode.OK;
    }

    private @Nullable Rejection cowGuard(int mm, @VpnNo int va, @PfnNo int pfn) {
        Rejection rejection = k.guards.canBeginFault(mm, va);
        if (rejection != null) {
            return rejection;
        }
        if (!VmaFlags.prot(k.mms.vma(mm, va)).writable()) {
            return Rejection.NOT_PERMITTED;
        }
        boolean mte = VmaFlags.mte(k.mms.vma(mm, va));
        return PteCodec.isZero(k.mms.pte(mm, va)) ? k.guards.canAllocate(pfn, mte) : Rejection.NOT_ZERO_PAGE;
    }

    /** {@code vma_alloc_zeroed_movable_folio}: for a tagged VMA the tags are zeroed with the data. */
    protected void allocZeroed(@PfnNo int pfn, boolean mte) {
        k.pages.alloc(pfn, /* zero= */ true, mte);
    }

    // ---- remap

    /** {@code try_to_map_unused_to_zeropage}: maps the zero page in place of an untagged, zero-filled page. */
    public long remap(int mm, @VpnNo int va) {
        Rejection rejection = remapGuard(mm, va);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        byte vma = k.mms.vma(mm, va);
        k.mms.setPte(mm, va, PteCodec.zero(VmaFlags.prot(vma).readable(), VmaFlags.mte(vma)));
        return ResultCode.OK;
    }

    private @Nullable Rejection remapGuard(int mm, @VpnNo int va) {
        Rejection rejection = migrate.canBeginRemap(mm, va);
        if (rejection != null) {
            return rejection;
        }
        @PfnNo int pfn = PteCodec.migrationPfn(k.mms.pte(mm, va));
        if (k.frames.large(pfn)) {
            return Rejection.LARGE;
        }
        // moved(): a migration destination has replaced the page.
        if (k.frames.moved(pfn)) {
            return Rejection.MOVED;
        }
        if (k.cache.holds(pfn)) {
            return Rejection.FILE_BACKED;
        }
        rejection = k.guards.notMlocked(mm, va, /* len= */ 1);
        return rejection == null && !isUnused(pfn) ? Rejection.DIFFERENT : rejection;
    }

    /** {@code pages_identical} with the zero page: whether the page is filled with zeroes and untagged. */
    protected boolean isUnused(@PfnNo int pfn) {
        return k.frames.data(pfn) == 0 && !k.storage.tagged(pfn);
    }

    /** Fork skips a PTE of the zero page, as it does when {@code vma_needs_copy} is false. */
    public long skip(int mm) {
        Rejection rejection = k.guards.inCall(mm, CallKind.FORKING);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @VpnNo int va = k.calls.va(mm);
        if (!PteCodec.isZero(k.mms.pte(mm, va))) {
            return ResultCode.rejected(Rejection.NOT_ZERO_PAGE);
        }
        fork.proceed(mm, k.calls.child(mm), va + 1);
        return ResultCode.OK;
    }
}
