package dev.pagetwin.impl.bulk;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.Guarantee;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.page.FrameWord;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.VpnNo;
import java.util.Set;

/** The batched fast path for {@code zap_pte_range}. */
final class ZapRuns extends PteRuns {
    private final boolean zapIdle;
    private final boolean freeClearsFlags;
    private final boolean hasFile;

    ZapRuns(Core k, Set<Guarantee> design) {
        super(k, design);
        hasFile = k.geometry.offsets() > 0;
        zapIdle = design.contains(Guarantee.ZAP_IDLE);
        freeClearsFlags = design.contains(Guarantee.FREE_CLEARS_FLAGS);
    }

    /** Zaps PTEs and releases their pages or slots. Returns the number zapped. */
    int zap(int mm, @VpnNo int va, int max) {
        int at = tables.index(mm, va);
        int n = room(at, max);
        boolean pins = !k.mms.noPins();
        long first = words[at];
        boolean swapped = PteCodec.isSwap(first);
        boolean quick = !swapped && !pins && zapIdle && frames.wordsHoldAllState();
        int i = 0;
        while (i < n) {
            if (quick && ordinary(words[at + i])) {
                i += countBatched(FastLoop.ZAP, drop(words, at + i, n - i, pages, freeClearsFlags));
            }
            if (i == n || !zapOne(mm, Ids.vpn(va + i), at + i, swapped, pins)) {
                break;
            }
            i++;
        }
        tables.changedAll(at, first, PteCodec.NONE, i);
        return i;
    }

    /**
     * The fast loop for PTEs of one kind that map shared anonymous pages. If {@code frees}, freeing needs no hook and
     * it also handles singly mapped pages.
     */
    private int drop(long[] words, int at, int n, long[] pages, boolean frees) {
        long kind = PteCodec.kind(words[at]);
        for (int i = 0; i < n; i++) {
            long pte = words[at + i];
            if (PteCodec.kind(pte) != kind) {
                return i;
            }
            int pfn = PteCodec.pfn(pte);
            long page = pages[pfn];
            if (frees && FrameWord.isSole(page)) {
                pages[pfn] = FrameWord.UNUSED;
            } else if (FrameWord.isShared(page) && !(hasFile && k.cache.holds(Ids.pfn(pfn)))) {
                pages[pfn] = FrameWord.unshared(page);
            } else {
                return i;
            }
            words[at + i] = PteCodec.NONE;
        }
        return n;
    }

    private boolean zapOne(int mm, @VpnNo int va, int at, boolean swapped, boolean pins) {
        long pte = PteCodec.canonical(words[at]);
        if (swapped ? !PteCodec.isSwap(pte) : !ordinary(pte) || !frames.isSmallAndUncached(PteCodec.pfn(pte))) {
            return false;
        }
        if (!zapIdle) {
            k.arch.zapPte(mm, va, pte);
        }
        words[at] = PteCodec.NONE;
        if (pins) {
            k.mms.displacePin(mm, va);
        }
        if (swapped) {
            k.zap.freeSwapAndCache(swap.slot(pte));
        } else if (frames.drop(PteCodec.pfn(pte), PteCodec.isDirty(pte) && k.cache.holds(PteCodec.pfn(pte)))) {
            free(PteCodec.pfn(pte));
        }
        return true;
    }

    void free(@PfnNo int pfn) {
        if (freeClearsFlags) {
            frames.clearTagFlags(pfn);
            frames.release(pfn);
        } else {
            k.pages.free(pfn);
        }
    }
}
