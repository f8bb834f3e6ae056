package dev.pagetwin.impl.path.vma;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.shared.KernelPath;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.VpnNo;
import dev.pagetwin.spec.id.ZapReason;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * {@code mremap} and {@code move_page_tables}: resizes a VMA in place, or moves it. Lengths are in pages. If the VMA
 * shrinks, the pages beyond its new length are its truncated tail.
 *
 * <p>A move takes several steps. For example, the 4 pages from address 0 move to address 8, and shrink to 3 pages:
 *
 * <ol>
 *   <li>{@link #mremap} removes the VMAs of the destination (8 to 10) and of the truncated tail (3).
 *   <li>Each {@link #clear} zaps one PTE in those two ranges. When none is left, the new VMA is created.
 *   <li>Each {@link #movePte} moves one PTE or swap entry of the pages 0 to 2. When none is left, the old VMA is
 *       removed.
 * </ol>
 *
 * <p>If a page table cannot be allocated, the call rolls back: it moves the PTEs back in the same way.
 */
public class Mremap extends KernelPath {
    public Mremap(Core k) {
        super(k);
    }

    /**
     * Begins an mremap of the {@code oldLen} pages from {@code va}.
     *
     * @param to the destination, or {@link Ids#NO_VPN} to resize in place
     */
    public long mremap(int mm, @VpnNo int va, int oldLen, int newLen, @VpnNo int to) {
        Rejection rejection = mremapGuard(mm, va, oldLen, newLen, to);
        if (rejection != null) {
            return ResultCode.rejected(rejection);
        }
        if (to != Ids.NO_VPN) {
            beginMove(mm, va, oldLen, newLen, to);
        } else if (newLen < oldLen) {
            k.zap.begin(mm, Ids.vpn(va + newLen), Ids.vpn(va + oldLen - 1), ZapReason.MUNMAP);
        } else {
            int addedPages = newLen - oldLen;
            addVma(mm, va + oldLen, addedPages, /* template= */ va, /* offsetFromTemplate= */ oldLen);
        }
        return ResultCode.OK;
    }

    private @Nullable Rejection mremapGuard(int mm, @VpnNo int va, int oldLen, int newLen, @VpnNo int to) {
        Rejection rejection = k.guards.canBeginRangeCall(mm, va, oldLen);
        if (rejection != null) {
            return rejection;
        }
        boolean inPlace = to == Ids.NO_VPN;
        if (!k.guards.fitsInAddressSpace(inPlace ? va : to, newLen)) {
            return Rejection.OUT_OF_RANGE;
        }
        boolean rangesOverlap = !inPlace && to < va + oldLen && va < to + newLen;
        if (rangesOverlap) {
            return Rejection.OVERLAPS;
        }
        if (inPlace && newLen <= oldLen) {
            // Shrinking in place is a munmap, which may span several VMAs.
            return null;
        }
        int fileOffset = k.mms.offset(mm, va);
        // A shared VMA maps the shmem file, and must not grow beyond its end. A private VMA has the offset -1.
        if (fileOffset >= 0 && !k.guards.fitsInFile(fileOffset, newLen)) {
            return Rejection.OUT_OF_RANGE;
        }
        int keptPages = Math.min(oldLen, newLen);
        if (!isInOneVma(mm, va, keptPages)) {
            return Rejection.SPANS_VMAS;
        }
        // Growing in place needs unmapped pages after the range.
        return inPlace && isAnyMapped(mm, va + oldLen, newLen - oldLen) ? Rejection.ALREADY_MAPPED : null;
    }

    private boolean isInOneVma(int mm, @VpnNo int first, int count) {
        int pagesWithEqualFlags = k.mms.vmaRunLength(mm, first, count);
        if (pagesWithEqualFlags < count) {
            return false;
        }
        int firstOffset = k.mms.offset(mm, first);
        boolean isPrivate = firstOffset < 0;
        if (isPrivate) {
            return true;
        }
        for (int i = 1; i < count; i++) {
            if (k.mms.offset(mm, Ids.vpn(first + i)) != firstOffset + i) {
                return false;
            }
        }
        return true;
    }

    private boolean isAnyMapped(int mm, int first, int count) {
        for (int i = 0; i < count; i++) {
            if (VmaFlags.mapped(k.mms.vma(mm, Ids.vpn(first + i)))) {
                return true;
            }
        }
        return false;
    }

    private void beginMove(int mm, @VpnNo int va, int oldLen, int newLen, @VpnNo int to) {
        splitHuge(mm, va, oldLen, newLen, to);
        k.mms.removeVmas(mm, to, newLen);
        if (newLen < oldLen) {
            k.mms.removeVmas(mm, va + newLen, oldLen - newLen);
        }
        // There is no next PTE to move until both ranges are empty.
        k.calls.recordMremap(mm, va, oldLen, to, newLen, /* next= */ Ids.NO_VPN, /* back= */ false);
        beginMovingIfCleared(mm);
    }

    /** Splits PMD mappings that cross a range boundary or would be misaligned at the destination. */
    protected void splitHuge(int mm, @VpnNo int va, int oldLen, int newLen, @VpnNo int to) {
        @VpnNo int lastKept = Ids.vpn(va + Math.min(oldLen, newLen) - 1);
        k.pmd.splitAcross(mm, to, Ids.vpn(to + newLen - 1));
        k.pmd.splitAcross(mm, va, Ids.vpn(va + oldLen - 1));
        k.pmd.splitAcross(mm, va, lastKept);
        int pmdPages = 1 << k.geometry.order();
        // A PMD mapping can move whole only by a multiple of its size.
        boolean misaligned = ((to - va) & (pmdPages - 1)) != 0;
        if (misaligned) {
            for (int at = va; at <= lastKept; at++) {
                if (k.mms.isPmdMapped(mm, at)) {
                    k.pmd.splitPmd(mm, Ids.vpn(at));
                }
            }
        }
    }

    /**
     * Adds a VMA for the {@code count} pages from {@code first}, with the same flags as the page {@code template}.
     *
     * @param offsetFromTemplate for a shared VMA, the file offset of {@code first} minus that of {@code template}
     */
    private void addVma(int mm, int first, int count, @VpnNo int template, int offsetFromTemplate) {
        int fileOffset = k.mms.offset(mm, template);
        byte flags = k.mms.vma(mm, template);
        if (count > 0) {
            k.mms.setVmas(mm, Ids.vpn(first), count, flags);
        }
        boolean isShared = fileOffset >= 0;
        if (isShared) {
            int firstOffset = fileOffset + offsetFromTemplate;
            for (int i = 0; i < count; i++) {
                k.mms.setOffset(mm, Ids.vpn(first + i), firstOffset + i);
            }
        }
    }

    // ---- clear the destination and the truncated tail

    /** {@code zap_pte_range}: zaps one PTE of the destination or the truncated tail. */
    public long clear(int mm) {
        if (!k.mms.alive(mm)) {
            return ResultCode.rejected(Rejection.NO_SUCH_MM);
        }
        if (!k.calls.is(mm, CallKind.MOVING) || hasBegunMovingPtes(mm)) {
            return ResultCode.rejected(Rejection.NO_SUCH_CALL);
        }
        @VpnNo int va = nextPteToZap(mm);
        if (va != Ids.NO_VPN) {
            k.zap.zapPteOrPmd(mm, va, ZapReason.MUNMAP);
        }
        beginMovingIfCleared(mm);
        return ResultCode.OK;
    }

    private boolean hasBegunMovingPtes(int mm) {
        return k.calls.mremapNext(mm) != Ids.NO_VPN;
    }

    protected @VpnNo int nextPteToZap(int mm) {
        int from = k.calls.va(mm);
        int to = k.calls.mremapDestination(mm);
        int oldLen = k.calls.mremapOldLength(mm);
        int newLen = k.calls.mremapNewLength(mm);
        @VpnNo int inDestination = k.mms.firstPopulated(mm, to, to + newLen - 1);
        @VpnNo int inTail = k.mms.firstPopulated(mm, from + newLen, from + oldLen - 1);
        if (inDestination == Ids.NO_VPN) {
            return inTail;
        }
        return inTail != Ids.NO_VPN && inTail < inDestination ? inTail : inDestination;
    }

    /** If no PTE is left to zap, creates the destination's VMA and starts to move PTEs. Otherwise does nothing. */
    public void beginMovingIfCleared(int mm) {
        if (nextPteToZap(mm) == Ids.NO_VPN) {
            @VpnNo int from = k.calls.va(mm);
            int newLen = k.calls.mremapNewLength(mm);
            addVma(mm, k.calls.mremapDestination(mm), newLen, /* template= */ from, /* offsetFromTemplate= */ 0);
            proceed(mm, from);
        }
    }

    // ---- move the PTEs

    /**
     * {@code move_ptes}: moves the next PTE or PMD. If reclaim has cleared that PTE since the last step, skips it.
     *
     * @param tableFails whether page table allocation fails; mremap then fails with ENOMEM and rolls back
     */
    public long movePte(int mm, boolean tableFails) {
        if (!k.mms.alive(mm)) {
            return ResultCode.rejected(Rejection.NO_SUCH_MM);
        }
        if (!k.calls.is(mm, CallKind.MOVING) || !hasBegunMovingPtes(mm)) {
            return ResultCode.rejected(Rejection.NO_SUCH_CALL);
        }
        // A rollback moves the PTEs to page tables that exist already, so it allocates none.
        if (tableFails && k.calls.rollingBack(mm)) {
            return ResultCode.rejected(Rejection.CANNOT_FAIL);
        }
        if (tableFails) {
            rollBack(mm);
            return ResultCode.failed(Errno.ENOMEM);
        }
        @VpnNo int from = k.calls.mremapNext(mm);
        int pagesFromStart = from - k.calls.va(mm);
        @VpnNo int to = Ids.vpn(k.calls.mremapDestination(mm) + pagesFromStart);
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
        // Linux's generic code may copy PTE_CONT to the new address, where it is wrong. Copy it here too, to test that
        // arm64's code removes it.
        boolean cont = PteCodec.isCont(k.mms.pte(mm, from));
        long cleared = k.mms.clearPte(mm, from);
        long pte = cont ? PteCodec.withCont(cleared) : cleared;
        k.mms.setPte(mm, to, pte);
        k.mms.pins().markUnmapped(mm, from);
        k.arch.movePte(mm, from, to, pte);
    }

    /** Starts to roll back a partial move, as a move in which source and destination have changed places. */
    protected void rollBack(int mm) {
        @VpnNo int from = k.calls.mremapDestination(mm);
        int currentLen = k.calls.mremapNewLength(mm);
        @VpnNo int originalVa = k.calls.va(mm);
        int originalLen = k.calls.mremapOldLength(mm);
        k.calls.recordMremap(mm, from, currentLen, originalVa, originalLen, /* next= */ from, /* back= */ true);
        proceed(mm, from);
    }

    /**
     * Records the first non-empty PTE at or after the address {@code at} as the next to move. If there is none, removes
     * the source's VMA (in a rollback, that is the new VMA) and ends the call.
     */
    public void proceed(int mm, int at) {
        @VpnNo int from = k.calls.va(mm);
        int oldLen = k.calls.mremapOldLength(mm);
        int newLen = k.calls.mremapNewLength(mm);
        @VpnNo int lastToMove = Ids.vpn(from + Math.min(oldLen, newLen) - 1);
        @VpnNo int next = nextToMove(mm, at, lastToMove);
        if (next == Ids.NO_VPN) {
            k.mms.removeVmas(mm, from, oldLen);
            if (k.rmap != null) {
                k.rmap.moved(mm, k.calls.mremapDestination(mm), Math.min(oldLen, newLen));
            }
            k.calls.end(mm);
        } else {
            k.calls.recordMremap(
                    mm, from, oldLen, k.calls.mremapDestination(mm), newLen, next, k.calls.rollingBack(mm));
        }
    }

    protected @VpnNo int nextToMove(int mm, int from, @VpnNo int last) {
        return k.mms.firstPopulated(mm, from, last);
    }
}
