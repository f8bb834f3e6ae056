package dev.pagetwin.impl.path.access;

import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * {@code access_remote_tags}: a debugger reads and writes the tags of another process.
 *
 * <p>A write takes two atomic steps: {@link #poke} stores the tag and keeps a reference on the page, and
 * {@link #finish} dirties the page under its lock.
 */
public class Ptrace extends KernelPath {
    public Ptrace(Core k) {
        super(k);
    }

    private @Nullable Rejection requireMapped(int mm, @VpnNo int va) {
        Rejection rejection = k.guards.canBeginFault(mm, va);
        if (rejection != null) {
            return rejection;
        }
        long pte = k.mms.pte(mm, va);
        return PteCodec.isPresent(pte) || PteCodec.isZero(pte) ? null : Rejection.NOT_PRESENT;
    }

    private @Nullable Rejection requireTaggedVma(int mm, @VpnNo int va) {
        return VmaFlags.mte(k.mms.vma(mm, va)) ? null : Rejection.NOT_TAGGED;
    }

    /** {@code PTRACE_PEEKMTETAGS}: reads the tag of one granule, and returns it in the result code. */
    public long peek(int mm, @VpnNo int va, int granule) {
        Rejection rejection = requireMapped(mm, va);
        if (rejection == null) {
            rejection = requireTaggedVma(mm, va);
        }
        if (rejection == null) {
            rejection = requireTagStorage(k.mms.pte(mm, va));
        }
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        long pte = k.mms.pte(mm, va);
        // All tags of the zero page are 0.
        return ResultCode.value(PteCodec.isZero(pte) ? 0 : tag(PteCodec.pfn(pte), granule));
    }

    /** ptrace reads tag storage directly, and some kernels reserve it for a page only on demand. */
    protected @Nullable Rejection requireTagStorage(long pte) {
        boolean hasStorage = PteCodec.isZero(pte) || k.storage.hasStorage(PteCodec.pfn(pte));
        return hasStorage ? null : Rejection.NO_STORAGE;
    }

    /** 0 if the page lacks {@code PG_mte_tagged}, because its stored tags are then stale. */
    private int tag(@PfnNo int pfn, int granule) {
        return k.storage.hasTags(pfn) ? k.frames.tag(pfn, granule) : 0;
    }

    /**
     * {@code PTRACE_POKEMTETAGS}: writes the tag of one granule, and keeps a reference on the page for {@link #finish}.
     */
    public long poke(int mm, @VpnNo int va, int granule, int tag) {
        Rejection rejection = requireMapped(mm, va);
        if (rejection == null && !allowsWrite(k.mms.pte(mm, va))) {
            rejection = Rejection.NOT_ACCESSIBLE;
        }
        if (rejection == null) {
            rejection = requireTaggedVma(mm, va);
        }
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @PfnNo int pfn = PteCodec.pfn(k.mms.pte(mm, va));
        k.frames.get(pfn);
        k.frames.setTag(pfn, granule, tag);
        k.calls.recordTagPoke(mm, pfn);
        return ResultCode.OK;
    }

    /** Whether the PTE is writable, as {@code FOLL_WRITE} requires. */
    protected boolean allowsWrite(long pte) {
        return PteCodec.prot(pte).writable();
    }

    /** Ends a {@link #poke}: dirties the page ({@code set_page_dirty_lock}) and drops the reference on it. */
    public long finish(int mm) {
        Rejection rejection = k.guards.requireCall(mm, CallKind.POKING);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        @PfnNo int pfn = k.calls.page(mm);
        if (k.frames.locked(pfn)) {
            return ResultCode.rejected(Rejection.FOLIO_LOCKED);
        }
        markDirty(pfn);
        k.calls.end(mm);
        k.release.put(pfn);
        return ResultCode.OK;
    }

    /** Dirties the folio explicitly, since the tag write dirtied no PTE. */
    protected void markDirty(@PfnNo int pfn) {
        k.frames.setDirty(pfn, true);
    }
}
