package dev.pagetwin.impl.path.vma;

import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;
import dev.pagetwin.spec.id.ZapReason;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * {@code mremap} and {@code move_page_tables}: resizes a VMA in place or moves it. A move first zaps the destination,
 * then moves one PTE or swap entry per step. A partial move is rolled back on failure.
 */
public class Mremap extends KernelPath {
    public Mremap(Core k) {
        super(k);
    }

    /**
     * Starts an mremap of {@code len} pages.
     *
     * @param size the new length in pages
     * @param to the destination, or {@link Ids#NO_VPN} to resize in place
     */
    public long mremap(int mm, @VpnNo int va, int len, int size, @VpnNo int to) {
        Rejection rejection = guard(mm, va, len, size, to);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (to != Ids.NO_VPN) {
            splitHuge(mm, va, len, size, to);
            removeVmas(mm, to, size);
            removeVmas(mm, va + size, len - size);
            k.calls.move(mm, va, len, to, size, Ids.NO_VPN, /* back= */ false);
            startIfClear(mm);
        } else if (size < len) {
            k.zap.begin(mm, Ids.vpn(va + size), Ids.vpn(va + len - 1), ZapReason.MUNMAP);
        } else {
            addVmas(mm, va + len, size - len, va, len);
        }
        return ResultCode.OK;
    }

    private @Nullable Rejection guard(int mm, @VpnNo int va, int len, int size, @VpnNo int to) {
        Rejection rejection = k.guards.canBeginRangeCall(mm, va, len);
        if (rejection != null) {
            return rejection;
        }
        boolean stays = to == Ids.NO_VPN;
        if (!k.guards.inRange(stays ? va : to, size)) {
            return Rejection.OUT_OF_RANGE;
        }
        if (!stays && to < va + len && va < to + size) {
            return Rejection.OVERLAPS;
        }
        if (stays && size <= len) {
            return null;
        }
        int off = k.mms.offset(mm, va);
        if (off >= 0 && !k.guards.inFile(off, size)) {
            return Rejection.OUT_OF_RANGE;
        }
        int first = off < 0 ? k.mms.vmaRunLength(mm, va, Math.min(len, size)) : 1;
        for (int i = va + first; i < va + Math.min(len, size); i++) {
            if (!continues(mm, va, Ids.vpn(i))) {
                return Rejection.SPANS_VMAS;
            }
        }
        for (int i = va + len; stays && i < va + size; i++) {
            if (VmaFlags.mapped(k.mms.vma(mm, Ids.vpn(i)))) {
                return Rejection.ALREADY_MAPPED;
            }
        }
        return null;
    }

    /** Whether {@code page} is in the same VMA as the earlier page {@code va}. */
    private boolean continues(int mm, @VpnNo int va, @VpnNo int page) {
        int off = k.mms.offset(mm, va);
        return k.mms.vma(mm, page) == k.mms.vma(mm, va) && (off < 0 || k.mms.offset(mm, page) == off + page - va);
    }

    /** Splits PMD mappings that cross a range boundary or would be misaligned at the destination. */
    protected void splitHuge(int mm, @VpnNo int va, int len, int size, @VpnNo int to) {
        @VpnNo int last = Ids.vpn(va + Math.min(len, size) - 1);
        k.pmd.splitAcross(mm, to, Ids.vpn(to + size - 1));
        k.pmd.splitAcross(mm, va, Ids.vpn(va + len - 1));
        k.pmd.splitAcross(mm, va, last);
        for (int at = va; at <= last && (to - va & (1 << k.geometry.order()) - 1) != 0; at++) {
            if (k.mms.leaf(mm, at)) {
                k.pmd.splitPmd(mm, Ids.vpn(at));
            }
        }
    }

    private void removeVmas(int mm, int first, int count) {
        k.mms.removeVmas(mm, first, count);
    }

    /**
     * Maps an empty range with the VMA flags of page {@code template}. File offsets start {@code distance} pages after
     * that page's.
     */
    private void addVmas(int mm, int first, int count, @VpnNo int template, int distance) {
        int off = k.mms.offset(mm, template);
        byte flags = k.mms.vma(mm, template);
        if (count > 0) {
            k.mms.setVmas(mm, Ids.vpn(first), count, flags);
        }
        for (int i = first; i < first + count && off >= 0; i++) {
            k.mms.setOffset(mm, Ids.vpn(i), off + distance + i - first);
        }
    }

    // ---- unmap the destination

    /** {@code zap_pte_range}: zaps one PTE of the destination or the truncated tail. */
    public long clear(int mm) {
        if (!k.mms.alive(mm)) {
            return ResultCode.rejected(Rejection.NO_SUCH_MM);
        }
        if (!k.calls.is(mm, CallKind.MOVING) || k.calls.next(mm) != Ids.NO_VPN) {
            return ResultCode.rejected(Rejection.NO_SUCH_CALL);
        }
        @VpnNo int va = firstPopulatedToClear(mm);
        if (va != Ids.NO_VPN) {
            k.zap.zapPteOrPmd(mm, va, ZapReason.MUNMAP);
        }
        startIfClear(mm);
        return ResultCode.OK;
    }

    /** The lowest populated PTE of the destination and the truncated tail, or {@link Ids#NO_VPN}. */
    protected @VpnNo int firstPopulatedToClear(int mm) {
        int from = k.calls.va(mm);
        int to = k.calls.to(mm);
        int size = k.calls.size(mm);
        @VpnNo int at = k.mms.firstPopulated(mm, to, to + size - 1);
        @VpnNo int tail = k.mms.firstPopulated(mm, from + size, from + k.calls.len(mm) - 1);
        boolean tailFirst = at == Ids.NO_VPN || (tail != Ids.NO_VPN && tail < at);
        return tailFirst ? tail : at;
    }

    public void startIfClear(int mm) {
        if (firstPopulatedToClear(mm) == Ids.NO_VPN) {
            @VpnNo int from = k.calls.va(mm);
            addVmas(mm, k.calls.to(mm), k.calls.size(mm), from, 0);
            proceed(mm, from);
        }
    }

    // ---- the PTEs move

    /**
     * {@code move_ptes}: moves one PTE, unless reclaim has cleared it.
     *
     * @param tableFails whether page table allocation fails; mremap then fails with ENOMEM and rolls back
     */
    public long movePte(int mm, boolean tableFails) {
        if (!k.mms.alive(mm)) {
            return ResultCode.rejected(Rejection.NO_SUCH_MM);
        }
        if (!k.calls.is(mm, CallKind.MOVING) || k.calls.next(mm) == Ids.NO_VPN) {
            return ResultCode.rejected(Rejection.NO_SUCH_CALL);
        }
        if (tableFails && k.calls.back(mm)) {
            return ResultCode.rejected(Rejection.CANNOT_FAIL);
        }
        if (tableFails) {
            rollBack(mm);
            return ResultCode.failed(Errno.ENOMEM);
        }
        @VpnNo int from = k.calls.next(mm);
        @VpnNo int to = Ids.vpn(k.calls.to(mm) + from - k.calls.va(mm));
        int pages = k.mms.pages(mm, from);
        if (pages > 1) {
            k.pmd.move(mm, from, to);
        } else if (k.mms.pte(mm, from) != PteCodec.NONE) {
            moveOnePte(mm, from, to);
        }
        proceed(mm, from + pages);
        return ResultCode.OK;
    }

    protected void moveOnePte(int mm, @VpnNo int from, @VpnNo int to) {
        // Core mm knows nothing of PTE_CONT, and may pass on any bit that it has read.
        boolean cont = PteCodec.isCont(k.mms.pte(mm, from));
        long cleared = k.mms.clearPte(mm, from);
        long pte = cont ? PteCodec.withCont(cleared) : cleared;
        k.mms.setPte(mm, to, pte);
        k.mms.displacePin(mm, from);
        k.arch.movePte(mm, from, to, pte);
    }

    /** Starts rolling back a partial move. */
    protected void rollBack(int mm) {
        @VpnNo int from = k.calls.to(mm);
        k.calls.move(mm, from, k.calls.size(mm), k.calls.va(mm), k.calls.len(mm), from, /* back= */ true);
        proceed(mm, from);
    }

    /** Advances to the next PTE to move, or removes the source VMAs and ends the call. */
    public void proceed(int mm, int at) {
        @VpnNo int from = k.calls.va(mm);
        int len = k.calls.len(mm);
        int size = k.calls.size(mm);
        @VpnNo int next = nextToMove(mm, at, Ids.vpn(from + Math.min(len, size) - 1));
        if (next == Ids.NO_VPN) {
            removeVmas(mm, from, len);
            k.calls.end(mm);
        } else {
            k.calls.move(mm, from, len, k.calls.to(mm), size, next, k.calls.back(mm));
        }
    }

    /** The first PTE from here to the last that has to be moved, or {@link Ids#NO_VPN}. */
    protected @VpnNo int nextToMove(int mm, int from, @VpnNo int last) {
        return k.mms.firstPopulated(mm, from, last);
    }
}
