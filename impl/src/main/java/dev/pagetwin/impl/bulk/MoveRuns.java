package dev.pagetwin.impl.bulk;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.Guarantee;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.spec.id.VpnNo;
import java.util.Arrays;
import java.util.Set;

/**
 * Speeds up mremap for {@link Bulk}, which runs whole system calls, by moving a <em>run</em> of consecutive PTEs at
 * once. A run consists either of swap entries, or of present PTEs of order-0 pages.
 *
 * <p>If the arch code guarantees that its hook for moving a PTE does nothing, one array copy moves most of the run.
 * That also requires that no page is pinned and, for present PTEs, that no large folio exists. {@link #moveOne} moves
 * the remaining PTEs, and calls the hook if needed.
 *
 * <p>For speed, the code works directly on the inherited array {@code ptes}, which has the PTEs of all address spaces.
 * {@code at}, {@code from} and {@code to} are indices into it.
 */
final class MoveRuns extends PteRuns {
    /** Whether the hook for moving a PTE does nothing. */
    private final boolean moveHookIsNoOp;

    MoveRuns(Core k, Set<Guarantee> guarantees) {
        super(k, guarantees);
        moveHookIsNoOp = guarantees.contains(Guarantee.MOVE_IDLE);
    }

    /**
     * Moves up to {@code max} PTEs from the virtual page {@code va} to an empty destination. Returns the number moved.
     * If that is 0, the caller must move the first PTE in the ordinary, slow way.
     */
    int move(int mm, @VpnNo int va, @VpnNo int destination, int max) {
        int from = tables.index(mm, va);
        int to = tables.index(mm, destination);
        // The page tables keep counters for each block of 512 PTEs. Staying in one block lets us update them just once.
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
        // The code above has written the raw array. Bring the PTE counters up to date.
        tables.updatePteCounts(from, firstPte, PteCodec.NONE, i);
        tables.updatePteCounts(to, PteCodec.NONE, firstPte, i);
        return i;
    }

    /** Moves PTEs as far as they are like the first PTE and the destination is empty. Returns the number moved. */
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

    /** The number of consecutive PTEs whose valid, PROT_NONE, special and contiguous bits are as given. */
    private static int presentRunLength(long[] ptes, int at, int count, long mappingBits) {
        int i = 0;
        while (i < count && PteCodec.kind(ptes[at + i]) == mappingBits) {
            i++;
        }
        return i;
    }

    /** The number of consecutive swap entries on the same swap device as {@code firstPte}. */
    private static int swapRunLength(long[] ptes, int at, int count, long firstPte) {
        int i = 0;
        while (i < count && PteCodec.isSwapLike(ptes[at + i], firstPte)) {
            i++;
        }
        return i;
    }

    /** The number of consecutive empty PTEs. */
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
     * @param anyPins whether any page is pinned by {@code pin_user_pages}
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
            // If a page was pinned through this address, record that it has moved away.
            k.mms.pins().markUnmapped(mm, va);
        }
        if (!moveHookIsNoOp) {
            k.arch.movePte(mm, va, destination, pte);
        }
        return true;
    }
}
