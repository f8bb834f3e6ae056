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
 * The steps that involve the shared zero page. A first read of an address maps the zero page ({@link #fault}), and a
 * first write replaces it ({@link #cow}). The kernel may also map it in place of a page full of zeroes
 * ({@link #remap}), and fork need not copy its PTEs ({@link #skip}). In the model, the zero page is only a special kind
 * of PTE: it has no refcount, mapcount or flags.
 */
public class ZeroPage extends KernelPath {
    private final Migrate migrate;
    private final Fork fork;

    public ZeroPage(Core k) {
        super(k);
        migrate = new Migrate(k);
        fork = new Fork(k);
    }

    /** {@code do_anonymous_page}: a read fault on an empty PTE maps the zero page. */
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

    /**
     * {@code wp_page_copy}: a write fault replaces the zero page with a new, zeroed page. There is nothing to copy.
     *
     * @param pfn the frame for the new page, or {@link Ids#NO_PFN} to make the allocation fail with ENOMEM
     */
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

    /** {@code vma_alloc_zeroed_movable_folio}: in a tagged VMA, also zeroes the tags if the page gets tag storage. */
    protected void allocZeroed(@PfnNo int pfn, boolean mte) {
        k.pages.alloc(pfn, /* zero= */ true, mte);
    }

    // ---- remap

    /**
     * {@code try_to_map_unused_to_zeropage}: replaces a migration entry with a PTE for the zero page, because the
     * entry's page is untagged and full of zeroes. Linux does this when it maps the pages of a folio again after a
     * split.
     */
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
        // If the page was migrated, the entry must be replaced with a PTE for the migration's destination.
        if (k.frames.moved(pfn)) {
            return Rejection.MOVED;
        }
        // A page of a shmem file stays in the file.
        if (k.cache.holds(pfn)) {
            return Rejection.FILE_BACKED;
        }
        rejection = k.guards.requireNoMlock(mm, va, /* len= */ 1);
        if (rejection != null) {
            return rejection;
        }
        return isUnused(pfn) ? null : Rejection.DIFFERENT;
    }

    /** {@code pages_identical} with the zero page: whether the page is filled with zeroes and untagged. */
    protected boolean isUnused(@PfnNo int pfn) {
        return k.frames.data(pfn) == 0 && !k.storage.hasTags(pfn);
    }

    /**
     * Advances a fork in progress past its next PTE, which maps the zero page, without copying that PTE. Linux does so
     * in a VMA that has never had an anonymous page ({@code vma_needs_copy}).
     */
    public long skip(int mm) {
        Rejection rejection = k.guards.requireCall(mm, CallKind.FORKING);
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
