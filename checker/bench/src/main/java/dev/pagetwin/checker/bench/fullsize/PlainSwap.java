package dev.pagetwin.checker.bench.fullsize;

import static dev.pagetwin.checker.bench.fullsize.PlainMemory.require;

import dev.pagetwin.checker.bench.fullsize.PlainPage.Lock;
import dev.pagetwin.checker.bench.fullsize.PlainPte.Present;
import dev.pagetwin.checker.bench.fullsize.PlainPte.Swapped;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Swap-out, swap-in and swapoff for {@link PlainKernel}, the simple memory manager against which the benchmark times
 * the optimised one. Each method runs to completion, with no I/O to wait for. Where Linux would wait or retry, {@code
 * require} throws {@link IllegalStateException}.
 *
 * <p>{@code mm} is a process, {@code va} a virtual page, and {@code len} a number of pages. There is no allocator: the
 * caller passes the first of the consecutive free page frames ({@code firstPfn}) or swap slots ({@code firstSlot}) that
 * a call is to use.
 */
final class PlainSwap {
    private final PlainMemory memory;

    /** Whether swapoff has begun. No page may be swapped out afterwards. */
    private boolean inSwapoff;

    PlainSwap(PlainMemory memory) {
        this.memory = memory;
    }

    /**
     * Takes each page through all stages of reclaim: allocates a slot, unmaps the page, writes it, and frees it.
     *
     * @throws IllegalStateException if a page has another reference, and so cannot be freed
     */
    void swapOut(int mm, int va, int len, int firstSlot) {
        for (int i = 0; i < len; i++) {
            Present entry = (Present) memory.entryAt(mm, va + i);
            PlainPage page = memory.page(entry.pfn());
            int slotNumber = firstSlot + i;
            addToSwap(entry.pfn(), page, slotNumber);
            unmap(mm, va + i, entry, page, slotNumber);
            writeToSwap(page, slotNumber);
            // Only the swap cache and reclaim may still hold the page.
            require(page.references == 2 && !page.dirty && !page.writeback);
            page.lock = Lock.NONE;
            memory.deleteFromSwapCache(entry.pfn(), page, slotNumber);
            // Drop reclaim's reference, which is the last one.
            memory.putPage(entry.pfn(), page);
        }
    }

    /** Locks a page for reclaim, allocates a slot for it, and adds it to the swap cache. */
    private void addToSwap(int pfn, PlainPage page, int slotNumber) {
        require(page.lock == Lock.NONE && !page.writeback && !page.lazyFree && page.slot == null);
        require(page.mappings > 0 && page.pins == 0 && !inSwapoff);
        page.lock = Lock.RECLAIM;
        // One reference for reclaim, and one for the swap cache.
        page.references += 2;
        PlainSlot slot = new PlainSlot();
        slot.cachedPfn = pfn;
        boolean slotWasFree = memory.slots.put(slotNumber, slot) == null;
        require(slotWasFree);
        page.slot = slotNumber;
        // The new slot does not hold the page's data yet.
        page.dirty = true;
    }

    /** Replaces a present PTE with a swap entry. */
    private void unmap(int mm, int va, Present entry, PlainPage page, int slot) {
        require(!memory.vmaAt(mm, va).locked() && page.pins == 0);
        memory.slot(slot).users++;
        // The exclusive flag moves from the page to the swap entry.
        boolean exclusive = page.exclusive;
        page.exclusive = false;
        page.dirty |= entry.dirty();
        memory.pageTableOf(mm).put(va, new Swapped(slot, exclusive));
        page.removeMapping();
        page.references--;
    }

    /** Saves a page's tags and data under its slot, which makes the page clean. */
    private void writeToSwap(PlainPage page, int slotNumber) {
        PlainSlot slot = memory.slot(slotNumber);
        require(page.mappings == 0 && page.dirty && slot.users > 0);
        if (page.tagged) {
            memory.savedTags.put(slotNumber, TagBytes.pack(page.tags));
        }
        page.dirty = false;
        slot.data = page.data;
    }

    /**
     * Handles a read fault at each page of the range. The page is read directly, and does not enter the swap cache.
     *
     * @throws IllegalStateException if the VMA forbids reading, or if the page's slot is shared by several swap
     *     entries, has a page in the swap cache, or is already being read
     */
    void swapIn(int mm, int va, int len, int firstPfn) {
        for (int i = 0; i < len; i++) {
            Swapped entry = (Swapped) memory.entryAt(mm, va + i);
            PlainSlot slot = memory.slot(entry.slot());
            require(memory.vmaAt(mm, va + i).readable() && !slot.isBeingRead);
            require(slot.cachedPfn == null && slot.users == 1);
            PlainPage page = memory.allocate(firstPfn + i, /* withZeroedTags= */ false);
            slot.isBeingRead = true;
            page.data = slot.data;
            page.exclusive = true;
            restoreTags(page, entry.slot());
            mapSwappedInPage(mm, va + i, firstPfn + i, page);
            slot.users--;
            slot.isBeingRead = false;
            memory.freeIfUnused(entry.slot());
        }
    }

    /** Copies a slot's saved tags into a page, unless the page already has tags. */
    private void restoreTags(PlainPage page, int slot) {
        byte[] packed = memory.savedTags.get(slot);
        if (packed != null && !page.tagged) {
            page.tags = TagBytes.unpack(packed);
            page.tagged = true;
        }
    }

    /** Installs a read-only PTE for a page that has been swapped in. */
    private void mapSwappedInPage(int mm, int va, int pfn, PlainPage page) {
        PlainVma vma = memory.vmaAt(mm, va);
        // In a VMA with memory tags, a page that had no saved tags gets tags that are all zero.
        if (vma.mte() && !page.tagged) {
            page.clearTags();
        }
        page.mappings++;
        Present readOnly =
                new Present(pfn, /* writable= */ false, /* tagged= */ vma.mte(), /* dirty= */ false, /* young= */ true);
        memory.pageTableOf(mm).put(va, readOnly);
    }

    /**
     * Brings every swapped-out page back into memory. The pages are found by walking all page tables.
     *
     * @throws IllegalStateException if a slot is still in use afterwards
     */
    void swapoff(int firstPfn) {
        inSwapoff = true;
        int nextFreePfn = firstPfn;
        for (Map.Entry<Integer, PlainMemory.AddressSpace> process : memory.processes.entrySet()) {
            int mm = process.getKey();
            Map<Integer, PlainPte> pageTable = process.getValue().pageTable;
            List<Integer> swappedAddresses = new ArrayList<>();
            pageTable.forEach((va, entry) -> {
                if (entry instanceof Swapped) {
                    swappedAddresses.add(va);
                }
            });
            for (int va : swappedAddresses) {
                Swapped swapEntry = (Swapped) PlainMemory.lookUp(pageTable, va);
                nextFreePfn = unuse(mm, va, swapEntry, nextFreePfn);
            }
        }
        require(memory.slots.isEmpty());
        memory.savedTags.clear();
    }

    /**
     * Like Linux's {@code unuse_pte}, replaces one swap entry with a present PTE. If the page is not in the swap cache,
     * it is first read into the frame {@code freePfn}.
     *
     * @return the next free PFN, which is still {@code freePfn} if no page was read
     */
    private int unuse(int mm, int va, Swapped entry, int freePfn) {
        PlainSlot slot = memory.slot(entry.slot());
        int nextFreePfn = freePfn;
        Integer cachedPfn = slot.cachedPfn;
        if (cachedPfn == null) {
            PlainPage newPage = memory.allocate(freePfn, /* withZeroedTags= */ false);
            newPage.data = slot.data;
            newPage.slot = entry.slot();
            slot.cachedPfn = freePfn;
            cachedPfn = freePfn;
            nextFreePfn++;
        }
        PlainPage page = memory.page(cachedPfn);
        require(page.lock == Lock.NONE && !page.writeback);
        page.references++;
        restoreTags(page, entry.slot());
        page.exclusive |= entry.exclusive();
        mapSwappedInPage(mm, va, cachedPfn, page);
        memory.swapFree(entry.slot());
        if (slot.users == 0) {
            // The slot is about to be freed. The page then holds the only copy of its data, and so is dirty.
            page.dirty = true;
            memory.deleteFromSwapCache(cachedPfn, page, entry.slot());
        }
        return nextFreePfn;
    }
}
