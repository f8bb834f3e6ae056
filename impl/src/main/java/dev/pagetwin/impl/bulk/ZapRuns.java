package dev.pagetwin.impl.bulk;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.Guarantee;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.page.FrameWord;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.VpnNo;
import java.util.Arrays;
import java.util.Set;

/** The fast path of {@code zap_pte_range}. */
final class ZapRuns extends PteRuns {
    private final boolean zapHookIsNoOp;

    private final boolean freeClearsFlags;

    /** Whether the kernel has a shmem file, whose pages the fast loop must leave alone. */
    private final boolean hasFile;

    ZapRuns(Core k, Set<Guarantee> guarantees) {
        super(k, guarantees);
        hasFile = k.geometry.offsets() > 0;
        zapHookIsNoOp = guarantees.contains(Guarantee.ZAP_IDLE);
        freeClearsFlags = guarantees.contains(Guarantee.FREE_CLEARS_FLAGS);
    }

    /**
     * Zaps up to {@code max} PTEs, all present or all swap entries. Returns their number; if that is 0, the caller must
     * take a single step.
     */
    int zap(int mm, @VpnNo int va, int max) {
        int at = tables.index(mm, va);
        // Staying in one block lets us update its counters just once.
        int count = limitToBlock(at, max);
        boolean anyPins = !k.mms.pins().isEmpty();
        long firstPte = ptes[at];
        boolean swapped = PteCodec.isSwap(firstPte);
        // The fast loop reads only frameWords, which shows neither pins nor migration destinations.
        boolean canUseFastLoop = !swapped && !anyPins && zapHookIsNoOp && frames.noPinsOrMigrations();
        boolean freesPages = freeClearsFlags && !k.storage.isDynamic() && frames.freeListener() == null;
        int i = 0;
        while (i < count) {
            if (canUseFastLoop && isPresentNonContpte(ptes[at + i])) {
                int zapped = zapPresentRun(ptes, at + i, count - i, frameWords, freesPages);
                addToStatistics(FastLoop.ZAP, zapped);
                i += zapped;
            }
            if (i < count && zapOne(mm, Ids.vpn(va + i), at + i, swapped, anyPins)) {
                i++;
                continue;
            }
            int zapped = canUseFastLoop && i < count ? zapFolio(mm, Ids.vpn(va + i), at + i, count - i) : 0;
            if (zapped == 0) {
                break;
            }
            i += zapped;
        }
        // The loop has written the raw array, so update the PTE counters.
        tables.updatePteCounts(at, firstPte, PteCodec.NONE, i);
        return i;
    }

    /**
     * The fast loop: clears PTEs that map order-0 pages outside the swap cache. Returns their number.
     *
     * @param freesPages whether pages can be freed without a hook; if not, the loop stops at a page's last mapping
     */
    private int zapPresentRun(long[] ptes, int at, int count, long[] frameWords, boolean freesPages) {
        // The PTE bits that must be equal throughout the loop: valid, PROT_NONE, special and contiguous.
        long commonBits = PteCodec.kind(ptes[at]);
        long highCounts = frames.highCounts();
        for (int i = 0; i < count; i++) {
            long pte = ptes[at + i];
            if (PteCodec.kind(pte) != commonBits) {
                return i;
            }
            int pfn = PteCodec.pfn(pte);
            long structPage = frameWords[pfn];
            if (freesPages && FrameWord.isMappedOnce(structPage)) {
                frameWords[pfn] = FrameWord.UNUSED;
            } else if (FrameWord.isMappedSeveralTimes(structPage, highCounts) && !isShmemPage(pfn)) {
                frameWords[pfn] = FrameWord.afterUnmapping(structPage);
            } else {
                return i;
            }
            ptes[at + i] = PteCodec.NONE;
        }
        return count;
    }

    /**
     * Zaps the PTEs of a whole large folio, in order and outside the swap cache. No contpte block reaches beyond its
     * folio, so none needs unfolding. Returns their number.
     */
    private int zapFolio(int mm, @VpnNo int va, int at, int max) {
        if (!PteCodec.isPresent(ptes[at]) || k.mms.isPmdMapped(mm, va)) {
            return 0;
        }
        @PfnNo int head = frames.head(PteCodec.pfn(ptes[at]));
        int pages = frames.pages(head);
        if (pages > max || frames.inSwapCache(head)) {
            return 0;
        }
        for (int i = 0; i < pages; i++) {
            if (!PteCodec.isPresent(ptes[at + i]) || PteCodec.pfn(ptes[at + i]) != head + i) {
                return 0;
            }
        }
        Arrays.fill(ptes, at, at + pages, PteCodec.NONE);
        if (frames.dropMappingsAndReferences(head)) {
            k.pages.free(head);
        } else {
            k.release.deferSplit(head);
        }
        return pages;
    }

    private boolean isShmemPage(int pfn) {
        return hasFile && k.cache.holds(Ids.pfn(pfn));
    }

    /**
     * Returns false, changing nothing, if the PTE does not belong to the run. A run consists either of swap entries, or
     * of PTEs that map order-0 pages outside the swap cache.
     */
    private boolean zapOne(int mm, @VpnNo int va, int at, boolean swapped, boolean anyPins) {
        long pte = PteCodec.canonical(ptes[at]);
        boolean belongsToRun = swapped
                ? PteCodec.isSwap(pte)
                : isPresentNonContpte(pte) && frames.isSmallAndUncached(PteCodec.pfn(pte));
        if (!belongsToRun) {
            return false;
        }
        if (!zapHookIsNoOp) {
            k.arch.zapPte(mm, va, pte);
        }
        ptes[at] = PteCodec.NONE;
        if (anyPins) {
            k.mms.pins().markUnmapped(mm, va);
        }
        if (swapped) {
            k.zap.freeSwapAndCache(swap.slot(pte));
        } else {
            @PfnNo int pfn = PteCodec.pfn(pte);
            // A shmem page stays in the page cache, so it must inherit the PTE's dirty bit.
            boolean keepsDirty = PteCodec.isDirty(pte) && k.cache.holds(pfn);
            boolean wasLastReference = frames.dropMappingAndReference(pfn, keepsDirty);
            if (wasLastReference) {
                free(pfn);
            }
        }
        return true;
    }

    private void free(@PfnNo int pfn) {
        if (freeClearsFlags) {
            k.storage.free(pfn, /* pages= */ 1);
            frames.clearTagFlags(pfn);
            frames.release(pfn);
        } else {
            k.pages.free(pfn);
        }
    }
}
