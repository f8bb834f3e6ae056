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

/** Batched fast paths for mprotect and mremap. */
final class ChangeRuns extends PteRuns {
    private final boolean moveIdle;

    ChangeRuns(Core k, Set<Guarantee> design) {
        super(k, design);
        moveIdle = design.contains(Guarantee.MOVE_IDLE);
    }

    // ---- mprotect

    /** Applies the VMA's protection to present PTEs, initialising tags as needed. Returns the number processed. */
    int protect(Mprotect path, int mm, @VpnNo int va, int max) {
        int at = tables.index(mm, va);
        int n = k.mms.vmaRunLength(mm, va, room(at, max));
        byte vma = k.mms.vma(mm, va);
        boolean quick = hookAffectsTaggedOnly();
        boolean makesWritable = !VmaFlags.shared(vma) && VmaFlags.prot(vma) == Prot.RW;
        long from = PteCodec.NONE;
        long to = PteCodec.NONE;
        int i = 0;
        while (i < n && ordinary(words[at + i])) {
            if (PteCodec.withoutPfn(words[at + i]) != from) {
                from = PteCodec.withoutPfn(words[at + i]);
                to = path.changed(from, vma, /* writable= */ true);
            }
            boolean exposes = PteCodec.exposesTags(to);
            if (quick && !exposes && !makesWritable && frames.noneLarge()) {
                i += countBatched(FastLoop.PROTECT, change(words, at + i, n - i, from, to));
            } else if (quick) {
                i += countBatched(
                        FastLoop.PROTECT_BY_PAGE,
                        change(words, at + i, n - i, from, to, pages, FrameWord.requiredBits(exposes, makesWritable)));
            }
            if (i < n && PteCodec.withoutPfn(words[at + i]) == from) {
                if (!protectOne(mm, Ids.vpn(va + i), at + i, path.changed(words[at + i], vma))) {
                    break;
                }
                i++;
            }
        }
        return i;
    }

    /** Rewrites PTEs with attributes {@code from} to {@code to}. Returns the number processed. */
    private static int change(long[] words, int at, int n, long from, long to) {
        for (int i = at; i < at + n; i++) {
            if (PteCodec.withoutPfn(words[i]) != from) {
                return i - at;
            }
            words[i] = PteCodec.withPfnOf(to, words[i]);
        }
        return n;
    }

    /**
     * Rewrites PTEs with attributes {@code from} to {@code to} while their pages pass {@link
     * FrameWord#hasRequiredBits}.
     */
    private static int change(long[] words, int at, int n, long from, long to, long[] pages, long requiredBits) {
        for (int i = at; i < at + n; i++) {
            long pte = words[i];
            if (PteCodec.withoutPfn(pte) != from
                    || !FrameWord.hasRequiredBits(pages[PteCodec.pfn(pte)], requiredBits)) {
                return i - at;
            }
            words[i] = PteCodec.withPfnOf(to, pte);
        }
        return n;
    }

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
        } else if (hookApplies(target, pfn)) {
            k.arch.setPte(mm, va, target);
        }
        words[at] = target;
        return true;
    }

    // ---- mremap

    /** Moves PTEs of one kind to an empty destination. Returns the number moved. */
    int move(int mm, @VpnNo int va, @VpnNo int destination, int max) {
        int from = tables.index(mm, va);
        int to = tables.index(mm, destination);
        int n = room(to, room(from, max));
        boolean pins = !k.mms.noPins();
        long first = words[from];
        boolean swapped = PteCodec.isSwap(first);
        if (!swapped && !ordinary(first)) {
            return 0;
        }
        int i = 0;
        if (!pins && moveIdle && (swapped || frames.noneLarge())) {
            i = swapped ? swapRunLength(words, from, n, first) : kindRunLength(words, from, n, PteCodec.kind(first));
            i = countBatched(FastLoop.MOVE, empty(words, to, i));
            System.arraycopy(words, from, words, to, i);
            Arrays.fill(words, from, from + i, PteCodec.NONE);
        }
        while (i < n && moveOne(mm, Ids.vpn(va + i), Ids.vpn(destination + i), swapped, pins)) {
            i++;
        }
        tables.changedAll(from, first, PteCodec.NONE, i);
        tables.changedAll(to, PteCodec.NONE, first, i);
        return i;
    }

    /** The number of consecutive PTEs of this {@link PteCodec#kind}. */
    private static int kindRunLength(long[] words, int at, int n, long kind) {
        int i = 0;
        while (i < n && PteCodec.kind(words[at + i]) == kind) {
            i++;
        }
        return i;
    }

    private static int swapRunLength(long[] words, int at, int n, long first) {
        int i = 0;
        while (i < n && PteCodec.isSwapLike(words[at + i], first)) {
            i++;
        }
        return i;
    }

    private static int empty(long[] words, int at, int n) {
        int i = 0;
        while (i < n && words[at + i] == PteCodec.NONE) {
            i++;
        }
        return i;
    }

    private boolean moveOne(int mm, @VpnNo int va, @VpnNo int destination, boolean swapped, boolean pins) {
        int from = tables.index(mm, va);
        int to = tables.index(mm, destination);
        long pte = PteCodec.canonical(words[from]);
        boolean moves = swapped ? PteCodec.isSwap(pte) : ordinary(pte) && frames.order(PteCodec.pfn(pte)) == 0;
        if (!moves || words[to] != PteCodec.NONE) {
            return false;
        }
        words[from] = PteCodec.NONE;
        words[to] = pte;
        if (pins) {
            k.mms.displacePin(mm, va);
        }
        if (!moveIdle) {
            k.arch.movePte(mm, va, destination, pte);
        }
        return true;
    }
}
