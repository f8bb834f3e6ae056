package dev.pagetwin.checker.bench.fullsize;

import dev.pagetwin.checker.bench.fullsize.PlainPage.Lock;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * The state of {@link PlainKernel}, the simple memory manager against which the benchmark times the optimised one. It
 * consists of processes, pages and swap slots, all in hash maps. This class looks them up, and frees a page or slot
 * when its last user is gone.
 *
 * <p>Everything is identified by a number: {@code mm} is a process, {@code va} a virtual page, {@code pfn} a page frame
 * and {@code slot} a page of the swap device. Looking up something that does not exist throws
 * {@link IllegalStateException}.
 */
final class PlainMemory {
    /** The memory of one process. The key of each map is a virtual page. */
    static final class AddressSpace {
        final Map<Integer, PlainVma> vmas = new HashMap<>();
        final Map<Integer, PlainPte> pageTable = new HashMap<>();
        final Map<Integer, Integer> pinnedPfns = new HashMap<>();
    }

    /** The live processes, by number. */
    final Map<Integer, AddressSpace> processes = new HashMap<>();

    /** The allocated pages, by PFN. */
    private final Map<Integer, PlainPage> pages = new HashMap<>();

    /** The allocated swap slots, by number. */
    final Map<Integer, PlainSlot> slots = new HashMap<>();

    /** The tags of swapped-out pages, by slot, in the format of {@link TagBytes#pack}. */
    final Map<Integer, byte[]> savedTags = new HashMap<>();

    void createProcess(int mm) {
        processes.put(mm, new AddressSpace());
    }

    Map<Integer, PlainVma> vmasOf(int mm) {
        return lookUp(processes, mm).vmas;
    }

    Map<Integer, PlainPte> pageTableOf(int mm) {
        return lookUp(processes, mm).pageTable;
    }

    Map<Integer, Integer> pinsOf(int mm) {
        return lookUp(processes, mm).pinnedPfns;
    }

    PlainPage page(int pfn) {
        return lookUp(pages, pfn);
    }

    PlainSlot slot(int number) {
        return lookUp(slots, number);
    }

    PlainVma vmaAt(int mm, int va) {
        return lookUp(vmasOf(mm), va);
    }

    PlainPte entryAt(int mm, int va) {
        return lookUp(pageTableOf(mm), va);
    }

    /** Allocates the page at a frame, with one reference. The frame must be free. */
    PlainPage allocate(int pfn, boolean withZeroedTags) {
        PlainPage page = new PlainPage();
        if (withZeroedTags) {
            page.clearTags();
        }
        boolean frameWasFree = pages.put(pfn, page) == null;
        require(frameWasFree);
        return page;
    }

    /** Drops a reference to a page, and frees the page if that was the last one. */
    void putPage(int pfn, PlainPage page) {
        page.references--;
        if (page.references == 0) {
            pages.remove(pfn);
        }
    }

    /**
     * Removes a page from the swap cache if nothing uses it. The page must be unmapped, unlocked and not under
     * writeback, and no swap entry may refer to its slot. Otherwise this method does nothing.
     */
    void freeSwapCache(int pfn, PlainPage page) {
        Integer slotNumber = page.slot;
        boolean isIdle = page.lock == Lock.NONE && !page.writeback;
        if (page.mappings == 0 && slotNumber != null && isIdle && slot(slotNumber).users == 0) {
            // The slot is about to be freed. The page then holds the only copy of its data, and so is dirty.
            page.dirty = true;
            deleteFromSwapCache(pfn, page, slotNumber);
        }
    }

    /** Separates a page from its slot, and drops the swap cache's reference to the page. */
    void deleteFromSwapCache(int pfn, PlainPage page, int slotNumber) {
        page.slot = null;
        slot(slotNumber).cachedPfn = null;
        freeIfUnused(slotNumber);
        putPage(pfn, page);
    }

    /** Like Linux's {@code swap_free}: notes that one swap entry for the slot is gone, and frees an unused slot. */
    void swapFree(int slotNumber) {
        slot(slotNumber).users--;
        freeIfUnused(slotNumber);
    }

    /** Frees a slot and its saved tags if no swap entry, cached page or swap-in uses it. */
    void freeIfUnused(int slotNumber) {
        PlainSlot slot = slot(slotNumber);
        if (slot.users == 0 && slot.cachedPfn == null && !slot.isBeingRead) {
            slots.remove(slotNumber);
            savedTags.remove(slotNumber);
        }
    }

    /** Returns the value for a key that must be present. */
    static <V> V lookUp(Map<Integer, V> map, int key) {
        V value = map.get(key);
        require(value != null);
        return Objects.requireNonNull(value);
    }

    /** Checks a precondition of an mm operation, and throws {@link IllegalStateException} if it does not hold. */
    static void require(boolean condition) {
        if (!condition) {
            throw new IllegalStateException("refused");
        }
    }
}
