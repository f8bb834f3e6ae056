package dev.pagetwin.impl.bulk;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.Guarantee;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.spec.id.VpnNo;
import java.util.Arrays;
import java.util.Set;

/**
 * The fast path of mremap. A run consists either of swap entries, or of present PTEs of order-0 pages.
 *
 * <p>If the arch code guarantees that its hook for moving a PTE does nothing, one array copy moves most of the run.
 * That also requires that no page is pinned and, for present PTEs, that no large folio exists.
 */
final class MoveRuns extends PteRuns {
    private final boolean moveHookIsNoOp;

    MoveRuns(Core k, Set<Guarantee> guarantees) {
        super(k, guarantees);
        moveHookIsNoOp = guarantees.contains(Guarantee.MOVE_IDLE);
    }

    /**
     * Moves up to {@code max} PTEs to an empty destination. Returns their number; if that is 0, the caller must take a
     * single step.
     */
    int move(int mm, @VpnNo int va, @VpnNo int destination, int max) {
        int from = tables.index(mm, va);
        int to = tables.index(mm, destination);
        // Staying in one block lets us update its counters just once.
        int count = limitToBlock(to, limitToBlock(from, max));
        boolean anyPins = !k.mms.pins().isEmpty();
        long firstPte = ptes[from];
        boolean swapped = PteCodec.isSwap(firstPte);
        if (!swapped && !isPresentNonContpte(firstPte)) {
            return 0;
        }
        boolean canCopyArray = !anyPins && moveHookIsNoOp && (swapped || frames.noneLarge());
        int i = canCopyArray ? moveByArrayCopy(from, to, count, swapped) : 0;
        for (; i < count; i++) {
            boolean moved = moveOne(mm, Ids.vpn(va + i), Ids.vpn(destination + i), swapped, anyPins);
            if (!moved) {
                break;
            }
        }
        // The code above has written the raw array, so update the PTE counters.
        tables.updatePteCounts(from, firstPte, PteCodec.NONE, i);
        tables.updatePteCounts(to, PteCodec.NONE, firstPte, i);
        return i;
    }

    private int moveByArrayCopy(int from, int to, int count, boolean swapped) {
        int alike = swapped
                ? swapRunLength(ptes, from, count, ptes[from])
                : presentRunLength(ptes, from, count, PteCodec.kind(ptes[from]));
        int movable = emptyRunLength(ptes, to, alike);
        addToStatistics(FastLoop.MOVE, movable);
        System.arraycopy(ptes, from, ptes, to, movable);
        Arrays.fill(ptes, from, from + movable, PteCodec.NONE);
        return movable;
    }

    private static int presentRunLength(long[] ptes, int at, int count, long mappingBits) {
        int i = 0;
        while (i < count && PteCodec.kind(ptes[at + i]) == mappingBits) {
            i++;
        }
        return i;
    }

    private static int swapRunLength(long[] ptes, int at, int count, long firstPte) {
        int i = 0;
        while (i < count && PteCodec.isSwapLike(ptes[at + i], firstPte)) {
            i++;
        }
        return i;
    }

    private static int emptyRunLength(long[] ptes, int at, int count) {
        int i = 0;
        while (i < count && ptes[at + i] == PteCodec.NONE) {
            i++;
        }
        return i;
    }

    /**
     * Moves one PTE. Returns false, changing nothing, if it does not belong to the run or the destination is populated.
     *
     * @param swapped whether the run consists of swap entries, as opposed to present PTEs of order-0 pages
     */
    private boolean moveOne(int mm, @VpnNo int va, @VpnNo int destination, boolean swapped, boolean anyPins) {
        int from = tables.index(mm, va);
        int to = tables.index(mm, destination);
        long pte = PteCodec.canonical(ptes[from]);
        boolean belongsToRun =
                swapped ? PteCodec.isSwap(pte) : isPresentNonContpte(pte) && frames.order(PteCodec.pfn(pte)) == 0;
        if (!belongsToRun || ptes[to] != PteCodec.NONE) {
            return false;
        }
        ptes[from] = PteCodec.NONE;
        ptes[to] = pte;
        if (anyPins) {
            k.mms.pins().markUnmapped(mm, va);
        }
        if (!moveHookIsNoOp) {
            k.arch.movePte(mm, va, destination, pte);
        }
        return true;
    }
}
