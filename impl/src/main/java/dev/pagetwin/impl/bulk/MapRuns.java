package dev.pagetwin.impl.bulk;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.Guarantee;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.page.FrameWord;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.VpnNo;
import java.util.Set;

/** Batched fast paths for fork and anonymous write faults. */
final class MapRuns extends PteRuns {
    private final boolean copyIdle;
    private final boolean prepInitsTags;

    MapRuns(Core k, Set<Guarantee> design) {
        super(k, design);
        copyIdle = design.contains(Guarantee.COPY_IDLE);
        prepInitsTags = design.contains(Guarantee.PREPARE_INITS_TAGS);
    }

    // ---- fork

    /** Copies present PTEs and swap entries of private VMAs to the child's empty PTEs. Returns the number copied. */
    int fork(int mm, int child, @VpnNo int va, int max) {
        int from = tables.index(mm, va);
        int to = tables.index(child, va);
        int n = k.mms.copied(mm, va, room(to, room(from, max)));
        long first = words[from];
        if (PteCodec.isSwap(first)) {
            return forkSwapped(mm, child, va, n);
        }
        boolean quick = copyIdle && hookAffectsTaggedOnly() && frames.wordsHoldAllState();
        int i = 0;
        while (i < n) {
            if (quick && ordinary(words[from + i])) {
                i += countBatched(FastLoop.FORK, share(words, from + i, to + i, n - i, pages, setPteHasEffect));
            }
            if (i == n || !forkOne(mm, child, Ids.vpn(va + i), from + i, to + i)) {
                break;
            }
            i++;
        }
        tables.inheritPfnBounds(child, mm);
        tables.changedAll(to, PteCodec.NONE, first, i);
        return i;
    }

    /** Copies PTEs with the same tag access as the first, for unpinned pages that need no tag initialisation. */
    private static int share(long[] words, int from, int to, int n, long[] pages, boolean hookApplies) {
        long exposure = PteCodec.exposure(words[from]);
        long sharing = FrameWord.shareMask(hookApplies && PteCodec.exposesTags(exposure));
        for (int i = 0; i < n; i++) {
            long pte = words[from + i];
            if (PteCodec.exposure(pte) != exposure || words[to + i] != PteCodec.NONE) {
                return i;
            }
            int pfn = PteCodec.pfn(pte);
            long page = pages[pfn];
            if (!FrameWord.canShare(page, sharing)) {
                return i;
            }
            pages[pfn] = FrameWord.shared(page);
            long shared = PteCodec.wrprotect(pte);
            words[from + i] = shared;
            words[to + i] = PteCodec.mkYoung(shared);
        }
        return n;
    }

    private boolean forkOne(int mm, int child, @VpnNo int va, int from, int to) {
        long pte = PteCodec.canonical(words[from]);
        if (!ordinary(pte) || words[to] != PteCodec.NONE) {
            return false;
        }
        long shared = PteCodec.wrprotect(pte);
        long copy = PteCodec.mkYoung(shared);
        @PfnNo int pfn = PteCodec.pfn(pte);
        if (hookApplies(copy, pfn) || !frames.duplicate(pfn)) {
            return false;
        }
        words[from] = shared;
        words[to] = copy;
        if (!copyIdle) {
            k.arch.copyPte(mm, child, va, copy);
        }
        return true;
    }

    private int forkSwapped(int mm, int child, @VpnNo int va, int n) {
        int from = tables.index(mm, va);
        int to = tables.index(child, va);
        long first = words[from];
        int i = 0;
        for (; i < n; i++) {
            long pte = words[from + i];
            if (!PteCodec.isSwap(pte) || words[to + i] != PteCodec.NONE || !swap.duplicate(swap.slot(pte))) {
                break;
            }
            long shared = PteCodec.swapShared(pte);
            words[from + i] = shared;
            words[to + i] = shared;
            if (!copyIdle) {
                k.arch.copyPte(mm, child, Ids.vpn(va + i), shared);
            }
        }
        tables.changedAll(to, PteCodec.NONE, first, i);
        return i;
    }

    // ---- first writes

    /** Faults in and writes consecutive frames at empty PTEs of a writable VMA. Returns the number of pages. */
    int populate(int mm, @VpnNo int va, int max, @PfnNo int page, int value) {
        int at = tables.index(mm, va);
        int n = k.mms.vmaRunLength(mm, va, room(at, max));
        byte vma = k.mms.vma(mm, va);
        boolean mte = VmaFlags.mte(vma);
        long entry = PteCodec.present(Ids.pfn(0), VmaFlags.prot(vma), mte, /* dirty= */ true);
        boolean quick = prepInitsTags && hookAffectsTaggedOnly();
        boolean tagged = mte && setPteInitsTags;
        int i = 0;
        while (i < n) {
            if (quick) {
                long mapped = FrameWord.mapped(/* exclusive= */ true, /* dirty= */ false, value);
                long word = tagged ? FrameWord.tagged(mapped) : mapped;
                int taken = map(words, at + i, n - i, entry, pages, page + i, word);
                if (tagged) {
                    frames.zeroTags(Ids.pfn(page + i), taken);
                }
                i += countBatched(FastLoop.POPULATE, taken);
            }
            if (i == n || !populateOne(mm, Ids.vpn(va + i), PteCodec.withPfn(entry, Ids.pfn(page + i)), value)) {
                break;
            }
            i++;
        }
        tables.widenPfnBounds(mm, page, i);
        tables.changedAll(at, PteCodec.NONE, entry, i);
        return i;
    }

    private static int map(long[] words, int at, int n, long entry, long[] pages, int page, long mapped) {
        for (int i = 0; i < n; i++) {
            if (words[at + i] != PteCodec.NONE || pages[page + i] != FrameWord.UNUSED) {
                return i;
            }
            words[at + i] = PteCodec.advance(entry, page + i);
            pages[page + i] = mapped;
        }
        return n;
    }

    private boolean populateOne(int mm, @VpnNo int va, long pte, int value) {
        int at = tables.index(mm, va);
        @PfnNo int pfn = PteCodec.pfn(pte);
        if (words[at] != PteCodec.NONE || !frames.isFree(pfn)) {
            return false;
        }
        frames.allocate(pfn);
        k.arch.prepNewPage(pfn, /* zero= */ true, PteCodec.isTagged(pte));
        frames.setAnonExclusive(pfn, true);
        frames.addRmap(pfn);
        if (hookApplies(pte, pfn)) {
            k.arch.setPte(mm, va, pte);
        }
        words[at] = pte;
        frames.setData(pfn, value);
        return true;
    }
}
