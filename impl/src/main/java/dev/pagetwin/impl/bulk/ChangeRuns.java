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
 * The fast paths of {@link Bulk} for mprotect and mremap. Each handles a <em>run</em> of similar PTEs directly in the
 * raw PTE array, and returns its length; {@link PteRuns} describes the scheme. The <em>design</em>, the arch code under
 * test, may guarantee that its hooks would do nothing. A fast path then uses a <em>fast loop</em>, which calls no arch
 * hook. Otherwise it goes one PTE at a time.
 *
 * <p>For example, an mprotect to read-only meets 100 PTEs that differ only in their PFN. {@link #protect} computes the
 * new attributes once, and a fast loop combines them with each PFN.
 *
 * <p>{@code ptes} has the PTEs of all address spaces, and {@code frameWords} has each frame's {@code struct page} as
 * one long. Both are inherited. {@code limitToBlock} ends a run where its group of PTE counters ends, and
 * {@code countBatched} updates a statistic and returns its second argument.
 */
final class ChangeRuns extends PteRuns {
    /** Whether the hook for moving a PTE does nothing. */
    private final boolean moveHookIsNoOp;

    ChangeRuns(Core k, Set<Guarantee> guarantees) {
        super(k, guarantees);
        moveHookIsNoOp = guarantees.contains(Guarantee.MOVE_IDLE);
    }

    // ---- mprotect

    /** Applies the VMA's protection to present PTEs, initialising tags as needed. Returns the number processed. */
    int protect(Mprotect path, int mm, @VpnNo int va, int max) {
        int at = tables.index(mm, va);
        int count = k.mms.vmaRunLength(mm, va, limitToBlock(at, max));
        byte vma = k.mms.vma(mm, va);
        boolean canUseFastLoop = setPteAtMostInitsTags();
        boolean makesWritable = !VmaFlags.shared(vma) && VmaFlags.prot(vma) == Prot.RW;
        // The attributes (a PTE without its PFN) that were last seen, and the attributes to which mprotect changes
        // them.
        long oldAttributes = PteCodec.NONE;
        long newAttributes = PteCodec.NONE;
        int i = 0;
        while (i < count && isSimplePresent(ptes[at + i])) {
            if (PteCodec.withoutPfn(ptes[at + i]) != oldAttributes) {
                oldAttributes = PteCodec.withoutPfn(ptes[at + i]);
                newAttributes = path.changed(oldAttributes, vma, /* writable= */ true);
            }
            boolean exposesTags = PteCodec.exposesTags(newAttributes);
            if (canUseFastLoop && !exposesTags && !makesWritable && frames.noneLarge()) {
                // The new PTE does not depend on the page, so the pages need not be read.
                int rewritten = rewriteAttributes(ptes, at + i, count - i, oldAttributes, newAttributes);
                i += countBatched(FastLoop.PROTECT, rewritten);
            } else if (canUseFastLoop) {
                long requiredBits = FrameWord.requiredBits(exposesTags, makesWritable);
                int rewritten = rewriteAttributes(
                        ptes, at + i, count - i, oldAttributes, newAttributes, frameWords, requiredBits);
                i += countBatched(FastLoop.PROTECT_BY_PAGE, rewritten);
            }
            // If the attributes are still the same, no fast loop could handle this PTE.
            if (i < count && PteCodec.withoutPfn(ptes[at + i]) == oldAttributes) {
                if (!protectOne(mm, Ids.vpn(va + i), at + i, path.changed(ptes[at + i], vma))) {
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
     * The fast loop that also reads each page: it also stops at a page of a large folio, and at a page that lacks one
     * of the {@code requiredBits}. The new PTE may require the page to be tagged, or to be exclusive. Returns the
     * number of PTEs that it has rewritten.
     */
    private static int rewriteAttributes(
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

    /** Moves PTEs of one kind to an empty destination. Returns the number moved. */
    int move(int mm, @VpnNo int va, @VpnNo int destination, int max) {
        int from = tables.index(mm, va);
        int to = tables.index(mm, destination);
        // The PTE counters are kept for each block of PTEs, so a run must stay in one block at both source and
        // destination.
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
                    : kindRunLength(ptes, from, count, PteCodec.kind(firstPte));
            i = countBatched(FastLoop.MOVE, emptyRunLength(ptes, to, alike));
            System.arraycopy(ptes, from, ptes, to, i);
            Arrays.fill(ptes, from, from + i, PteCodec.NONE);
        }
        while (i < count && moveOne(mm, Ids.vpn(va + i), Ids.vpn(destination + i), swapped, anyPins)) {
            i++;
        }
        // The code above has written the raw array. Bring the PTE counters up to date.
        tables.changedAll(from, firstPte, PteCodec.NONE, i);
        tables.changedAll(to, PteCodec.NONE, firstPte, i);
        return i;
    }

    /** The number of consecutive PTEs of this {@link PteCodec#kind}. */
    private static int kindRunLength(long[] ptes, int at, int count, long kind) {
        int i = 0;
        while (i < count && PteCodec.kind(ptes[at + i]) == kind) {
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
     * Moves one PTE. Returns false, changing nothing, if it is not of the run's kind or the destination is populated.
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
            // A page that was pinned here is no longer at the address of its pin.
            k.mms.displacePin(mm, va);
        }
        if (!moveHookIsNoOp) {
            k.arch.movePte(mm, va, destination, pte);
        }
        return true;
    }
}
