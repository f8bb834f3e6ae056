package dev.pagetwin.checker.bench.fullsize;

import static dev.pagetwin.checker.bench.fullsize.PlainMemory.require;

import dev.pagetwin.checker.bench.fullsize.PlainPte.Present;
import dev.pagetwin.checker.bench.fullsize.PlainPte.Swapped;
import java.util.ArrayList;
import java.util.Map;

/**
 * A memory manager written in the obvious way, with hash maps and one object per page. {@link FullSizeBenchmark} times
 * it against pagetwin's optimised implementation. {@link PlainMemory} holds its state, and {@link PlainSwap} does its
 * swapping.
 *
 * <p>For a fair comparison, it keeps much the same state and checks as the optimised implementation. That
 * includes pins and shared files, although the benchmark never uses them. Where Linux would wait or retry,
 * {@code require} throws {@link IllegalStateException} instead.
 *
 * <p>{@code mm} is a process, {@code va} a virtual page, and {@code len} a number of pages. There is no allocator: the
 * caller passes the first of the consecutive free page frames ({@code firstPfn}) or swap slots ({@code firstSlot}) that
 * a call is to use.
 */
final class PlainKernel implements MemoryManager {
    private final PlainMemory memory = new PlainMemory();
    private final PlainSwap swap = new PlainSwap(memory);

    PlainKernel() {
        // Process 0 exists from the start.
        memory.createProcess(0);
    }

    /**
     * Maps a private, writable range, with memory tags if {@code mte} is set. Each page gets its own {@link PlainVma}.
     *
     * @throws IllegalStateException if a page of the range is already mapped
     */
    @Override
    public void mmap(int mm, int va, int len, boolean mte) {
        for (int i = va; i < va + len; i++) {
            PlainVma vma = new PlainVma(
                    /* readable= */ true, /* writable= */ true, mte, /* locked= */ false, /* offset= */ null);
            PlainVma previous = memory.vmasOf(mm).put(i, vma);
            require(previous == null);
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
            PlainVma vma = memory.vmaAt(mm, va + i);
            require(vma.writable() && !vma.isShared() && !memory.pageTableOf(mm).containsKey(va + i));
            PlainPage allocated = memory.allocate(firstPfn + i, /* withZeroedTags= */ vma.mte());
            allocated.mappings = 1;
            allocated.exclusive = true;
            allocated.data = value;
            Present pte = new Present(
                    firstPfn + i, /* writable= */ true, /* tagged= */ vma.mte(), /* dirty= */ true, /* young= */ true);
            memory.pageTableOf(mm).put(va + i, pte);
        }
    }

    /**
     * Sets every tag of the range to the benchmark's fixed pattern, which depends on the address and the granule.
     *
     * @throws IllegalStateException if a page of the range is not in a tagged VMA
     */
    @Override
    public void setTagPattern(int mm, int va, int len) {
        for (int i = va; i < va + len; i++) {
            require(memory.vmaAt(mm, i).mte());
            Present pte = (Present) memory.entryAt(mm, i);
            PlainPage page = memory.page(pte.pfn());
            for (int granule = 0; granule < page.tags.length; granule++) {
                page.tags[granule] = (byte) BenchmarkProcess.patternTagAt(i, granule);
            }
        }
    }

    /** @throws IllegalStateException if the child already exists */
    @Override
    public void fork(int mm, int child) {
        require(!memory.processes.containsKey(child));
        memory.createProcess(child);
        // The child does not inherit mlock.
        memory.vmasOf(mm).forEach((va, vma) -> memory.vmasOf(child).put(va, vma.unlocked()));
        for (Map.Entry<Integer, PlainPte> mapping : memory.pageTableOf(mm).entrySet()) {
            // As in Linux, the PTEs of a shared file are not copied. The child can fault those pages in.
            if (!memory.vmaAt(mm, mapping.getKey()).isShared()) {
                PlainPte copyOnWrite = shareWithChild(mapping.getValue());
                mapping.setValue(copyOnWrite);
                memory.pageTableOf(child).put(mapping.getKey(), copyOnWrite);
            }
        }
    }

    /** Counts the child's use of a page or slot, and returns the copy-on-write entry that both processes get. */
    private PlainPte shareWithChild(PlainPte entry) {
        if (entry instanceof Present present) {
            PlainPage page = memory.page(present.pfn());
            // Linux would copy a pinned page for the child instead of sharing it. The benchmark never needs that.
            require(!(page.exclusive && page.pins > 0));
            page.references++;
            page.mappings++;
            page.exclusive = false;
            return new Present(
                    present.pfn(), /* writable= */ false, present.tagged(), present.dirty(), present.young());
        }
        Swapped swapped = (Swapped) entry;
        memory.slot(swapped.slot()).users++;
        return new Swapped(swapped.slot(), /* exclusive= */ false);
    }

    /** @throws IllegalStateException if the process still pins a page */
    @Override
    public void exit(int mm) {
        for (int va : new ArrayList<>(memory.pageTableOf(mm).keySet())) {
            memory.vmasOf(mm).remove(va);
            zap(mm, va);
        }
        require(memory.pinsOf(mm).isEmpty());
        memory.processes.remove(mm);
    }

    @Override
    public void munmap(int mm, int va, int len) {
        for (int i = va; i < va + len; i++) {
            memory.vmasOf(mm).remove(i);
            zap(mm, i);
        }
    }

    /** Clears one page table entry, and releases its page or swap slot. */
    private void zap(int mm, int va) {
        PlainPte entry = memory.pageTableOf(mm).remove(va);
        memory.pinsOf(mm).remove(va);
        if (entry instanceof Present present) {
            PlainPage page = memory.page(present.pfn());
            page.dirty |= present.dirty();
            page.removeMapping();
            memory.freeSwapCache(present.pfn(), page);
            memory.putPage(present.pfn(), page);
        } else if (entry instanceof Swapped swapped) {
            int slot = swapped.slot();
            memory.swapFree(slot);
            // swapFree may have freed the slot. If not, the slot's page may still be in the swap cache. Then
            // freeSwapCache removes the page from there, provided that nothing else uses it.
            PlainSlot remainingSlot = memory.slots.get(slot);
            Integer cachedPfn = remainingSlot == null ? null : remainingSlot.cachedPfn;
            if (cachedPfn != null) {
                memory.freeSwapCache(cachedPfn, memory.page(cachedPfn));
            }
        }
    }

    /**
     * Makes the range read-only, and enables tags for it if {@code mte}.
     *
     * @throws IllegalStateException if a page's tags are being initialised
     */
    @Override
    public void mprotect(int mm, int va, int len, boolean mte) {
        Map<Integer, PlainPte> table = memory.pageTableOf(mm);
        for (int i = va; i < va + len; i++) {
            PlainVma oldVma = memory.vmaAt(mm, i);
            PlainVma vma = new PlainVma(
                    /* readable= */ true, /* writable= */ false, oldVma.mte() || mte, oldVma.locked(), oldVma.offset());
            memory.vmasOf(mm).put(i, vma);
            PlainPte entry = table.get(i);
            if (entry instanceof Present present) {
                PlainPage page = memory.page(present.pfn());
                require(!page.tagsLocked);
                // A page that has no tags yet gets them now, all zero.
                if (vma.mte() && !page.tagged) {
                    page.clearTags();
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
        PlainVma firstVma = memory.vmaAt(mm, va);
        for (int i = 0; i < len; i++) {
            PlainVma vma = memory.vmasOf(mm).remove(va + i);
            // Each page has its own copy of its VMA's attributes. Pages with equal attributes count as one VMA.
            require(firstVma.equals(vma));
            PlainVma replaced = memory.vmasOf(mm).put(to + i, firstVma);
            if (replaced != null) {
                zap(mm, to + i);
            }
            PlainPte entry = memory.pageTableOf(mm).remove(va + i);
            if (entry != null) {
                memory.pinsOf(mm).remove(va + i);
                memory.pageTableOf(mm).put(to + i, entry);
            }
        }
    }

    @Override
    public void swapOut(int mm, int va, int len, int firstSlot) {
        swap.swapOut(mm, va, len, firstSlot);
    }

    @Override
    public void swapIn(int mm, int va, int len, int firstPfn) {
        swap.swapIn(mm, va, len, firstPfn);
    }

    @Override
    public void swapoff(int firstPfn) {
        swap.swapoff(firstPfn);
    }

    /** Describes the PTE at an address, and its page or swap slot. The benchmark compares the text between managers. */
    @Override
    public String describe(int mm, int va) {
        PlainMemory.AddressSpace process = memory.processes.get(mm);
        PlainPte entry = process == null ? null : process.pageTable.get(va);
        if (entry instanceof Swapped swapped) {
            PlainSlot slot = memory.slot(swapped.slot());
            byte[] packed = memory.savedTags.get(swapped.slot());
            byte[] tags = packed == null ? null : TagBytes.unpack(packed);
            return MappingText.swapEntry(swapped.exclusive(), slot.users, slot.data, tags);
        }
        if (entry instanceof Present present) {
            PlainPage page = memory.page(present.pfn());
            byte[] tags = page.tagged ? page.tags : null;
            return MappingText.presentPte(present.writable(), present.tagged(), present.dirty())
                    + MappingText.page(page.references, page.mappings, page.data, page.exclusive, tags);
        }
        return MappingText.NOTHING_MAPPED;
    }
}
