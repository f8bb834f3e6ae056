package dev.pagetwin.impl.manager;

import static dev.pagetwin.impl.manager.Steps.must;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.KernelView;
import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.impl.mm.CallKind;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import dev.pagetwin.spec.memory.Memory.Reason;
import dev.pagetwin.spec.memory.Memory.Refused;
import org.eclipse.collections.impl.list.mutable.primitive.IntArrayList;

/** Gives a PTE its page: {@code handle_mm_fault}, and {@code try_to_unuse} for swapoff. */
final class PageFaults {
    /** Far more than a swap-in, a copy, and tag storage for both pages take. */
    private static final int MAX_FAULTS_OF_ACCESS = 32;

    private final Parts parts;
    private final Config config;
    private final KernelView view;
    private final Steps steps;
    private final FreeFrames frames;
    private final Migrator migrator;
    private final Reclaimer reclaimer;
    private final Evacuator evacuator;

    PageFaults(Parts parts, Migrator migrator, Reclaimer reclaimer, Evacuator evacuator) {
        this.parts = parts;
        this.migrator = migrator;
        this.reclaimer = reclaimer;
        this.evacuator = evacuator;
        config = parts.config;
        view = parts.view;
        steps = parts.steps;
        frames = parts.frames;
    }

    static boolean allows(long pte, boolean write) {
        return write ? PteCodec.permits(pte) : PteCodec.isValid(pte);
    }

    /** Faults until the PTE allows an access that the VMA allows, and returns that PTE. */
    long resolve(int mm, @VpnNo int va, boolean write) {
        for (int faults = 0; faults < MAX_FAULTS_OF_ACCESS; faults++) {
            long pte = view.rawPte(mm, va);
            if (allows(pte, write)) {
                return pte;
            } else if (pte == PteCodec.NONE) {
                populate(mm, va, write);
            } else if (PteCodec.isZero(pte)) {
                must(steps.zeroPageCow(mm, va, allocateOrRefuse(view.vmaMte(mm, va), /* keep= */ Ids.NO_PFN)));
                countNew(mm, va, /* pages= */ 1);
            } else if (PteCodec.isSwap(pte)) {
                swapIn(mm, va);
            } else if (PteCodec.isWaiting(pte)) {
                findTagStorage(mm, va, PteCodec.pfn(pte));
            } else if (PteCodec.prot(pte).writable()) {
                must(steps.dirty(mm, va));
            } else {
                copyOnWrite(mm, va, PteCodec.pfn(pte));
            }
        }
        if (PteCodec.isWaiting(view.rawPte(mm, va))) {
            // The page has moved to and fro, because the design fails to migrate the data out of each block.
            throw new Refused(Reason.NO_MEMORY, "no block of tag storage can be emptied for page " + va);
        }
        throw new IllegalStateException("process " + mm + " faults on page " + va + " without end");
    }

    // ---- new pages

    private void populate(int mm, @VpnNo int va, boolean write) {
        if (view.vmaOffset(mm, va) >= 0) {
            mapShared(mm, va, write);
        } else if (write) {
            mapZeroed(mm, va);
        } else {
            must(steps.zeroPageFault(mm, va));
        }
    }

    /** Takes a large folio if one is free: nothing is reclaimed for it. */
    private void mapZeroed(int mm, @VpnNo int va) {
        boolean tagged = view.vmaMte(mm, va);
        int order = config.folioOrder();
        @VpnNo int first = Ids.vpn(va & -(1 << order));
        boolean mayBeLarge = order > 0 && isEmptyInOneVma(mm, first, 1 << order);
        @PfnNo int head = mayBeLarge ? parts.allocator.allocate(order, tagged) : Ids.NO_PFN;
        if (head == Ids.NO_PFN) {
            @PfnNo int frame = allocateOrRefuse(tagged, /* keep= */ Ids.NO_PFN);
            must(steps.writeFault(mm, va, frame));
            countNew(mm, va, /* pages= */ 1);
        } else {
            must(steps.largeFault(mm, first, order, head));
            countNew(mm, first, 1 << order);
            parts.count(VmEvent.LARGE_FOLIO, 1);
        }
    }

    private boolean isEmptyInOneVma(int mm, @VpnNo int first, int pages) {
        return first + pages <= config.pages()
                && view.firstPopulated(mm, first, first + pages - 1) == Ids.NO_VPN
                && view.vmaRunLength(mm, first, pages) == pages;
    }

    private void countNew(int mm, @VpnNo int va, int pages) {
        parts.count(view.vmaMte(mm, va) ? VmEvent.TAGGED_ALLOCATION : VmEvent.UNTAGGED_ALLOCATION, pages);
    }

    private void copyOnWrite(int mm, @VpnNo int va, @PfnNo int shared) {
        if (steps.cowReuse(mm, va) == ResultCode.OK) {
            return;
        }
        boolean wasLarge = view.order(shared) > 0;
        @PfnNo int copy = allocateOrRefuse(view.vmaMte(mm, va), /* keep= */ shared);
        if (wasLarge && view.order(shared) == 0) {
            // Reclaim has split the folio, so the next fault may reuse the page.
            frames.put(copy);
            return;
        }
        must(steps.cowCopy(mm, va, copy));
        parts.bytes.copy(copy, shared);
        must(steps.cowMap(mm));
        countNew(mm, va, /* pages= */ 1);
    }

    /** {@code copy_present_page}: fork's next PTE maps a pinned page, so the child gets a copy. */
    void copyForChild(int mm, @VpnNo int va) {
        @PfnNo int pinned = PteCodec.pfn(view.rawPte(mm, va));
        @PfnNo int copy = allocateOrRefuse(view.vmaMte(mm, va), /* keep= */ pinned);
        must(steps.forkCopy(mm, copy));
        parts.bytes.copy(copy, pinned);
        countNew(mm, va, /* pages= */ 1);
    }

    private @PfnNo int allocateOrRefuse(boolean tagged, @PfnNo int keep) {
        parts.bytes.requireHeap();
        @PfnNo int frame = parts.allocator.allocate(/* order= */ 0, tagged);
        if (frame == Ids.NO_PFN) {
            frame = reclaimer.reclaimFor(() -> parts.allocator.allocate(/* order= */ 0, tagged), keep);
        }
        if (frame == Ids.NO_PFN) {
            parts.bytes.requireHeap();
            throw new Refused(
                    Reason.NO_MEMORY,
                    "the policy finds no free frame, and no page can leave: each is pinned, has no slot,"
                            + " or has tags that the design fails to save");
        }
        return frame;
    }

    // ---- shmem

    /** {@code shmem_fault}. */
    private void mapShared(int mm, @VpnNo int va, boolean write) {
        int offset = view.vmaOffset(mm, va);
        @SlotNo int slot = view.fileSlot(offset);
        if (slot != Ids.NO_SLOT) {
            swapInShared(mm, va, slot);
        } else if (view.filePage(offset) == Ids.NO_PFN) {
            must(steps.shmemAdd(offset, allocateOrRefuse(view.vmaMte(mm, va), /* keep= */ Ids.NO_PFN)));
            countNew(mm, va, /* pages= */ 1);
        }
        must(steps.shmemFault(mm, va, write));
    }

    private void swapInShared(int mm, @VpnNo int va, @SlotNo int slot) {
        if (view.cachedAt(slot) == Ids.NO_PFN) {
            @PfnNo int frame = allocateOrRefuse(view.vmaMte(mm, va), /* keep= */ Ids.NO_PFN);
            must(steps.shmemLookup(mm, va));
            must(steps.swapRead(mm, frame, /* bypass= */ false));
            readSlot(slot, frame);
            countNew(mm, va, /* pages= */ 1);
        } else {
            must(steps.shmemLookup(mm, va));
        }
        must(steps.shmemSwapIn(mm));
    }

    // ---- swap

    private void swapIn(int mm, @VpnNo int va) {
        @SlotNo int slot = view.pteSlot(mm, va);
        @PfnNo int frame = view.cachedAt(slot);
        if (frame == Ids.NO_PFN) {
            frame = allocateOrRefuse(view.vmaMte(mm, va), /* keep= */ Ids.NO_PFN);
            must(steps.swapLookup(mm, va));
            must(steps.swapRead(mm, frame, /* bypass= */ view.swapCount(slot) == 1));
            readSlot(slot, frame);
            must(steps.swapMap(mm));
            countNew(mm, va, /* pages= */ 1);
        } else {
            must(steps.swapLookup(mm, va));
            must(steps.swapMap(mm));
        }
        freeSlotIfUnused(slot);
    }

    private void readSlot(@SlotNo int slot, @PfnNo int frame) {
        parts.bytes.read(slot, frame);
        parts.count(VmEvent.SWAP_IN, 1);
    }

    /** The step is rejected while another slot of a large folio is in use. That slot's turn frees them all. */
    private void freeSlotIfUnused(@SlotNo int slot) {
        @PfnNo int cached = view.cachedAt(slot);
        if (cached == Ids.NO_PFN) {
            return;
        }
        @PfnNo int head = view.head(cached);
        if (view.swapCount(slot) == 0) {
            steps.freeSwap(cached);
        }
        parts.reclaimable.add(head);
    }

    void swapoff() {
        must(steps.swapoff());
        try {
            int mm = 0;
            do {
                unuseAll(mm);
                mm = parts.rmap.processes.next(mm);
            } while (mm != 0);
            for (int slot = parts.slots.nextTaken(0); slot != Buddy.NONE; slot = parts.slots.nextTaken(slot + 1)) {
                unuseShared(Ids.slot(slot));
                freeSlotIfUnused(Ids.slot(slot));
            }
        } catch (Refused noMemory) {
            steps.swapoffInterrupt();
            throw noMemory;
        }
        must(steps.swapoffFinish());
    }

    private void unuseAll(int mm) {
        int last = config.pages() - 1;
        for (@VpnNo int va = view.firstSwapped(mm, 0, last); va != Ids.NO_VPN; va = view.firstSwapped(mm, va, last)) {
            @SlotNo int slot = view.pteSlot(mm, va);
            readIntoSwapCache(slot, view.vmaMte(mm, va));
            must(steps.unuse(mm, va));
            freeSlotIfUnused(slot);
        }
    }

    private void unuseShared(@SlotNo int slot) {
        int offset = view.offsetOfSlot(slot);
        if (offset >= 0) {
            readIntoSwapCache(slot, /* tagged= */ false);
            must(steps.shmemUnuse(offset));
        }
    }

    private void readIntoSwapCache(@SlotNo int slot, boolean tagged) {
        if (view.cachedAt(slot) == Ids.NO_PFN) {
            @PfnNo int frame = allocateOrRefuse(tagged, /* keep= */ Ids.NO_PFN);
            must(steps.readahead(slot, frame));
            readSlot(slot, frame);
        }
    }

    // ---- tag storage

    /** Takes back the blocks for a tagged page's folio. If that cannot be done, the page moves instead. */
    private void findTagStorage(int mm, @VpnNo int va, @PfnNo int frame) {
        if (!view.hasReservedTagStorage(frame)) {
            parts.count(VmEvent.STORAGE_FAULT, 1);
            if (!reserveBlocks(mm, va, frame)) {
                relocate(frame);
                return;
            }
        }
        must(steps.storageMap(mm, va));
    }

    private boolean reserveBlocks(int mm, @VpnNo int va, @PfnNo int frame) {
        @PfnNo int head = view.head(frame);
        @PfnNo int tail = Ids.pfn(head + (1 << view.order(head)) - 1);
        if (frames.isStorage(tail)) {
            return false;
        }
        int first = frames.blockOf(head);
        int count = frames.blockOf(tail) + config.blockFrames() - first;
        if (isBusy(first, count)) {
            return false;
        }
        frames.withhold(first, count);
        boolean areEmpty = evacuator.empty(first, count, /* keep= */ frame, VmEvent.MIGRATION_FOR_TAGS);
        if (areEmpty) {
            must(steps.storageReserve(mm, va));
            while (view.calls().is(mm, CallKind.RESERVING)) {
                must(steps.storageClaim(mm));
            }
        }
        frames.release(first, count);
        return areEmpty;
    }

    private boolean isBusy(int firstOfBlocks, int count) {
        boolean isBusy = evacuator.anyPinned(firstOfBlocks, count);
        if (isBusy) {
            parts.count(VmEvent.BUSY_BLOCK, 1);
        }
        return isBusy;
    }

    /** Splits the page's folio, or else moves the page to a frame whose block can be emptied. */
    private void relocate(@PfnNo int frame) {
        if (view.pincount(frame) > 0) {
            throw new Refused(
                    Reason.NO_MEMORY,
                    "the page cannot move to where it can have tags, since " + parts.rmap.describePinOf(frame));
        }
        if (parts.areAllBlocksBusy()) {
            throw new Refused(Reason.NO_MEMORY, "each block of tag storage holds a pinned page");
        }
        boolean hasChanged = view.order(frame) > 0
                ? migrator.split(view.head(frame))
                : migrator.migrate(frame, allocateOutsideBusyBlocks(frame), VmEvent.MIGRATION_FOR_TAGS);
        if (!hasChanged) {
            throw new Refused(Reason.NO_MEMORY, "the design cannot save the tags of a page that must move");
        }
    }

    private @PfnNo int allocateOutsideBusyBlocks(@PfnNo int keep) {
        IntArrayList passedOver = new IntArrayList(0);
        try {
            @PfnNo int frame = allocateOrRefuse(/* tagged= */ true, keep);
            while (isBusy(frames.blockOf(frame), config.blockFrames())) {
                passedOver.add(frame);
                frame = allocateOrRefuse(/* tagged= */ true, keep);
            }
            return frame;
        } finally {
            passedOver.forEach(frame -> frames.put(Ids.pfn(frame)));
        }
    }
}
