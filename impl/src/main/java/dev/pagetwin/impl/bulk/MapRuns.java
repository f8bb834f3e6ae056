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
 * Speeds up fork and anonymous write faults for {@link Bulk}, which runs whole system calls. Each entry point handles a
 * <em>run</em>, up to {@code max} consecutive similar PTEs from the virtual page {@code va}, and returns its length. If
 * that is 0, the caller handles one PTE in the ordinary, slow way.
 *
 * <p>The arch code may guarantee that its hooks would do nothing. Most PTEs are then handled by a <em>fast loop</em>,
 * which calls no hook. Where it stops, one PTE is handled with the hooks, and then the fast loop goes on.
 *
 * <p>The code works directly on two inherited arrays. {@code ptes} has the PTEs of all address spaces, and {@code at},
 * {@code from} (the parent) and {@code to} (the child) are indices into it. {@code frameWords} has each frame's
 * {@code struct page} as one long.
 *
 * <p>The page tables count the present PTEs and the swap entries in each block of 512 PTEs. {@code limitToBlock} keeps
 * a run within one block, so that one update of these counters suffices. {@code countBatched} updates a statistic and
 * returns its second argument.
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
        // Pins and migration destinations are kept outside frameWords, where the fast loop would miss them.
        // wordsHoldAllState() means that none exist.
        boolean canUseFastLoop = copyHookIsNoOp && setPteAtMostInitsTags() && frames.wordsHoldAllState();
        int i = 0;
        while (i < count) {
            // A "simple" present PTE maps neither the zero page nor a part of a contpte block.
            if (canUseFastLoop && isSimplePresent(ptes[from + i])) {
                int sharedPages = shareRun(ptes, from + i, to + i, count - i, frameWords, setPteHasEffect);
                i += countBatched(FastLoop.FORK, sharedPages);
            }
            boolean copiedAnother = i < count && forkOne(mm, child, Ids.vpn(va + i), from + i, to + i);
            if (!copiedAnother) {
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
     * {@code to}. Stops at a PTE that is unlike the first PTE, at a page of a large folio, and at a page whose tags
     * need initialising. Returns the number of PTEs.
     *
     * @param hookInitsTags whether the {@code set_pte_at} hook, which this loop skips, would initialise a page's tags
     */
    private static int shareRun(long[] ptes, int from, int to, int count, long[] frameWords, boolean hookInitsTags) {
        // The PTE bits that must be equal throughout the loop: valid, PROT_NONE, special, contiguous, user and tagged.
        long exposure = PteCodec.exposure(ptes[from]);
        boolean needsTaggedPage = hookInitsTags && PteCodec.exposesTags(exposure);
        // The bits of a struct page that canShare() has to test.
        long shareMask = FrameWord.shareMask(needsTaggedPage);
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

    /** Shares one page with the child. Returns false, changing nothing, if the PTE must go the slow way. */
    private boolean forkOne(int mm, int child, @VpnNo int va, int from, int to) {
        long pte = PteCodec.canonical(ptes[from]);
        if (!isSimplePresent(pte) || ptes[to] != PteCodec.NONE) {
            return false;
        }
        long shared = PteCodec.wrprotect(pte);
        long copy = PteCodec.mkYoung(shared);
        @PfnNo int pfn = PteCodec.pfn(pte);
        if (needsSetPteHook(copy, pfn)) {
            return false;
        }
        // duplicate() adds a reference and a mapping. It refuses a large folio, and a pinned page that fork must copy.
        boolean duplicated = frames.duplicate(pfn);
        if (!duplicated) {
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
            if (!PteCodec.isSwap(pte) || ptes[to + i] != PteCodec.NONE) {
                break;
            }
            // This fails if the swap count is at its maximum.
            boolean countRaised = swap.duplicate(swap.slot(pte));
            if (!countRaised) {
                break;
            }
            // The entry loses its exclusive bit.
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

    /**
     * Simulates the first write to consecutive pages of a writable VMA, whose PTEs are empty. Returns the number of
     * pages.
     *
     * @param page the frame for the first page; the following pages get the following frames
     * @param value the data that is written to each page
     */
    int populate(int mm, @VpnNo int va, int max, @PfnNo int page, int value) {
        int at = tables.index(mm, va);
        int count = k.mms.vmaRunLength(mm, va, limitToBlock(at, max));
        byte vma = k.mms.vma(mm, va);
        boolean mte = VmaFlags.mte(vma);
        // The new PTE of every page, except for its PFN.
        long template = PteCodec.present(Ids.pfn(0), VmaFlags.prot(vma), mte, /* dirty= */ true);
        boolean canUseFastLoop = prepInitsTags && setPteAtMostInitsTags();
        // The fast loop skips the hooks, so it must zero the tags and set PG_mte_tagged in their place.
        boolean mustInitTags = mte && setPteInitsTags;
        int i = 0;
        while (i < count) {
            if (canUseFastLoop) {
                long untaggedPage = FrameWord.mapped(/* exclusive= */ true, /* dirty= */ false, value);
                long structPage = mustInitTags ? FrameWord.tagged(untaggedPage) : untaggedPage;
                int populated = mapRun(ptes, at + i, count - i, template, frameWords, page + i, structPage);
                if (mustInitTags) {
                    frames.zeroTags(Ids.pfn(page + i), populated);
                }
                i += countBatched(FastLoop.POPULATE, populated);
            }
            if (i == count) {
                break;
            }
            long pte = PteCodec.withPfn(template, Ids.pfn(page + i));
            boolean populatedAnother = populateOne(mm, Ids.vpn(va + i), pte, value);
            if (!populatedAnother) {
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
            // The template has PFN 0, so advancing it sets the PFN.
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
