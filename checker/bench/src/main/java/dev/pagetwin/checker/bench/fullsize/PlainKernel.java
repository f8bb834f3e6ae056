package dev.pagetwin.checker.bench.fullsize;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The benchmark's baseline: a memory manager written in the obvious way, with hash maps and one object per page.
 * {@link Growth} times it against the reference implementation.
 *
 * <p>For a fair comparison it keeps the same state and makes the same checks as the reference, even where the benchmark
 * never needs them. So some fields are checked but never set: {@code pins}, {@code writeback}, {@code lazyFree} and
 * {@code tagsLocked}. A call that would have to wait or retry throws {@link IllegalStateException} instead.
 *
 * <p>Everything is identified by a number: {@code mm} is a process, {@code va} a virtual page, {@code pfn} a page frame
 * and {@code slot} a page of the swap device. <em>Tags</em> are arm64's memory tags (MTE), four bits for each 16-byte
 * granule of a page. Lengths count pages. There is no allocator: the caller passes the first of the consecutive free
 * frames ({@code firstPfn}) or slots ({@code firstSlot}) that a call is to use.
 *
 * <p>{@link Side} is the interface of the memory managers that the benchmark compares.
 */
final class PlainKernel implements Side {
    private static final int BITS_PER_TAG = 4;
    private static final int TAG_MASK = 0xf;

    /** Who holds a page's lock. */
    private enum Lock {
        NONE,
        RECLAIM
    }

    /**
     * The attributes of a VMA, which are stored for each of its pages.
     *
     * @param mte whether the VMA has {@code PROT_MTE}, so that its pages have tags
     * @param locked whether the VMA is mlocked
     * @param offset the offset in a shared file, or null for private memory
     */
    private record Vma(
            boolean readable,
            boolean writable,
            boolean mte,
            boolean locked,
            @Nullable Integer offset) {
        boolean shared() {
            return offset != null;
        }

        /** The copy that a child gets, which does not inherit mlock. */
        Vma unlocked() {
            return new Vma(readable, writable, mte, /* locked= */ false, offset);
        }
    }

    /** A page table entry: a present PTE or a swap entry. */
    private sealed interface Entry permits Present, Swapped {}

    /** A PTE that maps the frame {@code pfn}. It is {@code tagged} if it has the MTE memory attribute. */
    private record Present(int pfn, boolean writable, boolean tagged, boolean dirty, boolean young) implements Entry {}

    /** A swap entry. It is {@code exclusive} if its page belonged to this process alone. */
    private record Swapped(int slot, boolean exclusive) implements Entry {}

    /** The counterpart of {@code struct page}, with the page's data and tags. */
    private static final class Page {
        /** The reference count. Each PTE, the swap cache and reclaim hold one reference. */
        int references = 1;
        /** The number of PTEs that map the page. */
        int mappings;
        /** The number of pins, as {@code pin_user_pages} takes them. */
        int pins;
        /** One number that stands for the page's contents. */
        int data;

        Lock lock = Lock.NONE;
        boolean dirty;
        boolean writeback;
        /** Whether {@code MADV_FREE} allows reclaim to discard the page. */
        boolean lazyFree;

        /** {@code PageAnonExclusive}: whether the page belongs to one process alone. */
        boolean exclusive;

        /** {@code PG_mte_tagged}: whether {@link #tags} is initialised. */
        boolean tagged;

        /** {@code PG_mte_lock}: whether another thread is initialising the tags. */
        boolean tagsLocked;

        /** One tag for each granule. */
        byte[] tags = new byte[0];

        /** The swap slot, while the page is in the swap cache. */
        @Nullable
        Integer slot;
    }

    /** An allocated swap slot, with the data that was written to it. */
    private static final class Slot {
        /** The number of swap entries that refer to this slot. */
        int users;

        int data;

        /** Whether a swap-in that bypasses the swap cache is reading this slot. */
        boolean isBeingRead;

        /** The PFN of the slot's page in the swap cache, if it has one. */
        @Nullable
        Integer cachedPfn;
    }

    /** The VMA of each mapped page, by process and then by address. */
    private final Map<Integer, Map<Integer, Vma>> vmas = new HashMap<>();

    /** The page table entries, by process and then by address. */
    private final Map<Integer, Map<Integer, Entry>> pageTables = new HashMap<>();

    /** The PFNs of the pinned pages, by process and then by address. */
    private final Map<Integer, Map<Integer, Integer>> pins = new HashMap<>();
    /** The allocated pages, by PFN. */
    private final Map<Integer, Page> pages = new HashMap<>();
    /** The allocated swap slots, by number. */
    private final Map<Integer, Slot> slots = new HashMap<>();
    /** The tags of swapped-out pages, by slot. Each byte holds two tags, with the even granule in the low four bits. */
    private final Map<Integer, byte[]> savedTags = new HashMap<>();

    /** Whether swapoff has begun. No page may be swapped out afterwards. */
    private boolean inSwapoff;

    PlainKernel() {
        // Process 0 exists from the start.
        createProcess(0);
    }

    private Vma vmaAt(int mm, int va) {
        return lookUp(lookUp(vmas, mm), va);
    }

    private Entry entryAt(int mm, int va) {
        return lookUp(lookUp(pageTables, mm), va);
    }

    private void createProcess(int mm) {
        vmas.put(mm, new HashMap<>());
        pageTables.put(mm, new HashMap<>());
        pins.put(mm, new HashMap<>());
    }

    /** Returns the value for a key that must be present. */
    private static <V> V lookUp(Map<Integer, V> map, int key) {
        V value = map.get(key);
        require(value != null);
        return Objects.requireNonNull(value);
    }

    /** Refuses the running call unless the condition holds. */
    private static void require(boolean condition) {
        if (!condition) {
            throw new IllegalStateException("refused");
        }
    }

    /** @throws IllegalStateException if a page of the range is already mapped */
    @Override
    public void mmap(int mm, int va, int len, boolean mte) {
        for (int i = va; i < va + len; i++) {
            Vma vma = new Vma(/* readable= */ true, /* writable= */ true, mte, /* locked= */ false, /* offset= */ null);
            Vma previous = lookUp(vmas, mm).put(i, vma);
            require(previous == null);
        }
    }

    /** Allocates the page at a frame, with one reference. The frame must be free. */
    private Page allocate(int pfn, boolean withZeroedTags) {
        Page page = new Page();
        if (withZeroedTags) {
            clearTags(page);
        }
        boolean frameWasFree = pages.put(pfn, page) == null;
        require(frameWasFree);
        return page;
    }

    /** Gives a page tags, all zero. */
    private static void clearTags(Page page) {
        page.tags = new byte[BenchmarkProcess.GRANULES];
        page.tagged = true;
    }

    /** Drops a reference to a page, and frees the page if that was the last one. */
    private void putPage(int pfn, Page page) {
        page.references--;
        if (page.references == 0) {
            pages.remove(pfn);
        }
    }

    /**
     * Handles a write fault at each page of the range, and stores {@code value} in the new page.
     *
     * @throws IllegalStateException if the range is not private, writable and empty
     */
    @Override
    public void populate(int mm, int va, int len, int firstPfn, int value) {
        for (int i = 0; i < len; i++) {
            Vma vma = vmaAt(mm, va + i);
            require(vma.writable() && !vma.shared() && !lookUp(pageTables, mm).containsKey(va + i));
            Page allocated = allocate(firstPfn + i, /* withZeroedTags= */ vma.mte());
            allocated.mappings = 1;
            allocated.exclusive = true;
            allocated.data = value;
            Present pte = new Present(
                    firstPfn + i, /* writable= */ true, /* tagged= */ vma.mte(), /* dirty= */ true, /* young= */ true);
            lookUp(pageTables, mm).put(va + i, pte);
        }
    }

    /**
     * Sets every tag of the range to the benchmark's fixed pattern, which depends on the address and the granule.
     *
     * @throws IllegalStateException if a page of the range is not in a tagged VMA
     */
    @Override
    public void tag(int mm, int va, int len) {
        for (int i = va; i < va + len; i++) {
            require(vmaAt(mm, i).mte());
            Present pte = (Present) entryAt(mm, i);
            Page page = lookUp(pages, pte.pfn());
            for (int granule = 0; granule < page.tags.length; granule++) {
                page.tags[granule] = (byte) BenchmarkProcess.tag(i, granule);
            }
        }
    }

    // ---- fork

    /** @throws IllegalStateException if the child already exists */
    @Override
    public void fork(int mm, int child) {
        require(!vmas.containsKey(child));
        createProcess(child);
        lookUp(vmas, mm).forEach((va, vma) -> lookUp(vmas, child).put(va, vma.unlocked()));
        for (Map.Entry<Integer, Entry> mapping : lookUp(pageTables, mm).entrySet()) {
            // As in Linux, the PTEs of a shared file are not copied. The child can fault those pages in.
            if (!vmaAt(mm, mapping.getKey()).shared()) {
                Entry copyOnWrite = shareWithChild(mapping.getValue());
                mapping.setValue(copyOnWrite);
                lookUp(pageTables, child).put(mapping.getKey(), copyOnWrite);
            }
        }
    }

    /** Counts the child's use of a page or slot, and returns the copy-on-write entry that both processes get. */
    private Entry shareWithChild(Entry entry) {
        if (entry instanceof Present present) {
            Page page = lookUp(pages, present.pfn());
            // Linux would copy a pinned page for the child instead of sharing it. The benchmark never needs that.
            require(!(page.exclusive && page.pins > 0));
            page.references++;
            page.mappings++;
            page.exclusive = false;
            return new Present(
                    present.pfn(), /* writable= */ false, present.tagged(), present.dirty(), present.young());
        }
        Swapped swapped = (Swapped) entry;
        lookUp(slots, swapped.slot()).users++;
        return new Swapped(swapped.slot(), /* exclusive= */ false);
    }

    // ---- exit and munmap

    /** @throws IllegalStateException if the process still pins a page */
    @Override
    public void exit(int mm) {
        for (int va : new ArrayList<>(lookUp(pageTables, mm).keySet())) {
            lookUp(vmas, mm).remove(va);
            zap(mm, va);
        }
        require(lookUp(pins, mm).isEmpty());
        pageTables.remove(mm);
        vmas.remove(mm);
        pins.remove(mm);
    }

    @Override
    public void munmap(int mm, int va, int len) {
        for (int i = va; i < va + len; i++) {
            lookUp(vmas, mm).remove(i);
            zap(mm, i);
        }
    }

    /** Clears one page table entry, and releases its page or swap slot. */
    private void zap(int mm, int va) {
        Entry entry = lookUp(pageTables, mm).remove(va);
        lookUp(pins, mm).remove(va);
        if (entry instanceof Present present) {
            Page page = lookUp(pages, present.pfn());
            page.dirty |= present.dirty();
            removeMapping(page);
            freeSwapCache(present.pfn(), page);
            putPage(present.pfn(), page);
        } else if (entry instanceof Swapped swapped) {
            int slot = swapped.slot();
            swapFree(slot);
            // The slot is gone if this entry was its last user. Otherwise its page may still be in the swap cache, and
            // may now be unused.
            Slot remainingSlot = slots.get(slot);
            Integer cachedPfn = remainingSlot == null ? null : remainingSlot.cachedPfn;
            if (cachedPfn != null) {
                freeSwapCache(cachedPfn, lookUp(pages, cachedPfn));
            }
        }
    }

    /** Counts one PTE less for the page. A page without any PTE belongs to no process. */
    private static void removeMapping(Page page) {
        page.mappings--;
        if (page.mappings == 0) {
            page.exclusive = false;
        }
    }

    /**
     * Removes a page from the swap cache if it is neither mapped, locked nor under writeback, and no swap entry refers
     * to its slot.
     */
    private void freeSwapCache(int pfn, Page page) {
        Integer slot = page.slot;
        boolean isIdle = page.lock == Lock.NONE && !page.writeback;
        if (page.mappings == 0 && slot != null && isIdle && lookUp(slots, slot).users == 0) {
            // The copy in swap is about to go, so the page holds the only copy of its data.
            page.dirty = true;
            deleteFromSwapCache(pfn, page, slot);
        }
    }

    /** Separates a page from its slot, and drops the swap cache's reference to the page. */
    private void deleteFromSwapCache(int pfn, Page page, int slot) {
        page.slot = null;
        lookUp(slots, slot).cachedPfn = null;
        freeIfUnused(slot);
        putPage(pfn, page);
    }

    /** {@code swap_free}: counts one swap entry less for the slot. */
    private void swapFree(int slot) {
        lookUp(slots, slot).users--;
        freeIfUnused(slot);
    }

    /** Frees a slot and its saved tags if no swap entry, cached page or swap-in uses it. */
    private void freeIfUnused(int slotNumber) {
        Slot slot = lookUp(slots, slotNumber);
        if (slot.users == 0 && slot.cachedPfn == null && !slot.isBeingRead) {
            slots.remove(slotNumber);
            savedTags.remove(slotNumber);
        }
    }

    // ---- mprotect and mremap

    /**
     * Makes the range read-only, and enables tags for it if {@code mte}.
     *
     * @throws IllegalStateException if a page's tags are being initialised
     */
    @Override
    public void mprotect(int mm, int va, int len, boolean mte) {
        Map<Integer, Entry> table = lookUp(pageTables, mm);
        for (int i = va; i < va + len; i++) {
            Vma oldVma = vmaAt(mm, i);
            Vma vma = new Vma(
                    /* readable= */ true, /* writable= */ false, oldVma.mte() || mte, oldVma.locked(), oldVma.offset());
            lookUp(vmas, mm).put(i, vma);
            Entry entry = table.get(i);
            if (entry instanceof Present present) {
                Page page = lookUp(pages, present.pfn());
                require(!page.tagsLocked);
                if (vma.mte() && !page.tagged) {
                    clearTags(page);
                }
                Present readOnly = new Present(
                        present.pfn(),
                        /* writable= */ false,
                        /* tagged= */ vma.mte(),
                        present.dirty(),
                        present.young());
                table.put(i, readOnly);
            }
        }
    }

    /**
     * Moves the range to the address {@code to}, and unmaps whatever was there.
     *
     * @throws IllegalStateException if the range is not within one VMA
     */
    @Override
    public void mremap(int mm, int va, int len, int to) {
        Vma firstVma = vmaAt(mm, va);
        for (int i = 0; i < len; i++) {
            Vma vma = lookUp(vmas, mm).remove(va + i);
            // VMAs are stored per page, so equal attributes mean the same VMA.
            require(firstVma.equals(vma));
            Vma replaced = lookUp(vmas, mm).put(to + i, firstVma);
            if (replaced != null) {
                zap(mm, to + i);
            }
            Entry entry = lookUp(pageTables, mm).remove(va + i);
            if (entry != null) {
                lookUp(pins, mm).remove(va + i);
                lookUp(pageTables, mm).put(to + i, entry);
            }
        }
    }

    // ---- swap

    /**
     * Takes each page through all stages of reclaim: allocates a slot, unmaps the page, writes it, and frees it.
     *
     * @throws IllegalStateException if a page has another reference, and so cannot be freed
     */
    @Override
    public void swapOut(int mm, int va, int len, int firstSlot) {
        for (int i = 0; i < len; i++) {
            Present entry = (Present) entryAt(mm, va + i);
            Page page = lookUp(pages, entry.pfn());
            addToSwap(entry.pfn(), page, firstSlot + i);
            unmap(mm, va + i, entry, page, firstSlot + i);
            writeToSwap(page, firstSlot + i);
            // Only the swap cache and reclaim may still hold the page.
            require(page.references == 2 && !page.dirty && !page.writeback);
            page.lock = Lock.NONE;
            deleteFromSwapCache(entry.pfn(), page, firstSlot + i);
            // Drop reclaim's reference, which is the last one.
            putPage(entry.pfn(), page);
        }
    }

    /** Locks a page for reclaim, allocates a slot for it, and adds it to the swap cache. */
    private void addToSwap(int pfn, Page page, int slotNumber) {
        require(page.lock == Lock.NONE && !page.writeback && !page.lazyFree && page.slot == null);
        require(page.mappings > 0 && page.pins == 0 && !inSwapoff);
        page.lock = Lock.RECLAIM;
        // One reference for reclaim, and one for the swap cache.
        page.references += 2;
        Slot slot = new Slot();
        slot.cachedPfn = pfn;
        boolean slotWasFree = slots.put(slotNumber, slot) == null;
        require(slotWasFree);
        page.slot = slotNumber;
        // The new slot does not hold the page's data yet.
        page.dirty = true;
    }

    /** Replaces a present PTE with a swap entry. */
    private void unmap(int mm, int va, Present entry, Page page, int slot) {
        require(!vmaAt(mm, va).locked() && page.pins == 0);
        lookUp(slots, slot).users++;
        // The exclusive flag moves from the page to the swap entry.
        boolean exclusive = page.exclusive;
        page.exclusive = false;
        page.dirty |= entry.dirty();
        lookUp(pageTables, mm).put(va, new Swapped(slot, exclusive));
        removeMapping(page);
        page.references--;
    }

    /** Saves a page's tags and data under its slot, which makes the page clean. */
    private void writeToSwap(Page page, int slotNumber) {
        Slot slot = lookUp(slots, slotNumber);
        require(page.mappings == 0 && page.dirty && slot.users > 0);
        if (page.tagged) {
            // Pack two tags into each byte.
            byte[] packed = new byte[BenchmarkProcess.GRANULES / 2];
            for (int granule = 0; granule < BenchmarkProcess.GRANULES; granule++) {
                packed[granule / 2] |= (byte) (page.tags[granule] << shiftOf(granule));
            }
            savedTags.put(slotNumber, packed);
        }
        page.dirty = false;
        slot.data = page.data;
    }

    /**
     * Handles a read fault at each page of the range. The page is read directly, and does not enter the swap cache.
     *
     * @throws IllegalStateException if a page is unreadable, or its slot is shared, in the swap cache, or already being
     *     read
     */
    @Override
    public void swapIn(int mm, int va, int len, int firstPfn) {
        for (int i = 0; i < len; i++) {
            Swapped entry = (Swapped) entryAt(mm, va + i);
            Slot slot = lookUp(slots, entry.slot());
            require(vmaAt(mm, va + i).readable() && !slot.isBeingRead);
            require(slot.cachedPfn == null && slot.users == 1);
            Page page = allocate(firstPfn + i, /* withZeroedTags= */ false);
            slot.isBeingRead = true;
            page.data = slot.data;
            page.exclusive = true;
            restoreTags(page, entry.slot());
            map(mm, va + i, firstPfn + i, page);
            slot.users--;
            slot.isBeingRead = false;
            freeIfUnused(entry.slot());
        }
    }

    /** The position of a granule's tag within its byte of {@link #savedTags}. */
    private static int shiftOf(int granule) {
        return granule % 2 == 0 ? 0 : BITS_PER_TAG;
    }

    /** Copies a slot's saved tags into a page, unless the page already has tags. */
    private void restoreTags(Page page, int slot) {
        byte[] packed = savedTags.get(slot);
        if (packed != null && !page.tagged) {
            page.tags = new byte[BenchmarkProcess.GRANULES];
            for (int granule = 0; granule < BenchmarkProcess.GRANULES; granule++) {
                page.tags[granule] = (byte) ((packed[granule / 2] >> shiftOf(granule)) & TAG_MASK);
            }
            page.tagged = true;
        }
    }

    /** Installs a read-only PTE for a page that has been swapped in. */
    private void map(int mm, int va, int pfn, Page page) {
        Vma vma = vmaAt(mm, va);
        if (vma.mte() && !page.tagged) {
            clearTags(page);
        }
        page.mappings++;
        lookUp(pageTables, mm)
                .put(
                        va,
                        new Present(
                                pfn,
                                /* writable= */ false,
                                /* tagged= */ vma.mte(),
                                /* dirty= */ false,
                                /* young= */ true));
    }

    /**
     * Brings every swapped-out page back into memory. The pages are found by walking all page tables.
     *
     * @throws IllegalStateException if a slot is still in use afterwards
     */
    @Override
    public void swapoff(int firstPfn) {
        inSwapoff = true;
        int nextFreePfn = firstPfn;
        for (Map.Entry<Integer, Map<Integer, Entry>> table : pageTables.entrySet()) {
            int mm = table.getKey();
            List<Integer> swappedAddresses = new ArrayList<>();
            table.getValue().forEach((va, entry) -> {
                if (entry instanceof Swapped) {
                    swappedAddresses.add(va);
                }
            });
            for (int va : swappedAddresses) {
                Swapped swapEntry = (Swapped) lookUp(table.getValue(), va);
                nextFreePfn = unuse(mm, va, swapEntry, nextFreePfn);
            }
        }
        require(slots.isEmpty());
        savedTags.clear();
    }

    /**
     * Like Linux's {@code unuse_pte}, replaces one swap entry with a present PTE. If the page is not in the swap cache,
     * it is first read into the frame {@code freePfn}.
     *
     * @return the next free PFN, which is still {@code freePfn} if no page was read
     */
    private int unuse(int mm, int va, Swapped entry, int freePfn) {
        Slot slot = lookUp(slots, entry.slot());
        int nextFreePfn = freePfn;
        Integer cachedPfn = slot.cachedPfn;
        if (cachedPfn == null) {
            Page newPage = allocate(freePfn, /* withZeroedTags= */ false);
            newPage.data = slot.data;
            newPage.slot = entry.slot();
            slot.cachedPfn = freePfn;
            cachedPfn = freePfn;
            nextFreePfn++;
        }
        Page page = lookUp(pages, cachedPfn);
        require(page.lock == Lock.NONE && !page.writeback);
        page.references++;
        restoreTags(page, entry.slot());
        page.exclusive |= entry.exclusive();
        map(mm, va, cachedPfn, page);
        swapFree(entry.slot());
        if (slot.users == 0) {
            // The copy in swap is about to go, so the page holds the only copy of its data.
            page.dirty = true;
            deleteFromSwapCache(cachedPfn, page, entry.slot());
        }
        return nextFreePfn;
    }

    // ---- final state

    /**
     * Describes the entry at an address, with its page or slot. The benchmark compares these texts to check that the
     * memory managers end in the same state.
     */
    @Override
    public String describe(int mm, int va) {
        Map<Integer, Entry> table = pageTables.get(mm);
        Entry entry = table == null ? null : table.get(va);
        if (entry instanceof Swapped swapped) {
            Slot slot = lookUp(slots, swapped.slot());
            byte[] packed = savedTags.get(swapped.slot());
            return "swap" + (swapped.exclusive() ? " exclusive" : "") + " users=" + slot.users + " data=" + slot.data
                    + " tags=" + (packed == null ? "none" : TagDigits.packed(packed));
        }
        if (entry instanceof Present present) {
            Page page = lookUp(pages, present.pfn());
            return (present.writable() ? "rw" : "ro") + (present.tagged() ? " tagged" : "")
                    + (present.dirty() ? " dirty" : "") + " refs=" + page.references + " maps=" + page.mappings
                    + " data=" + page.data + (page.exclusive ? " exclusive" : "")
                    + " tags=" + (page.tagged ? TagDigits.tags(page.tags) : "none");
        }
        return "none";
    }
}
