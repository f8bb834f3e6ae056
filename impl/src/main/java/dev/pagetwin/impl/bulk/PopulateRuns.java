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
 * The fast path of anonymous write faults. Its fast loop runs if the design guarantees that its hooks only initialise
 * tags.
 */
final class PopulateRuns extends PteRuns {
    private final boolean newPageHookOnlyInitsTags;

    PopulateRuns(Core k, Set<Guarantee> guarantees) {
        super(k, guarantees);
        newPageHookOnlyInitsTags = guarantees.contains(Guarantee.PREPARE_INITS_TAGS);
    }

    /**
     * Simulates the first write to up to {@code max} pages of a writable VMA, from the virtual page {@code va} on.
     * Stops at a PTE or frame that is in use. Returns the number of pages. If that is 0, the caller must take an
     * ordinary fault.
     *
     * @param page the frame for the first page; the following pages get the following frames
     */
    int populate(int mm, @VpnNo int va, int max, @PfnNo int page, int value) {
        int at = tables.index(mm, va);
        // Staying in one block of 512 PTEs lets us update its counters just once.
        int count = k.mms.vmaRunLength(mm, va, limitToBlock(at, max));
        byte vma = k.mms.vma(mm, va);
        boolean mte = VmaFlags.mte(vma);
        long template = PteCodec.present(Ids.pfn(0), VmaFlags.prot(vma), mte, /* dirty= */ true);
        boolean canUseFastLoop = newPageHookOnlyInitsTags && setPteHookAtMostInitsTags();
        // The fast loop skips the hooks, so it must zero the tags and set PG_mte_tagged in their place.
        boolean mustInitTags = mte && setPteInitsTags;
        int i = 0;
        while (i < count) {
            if (canUseFastLoop) {
                i += runFastLoop(at + i, count - i, template, Ids.pfn(page + i), value, mustInitTags);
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
        // The loop has written the raw arrays, so update the PFN bounds and the PTE counters.
        tables.widenPfnBounds(mm, page, i);
        tables.updatePteCounts(at, PteCodec.NONE, template, i);
        return i;
    }

    private int runFastLoop(int at, int count, long template, @PfnNo int page, int value, boolean mustInitTags) {
        long untaggedPage = FrameWord.ofNewPage(/* exclusive= */ true, /* dirty= */ false, value);
        long structPage = mustInitTags ? FrameWord.withTagFlags(untaggedPage) : untaggedPage;
        int populated = mapPages(ptes, at, count, template, frameWords, page, structPage);
        if (mustInitTags) {
            frames.zeroTagsUnreported(page, populated);
        }
        addToStatistics(FastLoop.POPULATE, populated);
        return populated;
    }

    /**
     * The fast loop: maps consecutive unused frames from {@code page} at empty PTEs. Returns their number.
     *
     * @param structPage the {@code struct page} that each frame gets
     */
    private static int mapPages(
            long[] ptes, int at, int count, long template, long[] frameWords, int page, long structPage) {
        for (int i = 0; i < count; i++) {
            if (ptes[at + i] != PteCodec.NONE || frameWords[page + i] != FrameWord.UNUSED) {
                return i;
            }
            // The template has PFN 0, so advancing it sets the PFN.
            ptes[at + i] = PteCodec.advance(template, page + i);
            frameWords[page + i] = structPage;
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
