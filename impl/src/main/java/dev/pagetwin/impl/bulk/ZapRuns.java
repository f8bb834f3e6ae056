package dev.pagetwin.impl.bulk;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.Guarantee;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.page.FrameWord;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.VpnNo;
import java.util.Set;

/**
 * The fast path of {@link Bulk} for {@code zap_pte_range}. To <em>zap</em> a PTE is to clear it and release its page or
 * swap slot. This class handles a <em>run</em> of similar PTEs directly in the raw PTE array; {@link PteRuns} describes
 * the scheme. The <em>fast loop</em> calls no arch hook. Where it stops, one PTE is zapped with the hooks, and then the
 * fast loop goes on.
 */
final class ZapRuns extends PteRuns {
    /** Whether the hook for zapping a PTE does nothing. */
    private final boolean zapHookIsNoOp;

    /** Whether the hook for freeing a page only clears its tag flags. */
    private final boolean freeClearsFlags;

    /** Whether the kernel has a shmem file, whose pages the fast loop must leave alone. */
    private final boolean hasFile;

    ZapRuns(Core k, Set<Guarantee> guarantees) {
        super(k, guarantees);
        hasFile = k.geometry.offsets() > 0;
        zapHookIsNoOp = guarantees.contains(Guarantee.ZAP_IDLE);
        freeClearsFlags = guarantees.contains(Guarantee.FREE_CLEARS_FLAGS);
    }

    /** Zaps PTEs and releases their pages or slots. Returns the number zapped. */
    int zap(int mm, @VpnNo int va, int max) {
        int at = tables.index(mm, va);
        int count = limitToBlock(at, max);
        boolean anyPins = !k.mms.noPins();
        long firstPte = ptes[at];
        boolean swapped = PteCodec.isSwap(firstPte);
        boolean canUseFastLoop = !swapped && !anyPins && zapHookIsNoOp && frames.wordsHoldAllState();
        int i = 0;
        while (i < count) {
            if (canUseFastLoop && isSimplePresent(ptes[at + i])) {
                i += countBatched(FastLoop.ZAP, zapPresentRun(ptes, at + i, count - i, frameWords, freeClearsFlags));
            }
            if (i == count || !zapOne(mm, Ids.vpn(va + i), at + i, swapped, anyPins)) {
                break;
            }
            i++;
        }
        // The loop has written the raw array. Bring the PTE counters up to date.
        tables.changedAll(at, firstPte, PteCodec.NONE, i);
        return i;
    }

    /**
     * The fast loop: clears PTEs of one {@link PteCodec#kind} that map shared anonymous pages. Returns their number.
     *
     * @param freesPages whether it also handles pages with one mapping, because freeing them needs no hook
     */
    private int zapPresentRun(long[] ptes, int at, int count, long[] frameWords, boolean freesPages) {
        long kind = PteCodec.kind(ptes[at]);
        for (int i = 0; i < count; i++) {
            long pte = ptes[at + i];
            if (PteCodec.kind(pte) != kind) {
                return i;
            }
            int pfn = PteCodec.pfn(pte);
            long page = frameWords[pfn];
            if (freesPages && FrameWord.isSole(page)) {
                // This was the only mapping, so the page is freed.
                frameWords[pfn] = FrameWord.UNUSED;
            } else if (FrameWord.isShared(page) && !(hasFile && k.cache.holds(Ids.pfn(pfn)))) {
                // Other mappings remain. Drop one reference and one mapping.
                frameWords[pfn] = FrameWord.unshared(page);
            } else {
                return i;
            }
            ptes[at + i] = PteCodec.NONE;
        }
        return count;
    }

    /**
     * Zaps one PTE. Returns false, changing nothing, if it is not ordinary or not of the run's kind.
     *
     * @param swapped whether the run consists of swap entries
     * @param anyPins whether any page is pinned
     */
    private boolean zapOne(int mm, @VpnNo int va, int at, boolean swapped, boolean anyPins) {
        long pte = PteCodec.canonical(ptes[at]);
        boolean belongsToRun =
                swapped ? PteCodec.isSwap(pte) : isSimplePresent(pte) && frames.isSmallAndUncached(PteCodec.pfn(pte));
        if (!belongsToRun) {
            return false;
        }
        if (!zapHookIsNoOp) {
            k.arch.zapPte(mm, va, pte);
        }
        ptes[at] = PteCodec.NONE;
        if (anyPins) {
            // A page that was pinned here is no longer at the address of its pin.
            k.mms.displacePin(mm, va);
        }
        if (swapped) {
            k.zap.freeSwapAndCache(swap.slot(pte));
        } else {
            @PfnNo int pfn = PteCodec.pfn(pte);
            // Only a shmem page needs the dirty bit, since its content outlives the PTE.
            boolean keepsDirty = PteCodec.isDirty(pte) && k.cache.holds(pfn);
            boolean wasLastReference = frames.drop(pfn, keepsDirty);
            if (wasLastReference) {
                free(pfn);
            }
        }
        return true;
    }

    /** Frees an order-0 page that has lost its last reference. */
    void free(@PfnNo int pfn) {
        if (freeClearsFlags) {
            frames.clearTagFlags(pfn);
            frames.release(pfn);
        } else {
            k.pages.free(pfn);
        }
    }
}
