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

/**
 * Pins a user page, so that a device can access it. A page in lent tag storage cannot be pinned for the long term,
 * because the kernel must migrate it away to take the storage back.
 */
public class Pin extends KernelPath {
    public Pin(Core k) {
        super(k);
    }

    /** {@code pin_user_pages_fast} with {@code FOLL_LONGTERM}: takes a long-term pin. */
    public long pin(int mm, @VpnNo int va, boolean write) {
        Rejection rejection = guard(mm, va, write);
        if (rejection == null && refusesLongTerm(PteCodec.pfn(k.mms.pte(mm, va)))) {
            rejection = Rejection.TAG_STORAGE;
        }
        return rejection == null ? takePin(mm, va, write) : ResultCode.rejected(rejection);
    }

    /** {@code pin_user_pages} without {@code FOLL_LONGTERM}: takes a short-term pin, even on a page in tag storage. */
    public long pinShortTerm(int mm, @VpnNo int va, boolean write) {
        Rejection rejection = guard(mm, va, write);
        return rejection == null ? takePin(mm, va, write) : ResultCode.rejected(rejection);
    }

    /** Whether the page lies in tag storage, and so fails {@code folio_is_longterm_pinnable}. */
    protected boolean refusesLongTerm(@PfnNo int pfn) {
        return k.storage.isStorageFrame(pfn);
    }

    private long takePin(int mm, @VpnNo int va, boolean write) {
        @PfnNo int pfn = PteCodec.pfn(k.mms.pte(mm, va));
        k.frames.get(pfn);
        k.frames.addPin(pfn, /* delta= */ 1);
        k.mms.pins().add(mm, va, pfn, write);
        boolean isShmemPage = k.cache.holds(pfn);
        if (isShmemPage) {
            // A pinned anonymous page must stay mapped at its address, but reclaim may unmap a pinned shmem page.
            // So record that this page need not stay mapped here.
            k.mms.pins().markUnmapped(mm, va);
        }
        return ResultCode.OK;
    }

    private @Nullable Rejection guard(int mm, @VpnNo int va, boolean write) {
        if (!k.mms.alive(mm)) {
            return Rejection.NO_SUCH_MM;
        }
        // The pin must wait while the process exits, or is the parent or the child of a fork in progress.
        boolean isExiting = k.calls.is(mm, CallKind.ZAPPING) && k.calls.reason(mm) == ZapReason.EXIT;
        if (isExiting || k.calls.is(mm, CallKind.FORKING) || k.calls.beingForked(mm)) {
            return Rejection.MMAP_LOCKED;
        }
        Rejection rejection = k.guards.canAccess(mm, va, write);
        if (rejection != null) {
            return rejection;
        }
        // canAccess also accepts the zero page, but isPresent does not.
        if (!PteCodec.isPresent(k.mms.pte(mm, va))) {
            return Rejection.NOT_PRESENT;
        }
        if (mustUnshare(PteCodec.pfn(k.mms.pte(mm, va)))) {
            return Rejection.NOT_EXCLUSIVE;
        }
        // The model allows only one pin for each address.
        boolean isPinnedAlready = k.mms.pins().page(mm, va) != Ids.NO_PFN;
        return isPinnedAlready ? Rejection.PINNED : null;
    }

    /**
     * {@code gup_must_unshare}: whether the page is anonymous and not exclusive. Such a page must be unshared before it
     * is pinned, or a later copy-on-write could replace it.
     */
    protected boolean mustUnshare(@PfnNo int pfn) {
        return !k.frames.anonExclusive(pfn) && !k.cache.holds(pfn);
    }
}
