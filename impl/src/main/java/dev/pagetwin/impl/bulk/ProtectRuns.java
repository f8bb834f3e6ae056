package dev.pagetwin.impl.bulk;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.Guarantee;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.page.FrameWord;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.impl.path.vma.Mprotect;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.VpnNo;
import java.util.Set;

/**
 * The fast path of mprotect.
 *
 * <p>A PTE's attributes are all its bits except the PFN. If 100 PTEs have the same attributes, the new ones are
 * computed only once, and a fast loop combines them with each PFN.
 */
final class ProtectRuns extends PteRuns {
    ProtectRuns(Core k, Set<Guarantee> guarantees) {
        super(k, guarantees);
    }

    /**
     * Applies the VMA's protection to up to {@code max} present PTEs. Returns their number; if that is 0, the caller
     * must take a single step.
     */
    int protect(Mprotect mprotect, int mm, @VpnNo int va, int max) {
        int at = tables.index(mm, va);
        int count = k.mms.vmaRunLength(mm, va, limitToBlock(at, max));
        byte vma = k.mms.vma(mm, va);
        // A fast loop skips the set_pte_at hook, so we must know that the hook does nothing but initialise tags.
        boolean canUseFastLoop = setPteHookAtMostInitsTags();
        // In a private VMA, only a page with PageAnonExclusive may become writable. Others need copy-on-write.
        boolean needsExclusivePage = !VmaFlags.shared(vma) && VmaFlags.prot(vma) == Prot.RW;
        long oldAttributes = PteCodec.NONE;
        long newAttributes = PteCodec.NONE;
        int i = 0;
        while (i < count && isPresentNonContpte(ptes[at + i])) {
            if (PteCodec.withoutPfn(ptes[at + i]) != oldAttributes) {
                oldAttributes = PteCodec.withoutPfn(ptes[at + i]);
                // Assume that the page may become writable. The fast loop checks that for each page, where necessary.
                newAttributes = mprotect.withVmaProtection(oldAttributes, vma, /* writable= */ true);
            }
            if (canUseFastLoop) {
                i += runFastLoop(at + i, count - i, oldAttributes, newAttributes, needsExclusivePage);
            }
            // A PTE that still has the old attributes was refused by the fast loop, or no fast loop ran.
            boolean needsHooks = i < count && PteCodec.withoutPfn(ptes[at + i]) == oldAttributes;
            if (needsHooks) {
                long newPte = mprotect.withVmaProtection(ptes[at + i], vma);
                boolean written = protectOne(mm, Ids.vpn(va + i), at + i, newPte);
                if (!written) {
                    break;
                }
                i++;
            }
        }
        return i;
    }

    private int runFastLoop(int at, int count, long oldAttributes, long newAttributes, boolean needsExclusivePage) {
        // If the new PTE gives access to tags, the page's tags must have been initialised.
        boolean needsTaggedPage = PteCodec.exposesTags(newAttributes);
        if (!needsTaggedPage && !needsExclusivePage && frames.noneLarge()) {
            // The new PTE does not depend on the page, so the pages need not be read.
            int rewritten = rewriteAttributes(ptes, at, count, oldAttributes, newAttributes);
            addToStatistics(FastLoop.PROTECT, rewritten);
            return rewritten;
        }
        long requiredFlags = FrameWord.requiredFlags(needsTaggedPage, needsExclusivePage);
        int rewritten = rewriteAttributesCheckingPages(
                ptes, at, count, oldAttributes, newAttributes, frameWords, requiredFlags);
        addToStatistics(FastLoop.PROTECT_BY_PAGE, rewritten);
        return rewritten;
    }

    /**
     * The fast loop that reads only PTEs: changes the attributes of consecutive PTEs, and stops at a PTE that
     * does not have {@code oldAttributes}. Returns the number of PTEs changed.
     */
    private static int rewriteAttributes(long[] ptes, int at, int count, long oldAttributes, long newAttributes) {
        for (int i = at; i < at + count; i++) {
            if (PteCodec.withoutPfn(ptes[i]) != oldAttributes) {
                return i - at;
            }
            ptes[i] = PteCodec.withPfnOf(newAttributes, ptes[i]);
        }
        return count;
    }

    /**
     * Like {@link #rewriteAttributes}, but also stops at a page of a large folio, and at a page that lacks a required
     * flag.
     *
     * @param requiredFlags {@code PG_mte_tagged}, {@code PageAnonExclusive}, both or neither
     */
    private static int rewriteAttributesCheckingPages(
            long[] ptes,
            int at,
            int count,
            long oldAttributes,
            long newAttributes,
            long[] frameWords,
            long requiredFlags) {
        for (int i = at; i < at + count; i++) {
            long pte = ptes[i];
            if (PteCodec.withoutPfn(pte) != oldAttributes
                    || !FrameWord.canChangeProtection(frameWords[PteCodec.pfn(pte)], requiredFlags)) {
                return i - at;
            }
            ptes[i] = PteCodec.withPfnOf(newAttributes, pte);
        }
        return count;
    }

    /**
     * Writes one PTE, and initialises its page's tags if needed. Returns false, changing nothing, for a large folio or
     * if another task is initialising the tags.
     */
    private boolean protectOne(int mm, @VpnNo int va, int at, long newPte) {
        @PfnNo int pfn = PteCodec.pfn(newPte);
        if (frames.order(pfn) > 0) {
            return false;
        }
        if (PteCodec.exposesTags(newPte) && !frames.tagged(pfn)) {
            if (frames.tagsLocked(pfn)) {
                return false;
            }
            k.arch.clearTags(pfn);
            k.arch.setPte(mm, va, newPte);
        } else if (needsSetPteHook(newPte, pfn)) {
            k.arch.setPte(mm, va, newPte);
        }
        ptes[at] = newPte;
        return true;
    }
}
