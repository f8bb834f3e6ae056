package dev.pagetwin.impl.path.fork;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;
import dev.pagetwin.spec.id.ZapReason;
import org.checkerframework.checker.nullness.qual.Nullable;

/** {@code pin_user_pages_fast} with {@code FOLL_LONGTERM}. */
public class Pin extends KernelPath {
    public Pin(Core k) {
        super(k);
    }

    public long pin(int mm, @VpnNo int va, boolean write) {
        Rejection rejection = guard(mm, va, write);
        if (rejection == null && refusesLongTerm(PteCodec.pfn(k.mms.pte(mm, va)))) {
            rejection = Rejection.TAG_STORAGE;
        }
        return rejection == null ? takePin(mm, va, write) : ResultCode.rejected(rejection);
    }

    /** {@code pin_user_pages} without {@code FOLL_LONGTERM}: also accepts tag storage pages. */
    public long pinShortTerm(int mm, @VpnNo int va, boolean write) {
        Rejection rejection = guard(mm, va, write);
        return rejection == null ? takePin(mm, va, write) : ResultCode.rejected(rejection);
    }

    /** Whether the page is tag storage and so fails {@code folio_is_longterm_pinnable}. */
    protected boolean refusesLongTerm(@PfnNo int pfn) {
        return k.storage.isStorage(pfn);
    }

    /** Takes a reference and a pin on the mapped page, and records the pin under its address. */
    private long takePin(int mm, @VpnNo int va, boolean write) {
        @PfnNo int pfn = PteCodec.pfn(k.mms.pte(mm, va));
        k.frames.get(pfn);
        k.frames.addPin(pfn, 1);
        k.mms.setPin(mm, va, pfn, write);
        if (k.cache.holds(pfn)) {
            // Reclaim may unmap a pinned shmem page, so record that the page need not stay mapped here.
            k.mms.displacePin(mm, va);
        }
        return ResultCode.OK;
    }

    private @Nullable Rejection guard(int mm, @VpnNo int va, boolean write) {
        if (!k.mms.alive(mm)) {
            return Rejection.NO_SUCH_MM;
        }
        boolean exits = k.calls.is(mm, CallKind.ZAPPING) && k.calls.reason(mm) == ZapReason.EXIT;
        if (exits || k.calls.is(mm, CallKind.FORKING) || k.calls.beingForked(mm)) {
            return Rejection.MMAP_LOCKED;
        }
        Rejection rejection = k.guards.canAccess(mm, va, write);
        if (rejection != null) {
            return rejection;
        }
        if (!PteCodec.isPresent(k.mms.pte(mm, va))) {
            return Rejection.NOT_PRESENT;
        }
        if (mustUnshare(PteCodec.pfn(k.mms.pte(mm, va)))) {
            return Rejection.NOT_EXCLUSIVE;
        }
        return k.mms.pin(mm, va) == Ids.NO_PFN ? null : Rejection.PINNED;
    }

    /** {@code gup_must_unshare}: the page may be shared, so a later COW could replace it. */
    protected boolean mustUnshare(@PfnNo int pfn) {
        return !k.frames.anonExclusive(pfn) && !k.cache.holds(pfn);
    }
}
