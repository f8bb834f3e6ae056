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
 * The fast path of fork. A run consists either of swap entries, or of present PTEs of order-0 pages and whole contpte
 * blocks.
 *
 * <p>{@code from} is the index of the parent's PTE in {@code ptes}, and {@code to} that of the child's.
 */
final class ForkRuns extends PteRuns {
    private final boolean copyHookIsNoOp;

    ForkRuns(Core k, Set<Guarantee> guarantees) {
        super(k, guarantees);
        copyHookIsNoOp = guarantees.contains(Guarantee.COPY_IDLE);
    }

    /**
     * Copies up to {@code max} PTEs of private VMAs to the child's empty PTEs. Returns their number; if that is 0, the
     * caller must take a single step.
     */
    int fork(int mm, int child, @VpnNo int va, int max) {
        int from = tables.index(mm, va);
        int to = tables.index(child, va);
        // Staying in one block lets us update its counters just once.
        int count = k.mms.countCopiedByFork(mm, va, limitToBlock(to, limitToBlock(from, max)));
        long firstPte = ptes[from];
        if (PteCodec.isSwap(firstPte)) {
            return forkSwapped(mm, child, va, count);
        }
        // The fast loop reads only frameWords, which shows neither pins nor migration destinations.
        boolean canUseFastLoop = copyHookIsNoOp && setPteHookAtMostInitsTags() && frames.noPinsOrMigrations();
        int i = 0;
        while (i < count) {
            if (canUseFastLoop && isPresentNonContpte(ptes[from + i])) {
                int sharedPages = shareRun(ptes, from + i, to + i, count - i, frameWords, setPteHasEffect);
                addToStatistics(FastLoop.FORK, sharedPages);
                i += sharedPages;
            }
            if (canUseFastLoop && count - i >= k.geometry.cont() && forkBlock(mm, Ids.vpn(va + i), from + i, to + i)) {
                i += k.geometry.cont();
            } else if (i < count && forkOne(mm, child, Ids.vpn(va + i), from + i, to + i)) {
                i++;
            } else {
                break;
            }
        }
        // The loop has written the raw arrays, so update the PFN bounds and the PTE counters.
        tables.inheritPfnBounds(child, mm);
        tables.updatePteCounts(to, PteCodec.NONE, firstPte, i);
        return i;
    }

    /**
     * The fast loop of fork: write-protects the parent's PTEs at {@code from}, and copies them to the child's at
     * {@code to}. Stops at a PTE that is unlike the first PTE, at a PTE that the child has already, and at a page that
     * is in a large folio, needs its tags initialised, or has a high count. Returns the number of PTEs.
     *
     * @param hookInitsTags whether the {@code set_pte_at} hook, which this loop skips, would initialise a page's tags
     */
    private int shareRun(long[] ptes, int from, int to, int count, long[] frameWords, boolean hookInitsTags) {
        // The PTE bits that must be equal throughout the loop: valid, PROT_NONE, special, contiguous, user and tagged.
        long commonBits = PteCodec.exposure(ptes[from]);
        boolean needsTaggedPage = hookInitsTags && PteCodec.exposesTags(commonBits);
        long requiredFlags = FrameWord.requiredFlags(needsTaggedPage, /* exclusive= */ false);
        long highCounts = frames.highCounts();
        for (int i = 0; i < count; i++) {
            long pte = ptes[from + i];
            if (PteCodec.exposure(pte) != commonBits || ptes[to + i] != PteCodec.NONE) {
                return i;
            }
            int pfn = PteCodec.pfn(pte);
            long structPage = frameWords[pfn];
            if (!FrameWord.canShare(structPage, requiredFlags, highCounts)) {
                return i;
            }
            frameWords[pfn] = FrameWord.afterSharing(structPage);
            long shared = PteCodec.wrprotect(pte);
            ptes[from + i] = shared;
            ptes[to + i] = PteCodec.mkYoung(shared);
        }
        return count;
    }

    /**
     * Shares the pages of a contpte block, if the child's PTEs would fold. As after single steps, the child's block is
     * folded and the parent's is not.
     */
    private boolean forkBlock(int mm, @VpnNo int va, int from, int to) {
        int size = k.geometry.cont();
        long first = ptes[from];
        @PfnNo int pfn = PteCodec.pfn(first);
        boolean beginsBlock = size > 1 && ((va | pfn) & (size - 1)) == 0;
        if (!beginsBlock || !PteCodec.isPresent(first) || !PteCodec.isValid(first)) {
            return false;
        }
        if (frames.pages(pfn) < size || k.mms.isPmdMapped(mm, va)) {
            return false;
        }
        long gathered = first;
        for (int i = 0; i < size; i++) {
            long pte = ptes[from + i];
            boolean isAlike = PteCodec.common(pte) == PteCodec.advance(PteCodec.common(first), i);
            if (!isAlike || ptes[to + i] != PteCodec.NONE || needsSetPteHook(pte, Ids.pfn(pfn + i))) {
                return false;
            }
            gathered = PteCodec.withFlagsOf(gathered, pte);
        }
        long shared = PteCodec.wrprotect(gathered);
        long copy = PteCodec.withCont(PteCodec.mkYoung(shared));
        for (int i = 0; i < size; i++) {
            ptes[from + i] = PteCodec.isCont(first) ? PteCodec.advance(shared, i) : PteCodec.wrprotect(ptes[from + i]);
            ptes[to + i] = PteCodec.advance(copy, i);
        }
        frames.shareWithChild(pfn, size);
        return true;
    }

    /** Shares one page with the child. Returns false, changing nothing, if the PTE must go the slow way. */
    private boolean forkOne(int mm, int child, @VpnNo int va, int from, int to) {
        long pte = PteCodec.canonical(ptes[from]);
        if (!isPresentNonContpte(pte) || ptes[to] != PteCodec.NONE) {
            return false;
        }
        long shared = PteCodec.wrprotect(pte);
        long copy = PteCodec.mkYoung(shared);
        @PfnNo int pfn = PteCodec.pfn(pte);
        if (needsSetPteHook(copy, pfn)) {
            return false;
        }
        // This adds a reference and a mapping. It refuses a large folio, and a pinned page that fork must copy.
        boolean pageIsShared = frames.tryShareWithChild(pfn);
        if (!pageIsShared) {
            return false;
        }
        ptes[from] = shared;
        ptes[to] = copy;
        if (!copyHookIsNoOp) {
            k.arch.copyPte(mm, child, va, copy);
        }
        return true;
    }

    /** Returns the number of swap entries copied. */
    private int forkSwapped(int mm, int child, @VpnNo int va, int count) {
        int from = tables.index(mm, va);
        int to = tables.index(child, va);
        long firstPte = ptes[from];
        int i = 0;
        for (; i < count; i++) {
            long pte = ptes[from + i];
            if (!PteCodec.isSwap(pte) || ptes[to + i] != PteCodec.NONE) {
                break;
            }
            swap.duplicate(swap.slot(pte));
            long shared = PteCodec.swapShared(pte);
            ptes[from + i] = shared;
            ptes[to + i] = shared;
            if (!copyHookIsNoOp) {
                k.arch.copyPte(mm, child, Ids.vpn(va + i), shared);
            }
        }
        tables.updatePteCounts(to, PteCodec.NONE, firstPte, i);
        return i;
    }
}
