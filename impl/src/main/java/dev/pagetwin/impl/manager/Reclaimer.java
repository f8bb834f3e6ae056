package dev.pagetwin.impl.manager;

import static dev.pagetwin.impl.manager.Steps.must;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.manager.ReverseMap.Mapping;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.id.VpnNo;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntSupplier;

/** Frees frames: by the clock algorithm under pressure, and for {@code MADV_PAGEOUT}. */
final class Reclaimer {
    private final Parts parts;
    private final KernelView view;
    private final Steps steps;
    private final Migrator migrator;
    private final Clock ofAll;
    private final Clock ofOrdinary;

    /** A hand that goes round the first so many frames. */
    private static final class Clock {
        final int frames;
        int hand;

        Clock(int frames) {
            this.frames = frames;
        }
    }

    Reclaimer(Parts parts, Migrator migrator) {
        this.parts = parts;
        this.migrator = migrator;
        view = parts.view;
        steps = parts.steps;
        ofAll = new Clock(parts.config.allFrames());
        ofOrdinary = new Clock(parts.config.frames() - parts.config.cmaFrames());
    }

    /**
     * Reclaims until {@code take} gets a frame. Returns that frame, or -1.
     *
     * @param keep a page that must stay where it is, though its folio may be split; or -1
     */
    @PfnNo
    int reclaimFor(IntSupplier take, @PfnNo int keep) {
        return reclaim(ofAll, take, keep);
    }

    /** Like {@link #reclaimFor}, but leaves CMA and tag storage alone. */
    @PfnNo
    int reclaimOrdinaryFor(IntSupplier take, @PfnNo int keep) {
        return reclaim(ofOrdinary, take, keep);
    }

    private @PfnNo int reclaim(Clock clock, IntSupplier take, @PfnNo int keep) {
        parts.count(VmEvent.ALLOCATION_STALL, 1);
        int frames = clock.frames;
        // A whole turn that changes nothing shows that nothing is left to reclaim.
        int passed = 0;
        while (passed < frames && parts.bytes.hasHeap()) {
            int from = (clock.hand + passed) % frames;
            @PfnNo int frame = parts.reclaimable.next(from, frames, hasFreeSlot());
            passed += Math.floorMod(frame - from, frames) + 1;
            if (frame == Ids.NO_PFN || passed > frames) {
                break;
            }
            // Without a slot, the few pages that can still go get no second chance.
            boolean isSpared = hasFreeSlot() && testAndClearReferenced(frame);
            if (isSpared || shrink(frame, keep)) {
                clock.hand = (isSpared && !parts.hasPteHooks ? spareNeighboursOf(frame, frames) : frame + 1) % frames;
                passed = 0;
                int taken = isSpared ? Ids.NO_PFN : take.getAsInt();
                if (taken != Ids.NO_PFN) {
                    return Ids.pfn(taken);
                }
            }
        }
        return Ids.NO_PFN;
    }

    /** Spares all the referenced pages right after a folio at once. Returns the first folio that is not among them. */
    private int spareNeighboursOf(@PfnNo int head, int frames) {
        boolean[] referenced = parts.referenced;
        int first = head + (1 << view.order(head));
        int end = first;
        while (end < frames && referenced[end]) {
            end++;
        }
        if (end < frames) {
            end = view.head(Ids.pfn(end));
        }
        Arrays.fill(referenced, first, end, false);
        return end;
    }

    private boolean testAndClearReferenced(@PfnNo int head) {
        boolean wasReferenced = false;
        for (int frame = head; frame < head + (1 << view.order(head)); frame++) {
            wasReferenced |= parts.referenced[frame];
            parts.referenced[frame] = false;
        }
        if (wasReferenced && parts.hasPteHooks) {
            age(head);
        }
        return wasReferenced;
    }

    /** {@code folio_referenced}. For a folio whose PTEs are scattered, the step would search the whole process. */
    private void age(@PfnNo int head) {
        List<Mapping> mappings = parts.rmap.mappingsOf(head);
        if (mappings.size() == 1 << view.order(head)) {
            Mapping first = mappings.getFirst();
            if (mapsWholeFolio(first.mm(), first.va(), parts.config.pages() - 1)) {
                must(steps.ageByReclaim(first.mm(), first.va()));
            }
        }
    }

    /** Swaps the folio out, or splits it if only a part can go. Returns whether that may have freed a frame. */
    private boolean shrink(@PfnNo int head, @PfnNo int keep) {
        boolean isKept = keep != Ids.NO_PFN && view.head(keep) == head;
        if (view.order(head) == 0) {
            return !isKept && swapOut(head);
        }
        if (parts.reclaimable.isPartlyMapped(head)) {
            return migrator.split(head);
        }
        if (!isKept && swapOut(head)) {
            return true;
        }
        // Single pages may still find slots.
        return hasFreeSlot() && migrator.split(head);
    }

    /** Swaps out what it can of a range. A large folio goes whole if all of it lies there, and is split otherwise. */
    void pageOut(int mm, int first, int last) {
        if (!isSwapOn()) {
            return;
        }
        for (@VpnNo int va = view.firstPopulated(mm, first, last);
                va != Ids.NO_VPN && parts.bytes.hasHeap();
                va = view.firstPopulated(mm, va + 1, last)) {
            long pte = view.rawPte(mm, va);
            @PfnNo int frame = PteCodec.pfn(pte);
            if (PteCodec.isPresent(pte) && view.pincount(frame) == 0) {
                boolean isWhole = mapsWholeFolio(mm, va, last);
                if (isWhole && parts.hasPteHooks) {
                    // As in madvise_cold_or_pageout_pte_range. The step is rejected unless the PTEs are one batch.
                    steps.ageByAdvice(mm, va);
                }
                boolean hasLeft = isWhole && swapOut(frame);
                if (!hasLeft && view.order(frame) > 0 && hasFreeSlot() && migrator.split(view.head(frame))) {
                    swapOut(frame);
                }
            }
        }
    }

    private boolean mapsWholeFolio(int mm, @VpnNo int va, int last) {
        @PfnNo int head = view.head(PteCodec.pfn(view.rawPte(mm, va)));
        int pages = 1 << view.order(head);
        for (int i = 0; i < pages; i++) {
            long pte = va + i <= last ? view.rawPte(mm, Ids.vpn(va + i)) : PteCodec.NONE;
            if (!PteCodec.isPresent(pte) || PteCodec.pfn(pte) != head + i) {
                return false;
            }
        }
        return true;
    }

    private boolean isSwapOn() {
        return view.deviceState(0) == SwapDeviceState.ON;
    }

    private boolean hasFreeSlot() {
        return isSwapOn() && parts.slots.freeCount() > 0;
    }

    /** Frees the folio, unless swap has no room for it or the design cannot save its tags. */
    private boolean swapOut(@PfnNo int head) {
        if (!isSwapOn() || (view.folioSlot(head) == Ids.NO_SLOT && !hasFreeSlot())) {
            return false;
        }
        boolean isShmem = view.offsetOfPage(head) >= 0;
        boolean hasLeft = (isShmem ? moveToSwapCache(head) : isolateAndUnmap(head)) && writeAndDrop(head);
        if (!hasLeft) {
            parts.reclaimable.add(head);
        }
        return hasLeft;
    }

    private boolean isolateAndUnmap(@PfnNo int head) {
        if (!isolate(head)) {
            return false;
        }
        for (Mapping mapping : parts.rmap.mappingsOf(head)) {
            if (!Steps.succeeds(steps.reclaimUnmap(mapping.mm(), mapping.va()))) {
                must(steps.reclaimPutback(head));
                return false;
            }
        }
        return true;
    }

    /** {@code shmem_writepage}. The page is then isolated and unmapped, as an anonymous one would be. */
    private boolean moveToSwapCache(@PfnNo int frame) {
        must(steps.shmemIsolate(frame));
        for (Mapping mapping : parts.rmap.mappingsOf(frame)) {
            must(steps.shmemUnmap(mapping.mm(), mapping.va()));
        }
        int slot = parts.slots.take(/* order= */ 0);
        boolean hasMoved = Steps.succeeds(steps.shmemWritepage(frame, Ids.slot(slot)));
        if (!hasMoved) {
            parts.slots.free(slot);
        }
        return hasMoved;
    }

    private boolean writeAndDrop(@PfnNo int head) {
        int pages = 1 << view.order(head);
        if (view.dirty(head)) {
            if (!Steps.succeeds(steps.writeback(head))) {
                return false;
            }
            @SlotNo int slot = view.folioSlot(head);
            for (int i = 0; i < pages; i++) {
                parts.bytes.write(Ids.slot(slot + i), Ids.pfn(head + i));
            }
        }
        must(steps.drop(head));
        parts.count(VmEvent.SWAP_OUT, pages);
        return true;
    }

    private boolean isolate(@PfnNo int head) {
        if (view.folioSlot(head) != Ids.NO_SLOT) {
            must(steps.reclaimIsolate(head));
            return true;
        }
        int slot = parts.slots.take(view.order(head));
        if (slot != Buddy.NONE) {
            must(steps.addToSwap(head, Ids.slot(slot)));
        }
        return slot != Buddy.NONE;
    }
}
