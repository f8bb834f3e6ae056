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

/**
 * The fast paths of {@link Bulk} for fork and for anonymous write faults. Each handles a <em>run</em> of similar PTEs
 * directly in the raw PTE array, and returns its length; {@link PteRuns} describes the scheme. A <em>fast loop</em>
 * calls no arch hook. Where it stops, one PTE is handled with the hooks, and then the fast loop goes on.
 *
 * <p>{@code ptes} has the PTEs of all address spaces, and {@code frameWords} has each frame's {@code struct page} as
 * one long. Both are inherited. {@code at}, {@code from} (the parent) and {@code to} (the child) are indices into
 * {@code ptes}. {@code limitToBlock} ends a run where its group of PTE counters ends, and {@code countBatched} updates
 * a statistic and returns its second argument.
 */
final class MapRuns extends PteRuns {
    /** Whether the hook for copying a PTE does nothing. */
    private final boolean copyHookIsNoOp;

    /** Whether the hook for a new page only zeroes its tags, and only if asked to. */
    private final boolean prepInitsTags;

    MapRuns(Core k, Set<Guarantee> guarantees) {
        super(k, guarantees);
        copyHookIsNoOp = guarantees.contains(Guarantee.COPY_IDLE);
        prepInitsTags = guarantees.contains(Guarantee.PREPARE_INITS_TAGS);
    }

    // ---- fork

    /** Copies present PTEs and swap entries of private VMAs to the child's empty PTEs. Returns the number copied. */
    int fork(int mm, int child, @VpnNo int va, int max) {
        int from = tables.index(mm, va);
        int to = tables.index(child, va);
        int count = k.mms.countCopiedByFork(mm, va, limitToBlock(to, limitToBlock(from, max)));
        long firstPte = ptes[from];
        if (PteCodec.isSwap(firstPte)) {
            return forkSwapped(mm, child, va, count);
        }
        boolean canUseFastLoop = copyHookIsNoOp && setPteAtMostInitsTags() && frames.wordsHoldAllState();
        int i = 0;
        while (i < count) {
            if (canUseFastLoop && isSimplePresent(ptes[from + i])) {
                int sharedPages = shareRun(ptes, from + i, to + i, count - i, frameWords, setPteHasEffect);
                i += countBatched(FastLoop.FORK, sharedPages);
            }
            if (i == count || !forkOne(mm, child, Ids.vpn(va + i), from + i, to + i)) {
                break;
            }
            i++;
        }
        // The loop has written the raw arrays. Bring the range of mapped PFNs and the PTE counters up to date.
        tables.inheritPfnBounds(child, mm);
        tables.changedAll(to, PteCodec.NONE, firstPte, i);
        return i;
    }

    /**
     * The fast loop of fork: write-protects the parent's PTEs at {@code from}, and copies them to the child's at
     * {@code to}. Stops at a PTE that differs from the first PTE in its kind or its access to tags, and at a page that
     * is large or needs its tags initialised. Returns the number of PTEs.
     */
    private static int shareRun(long[] ptes, int from, int to, int count, long[] frameWords, boolean needsSetPteHook) {
        // The "exposure" is the bits of a PTE that give its kind, and say whether it allows access to tags.
        long exposure = PteCodec.exposure(ptes[from]);
        long shareMask = FrameWord.shareMask(needsSetPteHook && PteCodec.exposesTags(exposure));
        for (int i = 0; i < count; i++) {
            long pte = ptes[from + i];
            if (PteCodec.exposure(pte) != exposure || ptes[to + i] != PteCodec.NONE) {
                return i;
            }
            int pfn = PteCodec.pfn(pte);
            long structPage = frameWords[pfn];
            if (!FrameWord.canShare(structPage, shareMask)) {
                return i;
            }
            // The page gets one more reference and one more mapping, and is no longer exclusive.
            frameWords[pfn] = FrameWord.shared(structPage);
            long shared = PteCodec.wrprotect(pte);
            ptes[from + i] = shared;
            ptes[to + i] = PteCodec.mkYoung(shared);
        }
        return count;
    }

    /** Shares one page with the child. Returns false, changing nothing, if that needs the full step. */
    private boolean forkOne(int mm, int child, @VpnNo int va, int from, int to) {
        long pte = PteCodec.canonical(ptes[from]);
        if (!isSimplePresent(pte) || ptes[to] != PteCodec.NONE) {
            return false;
        }
        long shared = PteCodec.wrprotect(pte);
        long copy = PteCodec.mkYoung(shared);
        @PfnNo int pfn = PteCodec.pfn(pte);
        // duplicate() adds a reference and a mapping, or returns false if the page cannot simply be shared.
        if (needsSetPteHook(copy, pfn) || !frames.duplicate(pfn)) {
            return false;
        }
        ptes[from] = shared;
        ptes[to] = copy;
        if (!copyHookIsNoOp) {
            k.arch.copyPte(mm, child, va, copy);
        }
        return true;
    }

    /** Copies a run of swap entries to the child, and raises their swap counts. Returns their number. */
    private int forkSwapped(int mm, int child, @VpnNo int va, int count) {
        int from = tables.index(mm, va);
        int to = tables.index(child, va);
        long firstPte = ptes[from];
        int i = 0;
        for (; i < count; i++) {
            long pte = ptes[from + i];
            if (!PteCodec.isSwap(pte) || ptes[to + i] != PteCodec.NONE || !swap.duplicate(swap.slot(pte))) {
                break;
            }
            long shared = PteCodec.swapShared(pte);
            ptes[from + i] = shared;
            ptes[to + i] = shared;
            if (!copyHookIsNoOp) {
                k.arch.copyPte(mm, child, Ids.vpn(va + i), shared);
            }
        }
        tables.changedAll(to, PteCodec.NONE, firstPte, i);
        return i;
    }

    // ---- first writes

    /** Faults in and writes consecutive frames at empty PTEs of a writable VMA. Returns the number of pages. */
    int populate(int mm, @VpnNo int va, int max, @PfnNo int page, int value) {
        int at = tables.index(mm, va);
        int count = k.mms.vmaRunLength(mm, va, limitToBlock(at, max));
        byte vma = k.mms.vma(mm, va);
        boolean mte = VmaFlags.mte(vma);
        // The new PTE of every page, except for its PFN.
        long template = PteCodec.present(Ids.pfn(0), VmaFlags.prot(vma), mte, /* dirty= */ true);
        boolean canUseFastLoop = prepInitsTags && setPteAtMostInitsTags();
        boolean tagged = mte && setPteInitsTags;
        int i = 0;
        while (i < count) {
            if (canUseFastLoop) {
                long mapped = FrameWord.mapped(/* exclusive= */ true, /* dirty= */ false, value);
                long word = tagged ? FrameWord.tagged(mapped) : mapped;
                int populated = mapRun(ptes, at + i, count - i, template, frameWords, page + i, word);
                if (tagged) {
                    frames.zeroTags(Ids.pfn(page + i), populated);
                }
                i += countBatched(FastLoop.POPULATE, populated);
            }
            if (i == count || !populateOne(mm, Ids.vpn(va + i), PteCodec.withPfn(template, Ids.pfn(page + i)), value)) {
                break;
            }
            i++;
        }
        // The loop has written the raw arrays. Bring the range of mapped PFNs and the PTE counters up to date.
        tables.widenPfnBounds(mm, page, i);
        tables.changedAll(at, PteCodec.NONE, template, i);
        return i;
    }

    /**
     * The fast loop of populate: maps consecutive unused frames from {@code page} at empty PTEs. Returns their number.
     *
     * @param template the new PTE, with PFN 0
     * @param mapped the {@code struct page} that each frame gets
     */
    private static int mapRun(long[] ptes, int at, int count, long template, long[] frameWords, int page, long mapped) {
        for (int i = 0; i < count; i++) {
            if (ptes[at + i] != PteCodec.NONE || frameWords[page + i] != FrameWord.UNUSED) {
                return i;
            }
            ptes[at + i] = PteCodec.advance(template, page + i);
            frameWords[page + i] = mapped;
        }
        return count;
    }

    /** Allocates, maps and writes one page, with all hooks. Returns false if its PTE or frame is in use. */
    private boolean populateOne(int mm, @VpnNo int va, long pte, int value) {
        int at = tables.index(mm, va);
        @PfnNo int pfn = PteCodec.pfn(pte);
        if (ptes[at] != PteCodec.NONE || !frames.isFree(pfn)) {
            return false;
        }
        frames.allocate(pfn);
        k.arch.prepNewPage(pfn, /* zero= */ true, PteCodec.isTagged(pte));
        frames.setAnonExclusive(pfn, true);
        frames.addRmap(pfn);
        if (needsSetPteHook(pte, pfn)) {
            k.arch.setPte(mm, va, pte);
        }
        ptes[at] = pte;
        frames.setData(pfn, value);
        return true;
    }
}
