package dev.pagetwin.impl;

import dev.pagetwin.impl.mm.Calls;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.impl.page.NibbleTags;
import dev.pagetwin.impl.path.shared.Core;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.id.TagState;
import dev.pagetwin.spec.id.VpnNo;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * A live, read-only view of the implementation's state, which the checker compares with the specification's. The
 * getters return raw counters and flags, so they work even if a bug has made the state inconsistent.
 *
 * <p>Every index must lie within the machine's sizes, its {@link Geometry}. A getter for a PTE or folio is valid only
 * if that PTE or folio exists and is of the right kind. For example, {@link #pteSlot} requires a swap entry.
 */
public final class KernelView {
    private final Core k;

    private QueryWatch tagWatch = QueryWatch.NONE;
    private QueryWatch pteWatch = QueryWatch.NONE;

    KernelView(Core k) {
        this.k = k;
    }

    public Geometry geometry() {
        return k.geometry;
    }

    public SwapDeviceState deviceState(int device) {
        return k.swap.deviceState(device);
    }

    // ---- address spaces

    public boolean alive(int mm) {
        return k.mms.alive(mm);
    }

    public boolean hasVma(int mm, @VpnNo int va) {
        return VmaFlags.mapped(k.mms.vma(mm, va));
    }

    public int vmaRunLength(int mm, @VpnNo int va, int max) {
        return k.mms.vmaRunLength(mm, va, max);
    }

    public boolean anyVmaMte() {
        return k.mms.anyTagged();
    }

    public Prot vmaProt(int mm, @VpnNo int va) {
        return VmaFlags.prot(k.mms.vma(mm, va));
    }

    public boolean vmaMte(int mm, @VpnNo int va) {
        return VmaFlags.mte(k.mms.vma(mm, va));
    }

    /** Whether the VMA is mlocked ({@code VM_LOCKED}). */
    public boolean vmaLocked(int mm, @VpnNo int va) {
        return VmaFlags.locked(k.mms.vma(mm, va));
    }

    public boolean vmaDontCopy(int mm, @VpnNo int va) {
        return VmaFlags.dontCopy(k.mms.vma(mm, va));
    }

    public boolean vmaWipeOnFork(int mm, @VpnNo int va) {
        return VmaFlags.wipeOnFork(k.mms.vma(mm, va));
    }

    /** The shmem page offset that a shared VMA maps here, or -1. */
    public int vmaOffset(int mm, @VpnNo int va) {
        return k.mms.offset(mm, va);
    }

    /** The first page with a VMA from {@code from} to before {@code end}, or else {@code end}. */
    public int firstMapped(int mm, int from, int end) {
        return k.mms.firstMapped(mm, from, end);
    }

    /** The first page of a shared VMA from {@code from} to before {@code end}, or else {@code end}. */
    public int firstShared(int mm, int from, int end) {
        return k.mms.firstShared(mm, from, end);
    }

    /** {@code ptep_get_lockless}, which may give up and return {@code pte_none}. */
    public long locklessPte(int mm, @VpnNo int va) {
        return k.mms.tables().getLockless(mm, va);
    }

    /** The PTE, with the young and dirty bits of its whole contpte block; 0 for {@code pte_none}. */
    public long pte(int mm, @VpnNo int va) {
        pteWatch.before();
        long pte = k.mms.pte(mm, va);
        pteWatch.after("get");
        return pte;
    }

    /** Returns -1 if all PTEs from {@code first} to {@code last} are empty. */
    public @VpnNo int firstPopulated(int mm, int first, int last) {
        return k.mms.firstPopulated(mm, first, last);
    }

    /** Returns -1 if there is no swap entry from {@code first} to {@code last}. */
    public @VpnNo int firstSwapped(int mm, int first, int last) {
        return k.mms.firstSwapped(mm, first, last);
    }

    public boolean pteSwap(int mm, @VpnNo int va) {
        return PteCodec.isSwap(pte(mm, va));
    }

    /** Whether contpte is enabled, so that a PTE's dirty bit may apply to its whole block. */
    public boolean usesContpte() {
        return k.mms.tables().folds();
    }

    /** The raw PTE as hardware reads it. Unlike {@link #pte}, does not gather bits from its contpte block. */
    public long rawPte(int mm, @VpnNo int va) {
        return k.mms.tables().words()[mm * k.geometry.vas() + va];
    }

    public boolean pteDirty(int mm, @VpnNo int va) {
        return PteCodec.isDirty(pte(mm, va));
    }

    public @SlotNo int pteSlot(int mm, @VpnNo int va) {
        return k.swap.slot(pte(mm, va));
    }

    /** Whether a PMD mapping begins at the page ({@code pmd_leaf}). */
    public boolean beginsPmdMapping(int mm, @VpnNo int va) {
        return k.mms.isPmdMapped(mm, va) && k.mms.pmdStart(va) == va;
    }

    /** Returns -1 if no page was pinned at this address. */
    public @PfnNo int pinnedPage(int mm, @VpnNo int va) {
        return k.mms.pins().page(mm, va);
    }

    /** The first address with a pin from {@code from} on, or -1. */
    public @VpnNo int firstPinned(int mm, int from) {
        return k.mms.pins().next(mm, from);
    }

    /** Whether the pin has {@code FOLL_WRITE}. */
    public boolean pinWrite(int mm, @VpnNo int va) {
        return k.mms.pins().isForWrite(mm, va);
    }

    /** Whether the pinned page is still in place: the process has neither unmapped nor moved it since the pin. */
    public boolean isPinnedPageInPlace(int mm, @VpnNo int va) {
        return k.mms.pins().isStillMapped(mm, va);
    }

    // ---- system calls and faults in progress

    /** The system calls and page faults that have begun but not ended. The caller must not change them. */
    public Calls calls() {
        return k.calls;
    }

    // ---- the shmem file

    /** Returns -1 if the page cache has no page at the offset. */
    public @PfnNo int filePage(int offset) {
        return k.cache.page(offset);
    }

    /** Returns -1 if the offset has no swap entry. */
    public @SlotNo int fileSlot(int offset) {
        return k.cache.slot(offset);
    }

    /** Returns -1 if the page is not in the page cache. */
    public int offsetOfPage(@PfnNo int pfn) {
        return k.cache.offset(pfn);
    }

    /** Returns -1 if the file has no swap entry for the slot. */
    public int offsetOfSlot(@SlotNo int slot) {
        return k.cache.offsetOfSlot(slot);
    }

    // ---- frames

    public boolean isFree(@PfnNo int pfn) {
        return k.frames.isFree(pfn);
    }

    /** The folio's head page, or the frame itself if it is free. */
    public @PfnNo int head(@PfnNo int pfn) {
        return k.frames.head(pfn);
    }

    public int order(@PfnNo int pfn) {
        return k.frames.order(pfn);
    }

    /** Which kernel path, such as reclaim or migration, holds the folio lock. */
    public FolioLock lockHolder(@PfnNo int pfn) {
        return k.frames.lock(pfn);
    }

    /** Returns -1 if the page has no migration destination. */
    public @PfnNo int migrationTo(@PfnNo int pfn) {
        return k.frames.migrationTo(pfn);
    }

    /** Whether migration has already replaced this folio with its destination. */
    public boolean moved(@PfnNo int pfn) {
        return k.frames.moved(pfn);
    }

    /** Whether the folio has a migration destination to which nothing was copied yet. */
    public boolean awaitsCopy(@PfnNo int pfn) {
        return k.frames.awaitsCopy(pfn);
    }

    public boolean dirty(@PfnNo int pfn) {
        return k.frames.dirty(pfn);
    }

    /** Whether the page is lazyfree ({@code MADV_FREE}). */
    public boolean lazyFree(@PfnNo int pfn) {
        return k.frames.lazyFree(pfn);
    }

    /** {@code PageKsm}. */
    public boolean ksm(@PfnNo int pfn) {
        return k.frames.ksm(pfn);
    }

    public boolean writeback(@PfnNo int pfn) {
        return k.frames.writeback(pfn);
    }

    /** Returns -1 if the page is not in the swap cache. */
    public @SlotNo int folioSlot(@PfnNo int pfn) {
        return k.frames.slot(pfn);
    }

    /** {@code PageAnonExclusive}. */
    public boolean anonExclusive(@PfnNo int pfn) {
        return k.frames.anonExclusive(pfn);
    }

    /** The page's data. One value, 0 to 15, stands for the whole page. */
    public int data(@PfnNo int pfn) {
        return k.frames.data(pfn);
    }

    /** A parked page, whose tags wait in a table keyed by PFN until it has tag storage, counts as tagged. */
    public TagState tagState(@PfnNo int pfn) {
        return k.storage.isParked(pfn) ? TagState.TAGGED : k.frames.tagState(pfn);
    }

    /**
     * Reads a page's tags, whether or not {@code PG_mte_tagged} is set. They come from tag memory or, for a parked
     * page, from the table keyed by PFN.
     *
     * @param packed scratch buffer of {@link Geometry#tagBytes} bytes
     * @param tagsOut receives one tag per granule
     */
    public void tags(@PfnNo int pfn, byte[] packed, byte[] tagsOut) {
        packedTags(pfn, packed);
        NibbleTags.unpack(packed, tagsOut);
    }

    /** Like {@link #tags}, but leaves the tags in {@code packed}, two to a byte. */
    public void packedTags(@PfnNo int pfn, byte[] packed) {
        k.tagAccess.readTags(pfn, packed);
    }

    /** What the hardware's tag memory holds for a granule, even if the page is untagged or free. */
    public int tagMemory(@PfnNo int pfn, int granule) {
        return k.frames.tag(pfn, granule);
    }

    /** Whether tag storage is reserved for the page. Always false without dynamic tag storage. */
    public boolean hasReservedTagStorage(@PfnNo int pfn) {
        return k.storage.isDynamic() && k.frames.reserved(pfn);
    }

    /** The first PFN of the tag storage block that contains the frame, or -1. */
    public @PfnNo int blockAround(@PfnNo int frame) {
        return k.storage.blockAround(frame);
    }

    /** The number of pages with tags in the tag storage block that starts at this PFN. */
    public int blockUsers(@PfnNo int block) {
        return k.storage.users(block);
    }

    /** {@code _refcount} of the folio. */
    public int refcount(@PfnNo int pfn) {
        return k.frames.refcount(pfn);
    }

    public int pincount(@PfnNo int pfn) {
        return k.frames.pincount(pfn);
    }

    /** The number of PTEs that map the page. Unlike Linux's {@code _mapcount}, it starts at 0. */
    public int mapcount(@PfnNo int pfn) {
        return k.frames.mapcount(pfn);
    }

    // ---- slots

    public SlotState slotState(@SlotNo int slot) {
        return k.swap.state(slot);
    }

    public int swapCount(@SlotNo int slot) {
        return k.swap.count(slot);
    }

    /** Returns -1 if the swap cache has no page for the slot. */
    public @PfnNo int cachedAt(@SlotNo int slot) {
        return k.swap.cachedAt(slot);
    }

    /** The data on the swap device, which may be stale. */
    public int slotData(@SlotNo int slot) {
        return k.swap.data(slot);
    }

    // ---- saved tags: the copy of a page's tags that is kept while the page is in swap

    /**
     * Reads the saved tags that a swap-in fault would restore if the page were not in memory. An architecture
     * may keep saved tags by slot or by address, so the caller passes both if it can.
     *
     * @param mm the address space of a swap entry for the slot, or -1
     * @param va the virtual page of that swap entry, or -1
     * @param tagsOut receives one tag per granule
     * @return false if no tags are saved
     */
    public boolean expectedTags(int mm, @VpnNo int va, @SlotNo int slot, byte[] tagsOut) {
        tagWatch.before();
        boolean hasTags = k.arch.expectedTags(mm, va, slot, tagsOut);
        tagWatch.after("expectedTags");
        return hasTags;
    }

    /** Like {@link #expectedTags}, for a shmem swap entry. */
    public boolean expectedFileTags(int offset, @SlotNo int slot, byte[] tagsOut) {
        tagWatch.before();
        boolean hasTags = k.arch.expectedFileTags(offset, slot, tagsOut);
        tagWatch.after("expectedFileTags");
        return hasTags;
    }

    /**
     * Passes {@code report} a description of each leak, such as saved tags that nothing needs any more. The order of
     * the reports is fixed.
     */
    public void leakedTags(Consumer<String> report) {
        k.designState.leakedTags(report);
        k.storage.leakedTags(report);
        k.tagAccess.buffers().reportLeaks(report);
    }

    /** The {@link Holdings} of the arch code, of tag storage and of the allocator of tag buffers. */
    public void listHoldings(BiConsumer<String, String> out) {
        if (k.arch instanceof Holdings arch) {
            arch.listHoldings(out);
        }
        k.storage.listHoldings(out);
        k.tagAccess.buffers().listHoldings(out);
    }

    void watchQueries(QueryWatch ofTags, QueryWatch ofPtes) {
        tagWatch = ofTags;
        pteWatch = ofPtes;
    }
}
