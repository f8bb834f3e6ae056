package dev.pagetwin.spec.core;

import static dev.pagetwin.spec.core.StepDisabled.require;
import static dev.pagetwin.spec.core.StepDisabled.required;

import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.Map;
import java.util.Set;

/**
 * The core specification: how Linux 6.12 keeps the arm64 MTE tags of private pages through swap. A swap device stores
 * only data. So the kernel <b>saves</b> a page's tags when it writes the page to a swap slot, <b>restores</b> them
 * before it maps the page again, and <b>invalidates</b> them when it frees the slot.
 *
 * <p>The state starts empty. Each {@code void} public method is an atomic step, and steps may run in any order. A step
 * does not happen if a {@code require} is false, or a {@code required} value is null. One number stands for all tags of
 * a page. Left out: VMAs, data, locks, failures, the zero page, pins, swap cache bypass and the swap slot cache.
 *
 * @param pages the tag of each allocated page, or {@link #UNTAGGED}
 * @param ptes the page tables of all processes: a present PTE or a swap entry for each populated address
 * @param swapCache the slot of each page that is in memory and also has a place in swap
 * @param dirty the pages in the swap cache that are newer than the copy in their slot
 * @param tagStore the saved tags, by slot
 * @param expected the tag that a process must read at each address. Only the invariants use this; a kernel lacks it
 */
public record TaggedSwap(
        Map<Pfn, Integer> pages,
        Map<Address, PageTableEntry> ptes,
        Map<Pfn, SlotId> swapCache,
        Set<Pfn> dirty,
        Map<SlotId, Integer> tagStore,
        Map<Address, Integer> expected) {

    /** A page without {@code PG_mte_tagged}. It has no tags of its own, and a process would read tag 0. */
    public static final int UNTAGGED = -1;

    public record Address(MmId mm, Va va) {}

    public sealed interface PageTableEntry {}

    public record PresentPte(Pfn page) implements PageTableEntry {}

    public record SwapEntry(SlotId slot) implements PageTableEntry {}

    // ---- The invariants, which hold after every step

    /** Each address reads the tag last stored there, now or after its swap-in. */
    public boolean noLostTags() {
        return expected.entrySet().stream().allMatch(stored -> tagAt(stored.getKey()) == stored.getValue());
    }

    /** Saved tags never outlive their slot. They would waste memory, and the slot's next page could get them. */
    public boolean noLeakedTags() {
        return tagStore.keySet().stream().allMatch(this::isInUse);
    }

    // ---- A page in memory

    /** {@code do_anonymous_page}: the first write to an address maps a new page. */
    public void fault(Address address, Pfn page) {
        require(!ptes.containsKey(address) && !pages.containsKey(page));
        pages.put(page, UNTAGGED);
        ptes.put(address, new PresentPte(page));
        expected.put(address, 0);
    }

    /** {@code mte_sync_tags}: when a page is mapped with {@code PROT_MTE}, it gets tag 0 and {@code PG_mte_tagged}. */
    public void initTags(Pfn page) {
        require(mapcount(page) > 0 && tagOf(page) == UNTAGGED);
        pages.put(page, 0);
    }

    /** The STG instruction stores a tag. A page that another PTE or a swap entry shares must be copied first (COW). */
    public void stg(Address address, int tag) {
        Pfn page = pageAt(address);
        require(tag >= 0 && tagOf(page) != UNTAGGED && mapcount(page) == 1 && !hasSwapEntries(page));
        pages.put(page, tag);
        expected.put(address, tag);
        markDirty(page);
    }

    /** {@code pte_mkdirty}, {@code folio_mark_dirty}: after a write by a PTE or GUP, the copy in swap is stale. */
    public void markDirty(Pfn page) {
        if (swapCache.containsKey(page)) {
            dirty.add(page);
        }
    }

    // ---- Swap-out

    /** {@code add_to_swap}: a page gets a free slot, and enters the swap cache. Nothing is written yet. */
    public void addToSwap(Pfn page, SlotId slot) {
        require(mapcount(page) > 0 && !swapCache.containsKey(page) && !isInUse(slot));
        swapCache.put(page, slot);
        dirty.add(page);
    }

    /** {@code try_to_unmap_one}: one PTE of a page in the swap cache becomes a swap entry. */
    public void unmap(Address address) {
        ptes.put(address, new SwapEntry(slotOf(pageAt(address))));
    }

    /** {@code swap_writepage}: an unmapped page is written to its slot. Only this step saves tags. */
    public void writeback(Pfn page) {
        require(dirty.contains(page) && mapcount(page) == 0);
        // markDirty may hit a page between read and restore. That page is untagged, so its slot keeps the saved tags.
        if (tagOf(page) != UNTAGGED) {
            tagStore.put(slotOf(page), tagOf(page)); // save: arch_prepare_to_swap
        }
        dirty.remove(page);
    }

    /** {@code __remove_mapping}: a clean, unmapped page leaves the swap cache, and is freed. Swap entries stay. */
    public void drop(Pfn page) {
        require(!dirty.contains(page) && mapcount(page) == 0);
        leaveSwapCache(page);
    }

    // ---- Swap-in

    /** {@code swap_read_folio}: a fault, readahead or swapoff reads a slot's data into a new page, without tags. */
    public void read(SlotId slot, Pfn page) {
        require(isInUse(slot) && !swapCache.containsValue(slot) && !pages.containsKey(page));
        pages.put(page, UNTAGGED);
        swapCache.put(page, slot);
    }

    /**
     * {@code do_swap_page}: a fault restores the tags, and only then replaces the swap entry. The saved tags stay, so
     * that the clean page can be dropped again. A page that is tagged already is left alone, since its tags may be
     * newer than the saved tags. Example: swap in, STG, unmap, then fault again before any writeback.
     */
    public void swapIn(Address address, Pfn page) {
        require(ptes.get(address) instanceof SwapEntry entry && entry.slot().equals(slotOf(page)));
        if (tagOf(page) == UNTAGGED && tagStore.containsKey(slotOf(page))) {
            pages.put(page, required(tagStore.get(slotOf(page)))); // restore: arch_swap_restore
        }
        ptes.put(address, new PresentPte(page));
    }

    /** {@code unuse_pte}: swapoff has its own kernel path to map a page, which must do the same as a fault. */
    public void unuse(Address address, Pfn page) {
        swapIn(address, page);
    }

    /** {@code folio_free_swap}: once no swap entry is left, a page gives up its slot. */
    public void freeSwap(Pfn page) {
        require(!hasSwapEntries(page));
        leaveSwapCache(page);
    }

    // ---- fork, COW, mremap and zap

    /** {@code copy_pte_range}: fork copies a PTE, and no tags. Parent and child share the page or the slot. */
    public void fork(Address parent, MmId child) {
        Address inChild = new Address(child, parent.va());
        require(!ptes.containsKey(inChild));
        ptes.put(inChild, required(ptes.get(parent)));
        expected.put(inChild, required(expected.get(parent)));
    }

    /** {@code wp_page_copy}: a write fault gives one address its own copy of a page. */
    public void copyOnWrite(Address address, Pfn copy) {
        Pfn original = pageAt(address);
        require(!pages.containsKey(copy));
        pages.put(copy, tagOf(original)); // copy_highpage
        ptes.put(address, new PresentPte(copy));
        freePageIfUnused(original);
    }

    /** {@code move_ptes}: mremap moves a PTE unchanged. Saved tags are found by slot, so they need not move. */
    public void mremap(Address from, Va to) {
        Address target = new Address(from.mm(), to);
        require(!ptes.containsKey(target));
        ptes.put(target, required(ptes.remove(from)));
        expected.put(target, required(expected.remove(from)));
    }

    /** {@code zap_pte_range}: munmap, exit or {@code MADV_DONTNEED} clears a PTE. */
    public void zap(Address address) {
        PageTableEntry pte = required(ptes.remove(address));
        expected.remove(address);
        if (pte instanceof PresentPte present) {
            freePageIfUnused(present.page());
        } else if (pte instanceof SwapEntry entry) {
            freeSlotIfUnused(entry.slot());
        }
    }

    // ---- Helpers of the steps above

    private void leaveSwapCache(Pfn page) {
        freeSlotIfUnused(required(swapCache.remove(page)));
        dirty.remove(page);
        freePageIfUnused(page);
    }

    private void freePageIfUnused(Pfn page) {
        if (mapcount(page) == 0 && !swapCache.containsKey(page)) {
            pages.remove(page);
        }
    }

    /** {@code swap_range_free}: whoever drops the last use of a slot frees its saved tags. */
    private void freeSlotIfUnused(SlotId slot) {
        if (!isInUse(slot)) {
            tagStore.remove(slot); // invalidate: arch_swap_invalidate_page
        }
    }

    /** A slot is in use while a swap entry names it, or its page is in the swap cache. */
    public boolean isInUse(SlotId slot) {
        return ptes.containsValue(new SwapEntry(slot)) || swapCache.containsValue(slot);
    }

    private boolean hasSwapEntries(Pfn page) {
        return swapCache.containsKey(page) && ptes.containsValue(new SwapEntry(slotOf(page)));
    }

    private long mapcount(Pfn page) {
        return ptes.values().stream().filter(new PresentPte(page)::equals).count();
    }

    private Pfn pageAt(Address address) {
        return required(ptes.get(address) instanceof PresentPte present ? present.page() : null);
    }

    private SlotId slotOf(Pfn page) {
        return required(swapCache.get(page));
    }

    private int tagOf(Pfn page) {
        return required(pages.get(page));
    }

    /** The tag read at the address. For a swap entry: the swap cache page's tag if any, else the saved tag, else 0. */
    private int tagAt(Address address) {
        if (!(ptes.get(address) instanceof SwapEntry entry)) {
            return tagOf(pageAt(address)) == UNTAGGED ? 0 : tagOf(pageAt(address));
        }
        return pages.keySet().stream()
                .filter(page -> entry.slot().equals(swapCache.get(page)) && tagOf(page) != UNTAGGED)
                .map(this::tagOf)
                .findAny()
                .orElse(tagStore.getOrDefault(entry.slot(), 0));
    }
}
