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
import java.util.Arrays;
import java.util.Set;

/**
 * Speeds up mprotect and mremap for {@link Bulk}, which runs whole system calls. Each entry point handles a
 * <em>run</em>, up to {@code max} consecutive similar PTEs from the virtual page {@code va}, and returns its length. If
 * that is 0, the caller handles one PTE in the ordinary, slow way.
 *
 * <p>The arch code may guarantee that its hooks would do nothing. Most PTEs are then handled by a <em>fast loop</em>,
 * which calls no hook. The other PTEs go through {@link #protectOne} or {@link #moveOne}, which call the hooks.
 *
 * <p>The code works directly on two inherited arrays. {@code ptes} has the PTEs of all address spaces, and {@code at},
 * {@code from} and {@code to} are indices into it. {@code frameWords} has each frame's {@code struct page} as one long.
 *
 * <p>The page tables count the present PTEs and the swap entries in each block of 512 PTEs. {@code limitToBlock} keeps
 * a run within one block, so that one update of these counters suffices. {@code countBatched} updates a statistic and
 * returns its second argument.
 */
final class ChangeRuns extends PteRuns {
    /** Whether the hook for moving a PTE does nothing. */
    private final boolean moveHookIsNoOp;

    ChangeRuns(Core k, Set<Guarantee> guarantees) {
        super(k, guarantees);
        moveHookIsNoOp = guarantees.contains(Guarantee.MOVE_IDLE);
    }

    // ---- mprotect

    /**
     * Applies the VMA's protection to present PTEs, initialising tags as needed. Returns the number processed.
     *
     * <p>A PTE's <em>attributes</em> are all its bits except the PFN. If 100 PTEs have the same attributes, their new
     * attributes are computed only once, and a fast loop combines them with each PFN.
     */
    int protect(Mprotect path, int mm, @VpnNo int va, int max) {
        int at = tables.index(mm, va);
        int count = k.mms.vmaRunLength(mm, va, limitToBlock(at, max));
        byte vma = k.mms.vma(mm, va);
        // A fast loop skips the set_pte_at hook, and leaves the pages whose tags need initialising to protectOne().
        boolean canUseFastLoop = setPteAtMostInitsTags();
        // In a private VMA, only a page with PageAnonExclusive may become writable. Others need copy-on-write.
        boolean needsExclusivePage = !VmaFlags.shared(vma) && VmaFlags.prot(vma) == Prot.RW;
        // The attributes that were last seen, and the attributes to which mprotect changes them.
        long oldAttributes = PteCodec.NONE;
        long newAttributes = PteCodec.NONE;
        int i = 0;
        // A "simple" present PTE maps neither the zero page nor a part of a contpte block.
        while (i < count && isSimplePresent(ptes[at + i])) {
            if (PteCodec.withoutPfn(ptes[at + i]) != oldAttributes) {
                oldAttributes = PteCodec.withoutPfn(ptes[at + i]);
                // Assume that the page may become writable. The fast loop checks that for each page, where necessary.
                newAttributes = path.withVmaProtection(oldAttributes, vma, /* writable= */ true);
            }
            // If the new PTE gives access to tags, the page's tags must have been initialised.
            boolean needsTaggedPage = PteCodec.exposesTags(newAttributes);
            if (canUseFastLoop && !needsTaggedPage && !needsExclusivePage && frames.noneLarge()) {
                // The new PTE does not depend on the page, so the pages need not be read.
                int rewritten = rewriteAttributes(ptes, at + i, count - i, oldAttributes, newAttributes);
                i += countBatched(FastLoop.PROTECT, rewritten);
            } else if (canUseFastLoop) {
                long requiredBits = FrameWord.requiredBits(needsTaggedPage, needsExclusivePage);
                int rewritten = rewriteAttributesCheckingPages(
                        ptes, at + i, count - i, oldAttributes, newAttributes, frameWords, requiredBits);
                i += countBatched(FastLoop.PROTECT_BY_PAGE, rewritten);
            }
            // If the next PTE has other attributes, the next round deals with it. If it has the same attributes, then
            // no fast loop ran, or the fast loop refused its page. Such a PTE is handled alone.
            if (i < count && PteCodec.withoutPfn(ptes[at + i]) == oldAttributes) {
                long newPte = path.withVmaProtection(ptes[at + i], vma);
                boolean written = protectOne(mm, Ids.vpn(va + i), at + i, newPte);
                if (!written) {
                    break;
                }
                i++;
            }
        }
        return i;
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
     * @param requiredBits says whether a page must have {@code PG_mte_tagged}, {@code PageAnonExclusive} or both
     */
    private static int rewriteAttributesCheckingPages(
            long[] ptes,
            int at,
            int count,
            long oldAttributes,
            long newAttributes,
            long[] frameWords,
            long requiredBits) {
        for (int i = at; i < at + count; i++) {
            long pte = ptes[i];
            if (PteCodec.withoutPfn(pte) != oldAttributes
                    || !FrameWord.hasRequiredBits(frameWords[PteCodec.pfn(pte)], requiredBits)) {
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
    private boolean protectOne(int mm, @VpnNo int va, int at, long target) {
        @PfnNo int pfn = PteCodec.pfn(target);
        if (frames.order(pfn) > 0) {
            return false;
        }
        if (PteCodec.exposesTags(target) && !frames.tagged(pfn)) {
            if (frames.tagsLocked(pfn)) {
                return false;
            }
            k.arch.clearTags(pfn);
            k.arch.setPte(mm, va, target);
        } else if (needsSetPteHook(target, pfn)) {
            k.arch.setPte(mm, va, target);
        }
        ptes[at] = target;
        return true;
    }

    // ---- mremap

    /**
     * Moves PTEs to an empty destination. They are all present or all swap entries, like the first PTE. Returns the
     * number moved.
     */
    int move(int mm, @VpnNo int va, @VpnNo int destination, int max) {
        int from = tables.index(mm, va);
        int to = tables.index(mm, destination);
        // The run must stay within one block of 512 PTEs at both source and destination.
        int count = limitToBlock(to, limitToBlock(from, max));
        boolean anyPins = !k.mms.noPins();
        long firstPte = ptes[from];
        boolean swapped = PteCodec.isSwap(firstPte);
        if (!swapped && !isSimplePresent(firstPte)) {
            return 0;
        }
        int i = 0;
        boolean canUseFastLoop = !anyPins && moveHookIsNoOp && (swapped || frames.noneLarge());
        if (canUseFastLoop) {
            // The fast loop: one array copy, as far as the source PTEs are alike and the destination is empty.
            int alike = swapped
                    ? swapRunLength(ptes, from, count, firstPte)
                    : kindRunLength(ptes, from, count, PteCodec.mappingBits(firstPte));
            i = countBatched(FastLoop.MOVE, emptyRunLength(ptes, to, alike));
            System.arraycopy(ptes, from, ptes, to, i);
            Arrays.fill(ptes, from, from + i, PteCodec.NONE);
        }
        for (; i < count; i++) {
            boolean moved = moveOne(mm, Ids.vpn(va + i), Ids.vpn(destination + i), swapped, anyPins);
            if (!moved) {
                break;
            }
        }
        // The code above has written the raw array. Bring the PTE counters up to date.
        tables.changedAll(from, firstPte, PteCodec.NONE, i);
        tables.changedAll(to, PteCodec.NONE, firstPte, i);
        return i;
    }

    /** The number of consecutive PTEs whose valid, PROT_NONE, special and contiguous bits equal {@code kind}. */
    private static int kindRunLength(long[] ptes, int at, int count, long kind) {
        int i = 0;
        while (i < count && PteCodec.mappingBits(ptes[at + i]) == kind) {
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
                swapped ? PteCodec.isSwap(pte) : isSimplePresent(pte) && frames.order(PteCodec.pfn(pte)) == 0;
        if (!belongsToRun || ptes[to] != PteCodec.NONE) {
            return false;
        }
        ptes[from] = PteCodec.NONE;
        ptes[to] = pte;
        if (anyPins) {
            // If a page was pinned through this address, record that it has moved away.
            k.mms.displacePin(mm, va);
        }
        if (!moveHookIsNoOp) {
            k.arch.movePte(mm, va, destination, pte);
        }
        return true;
    }
}
