package dev.pagetwin.impl.path.shared;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;

/**
 * Helpers that build and install present PTEs.
 *
 * <p>A PTE exposes its page's tags if it is accessible and has the tagged memory attribute. Two things must happen
 * before such a PTE is installed.
 *
 * <p>The page must have tag storage, and the design's {@code set_pte_at} hook must initialise the tags. Without tag
 * storage the PTE is installed as fault-on-access ({@code PROT_NONE}), so that the next access faults and reserves it.
 */
public class Mapping extends KernelPath {
    public Mapping(Core k) {
        super(k);
    }

    /** {@code set_pte_at}: initialises the page's tags if necessary, then installs the PTE. */
    public void setPte(int mm, @VpnNo int va, long pte) {
        long entry = withStorageCheck(pte);
        syncTags(mm, va, entry);
        k.mms.setPte(mm, va, entry);
    }

    public long withStorageCheck(long pte) {
        boolean lacksStorage = PteCodec.exposesTags(pte) && !k.storage.hasStorage(PteCodec.pfn(pte));
        return lacksStorage ? asFaultOnAccess(pte) : pte;
    }

    /** The fault-on-access form of the PTE ({@code PAGE_FAULT_ON_ACCESS}), which waits for tag storage. */
    protected long asFaultOnAccess(long pte) {
        return PteCodec.waiting(pte);
    }

    /** Calls the {@code set_pte_at} hook. If the PTE exposes uninitialised tags, the hook initialises them. */
    public void syncTags(int mm, @VpnNo int va, long pte) {
        k.arch.setPte(mm, va, pte);
    }

    /** The caller must hold a reference to the page, and hands that reference over to the PTE. */
    public void map(int mm, @VpnNo int va, long pte) {
        addRmap(PteCodec.pfn(pte), mm, va);
        setPte(mm, va, pte);
    }

    private void addRmap(@PfnNo int pfn, int mm, @VpnNo int va) {
        k.frames.addRmap(pfn);
        if (k.rmap != null) {
            k.rmap.mapping(pfn, mm, va);
        }
    }

    /** Maps a new, exclusive page ({@code folio_add_new_anon_rmap}). */
    public void mapNew(int mm, @VpnNo int va, long pte) {
        k.frames.setAnonExclusive(PteCodec.pfn(pte), true);
        map(mm, va, pte);
    }

    /** Maps all pages of a new, exclusive folio ({@code set_ptes}). {@code pte} is the PTE of the first page. */
    public void mapNewPages(int mm, @VpnNo int va, long pte, int pages) {
        for (int i = 0; i < pages; i++) {
            k.frames.setAnonExclusive(Ids.pfn(PteCodec.pfn(pte) + i), true);
        }
        mapPages(mm, va, pte, pages);
    }

    /** Maps a newly allocated folio, writable and dirty, for a write fault. */
    public void mapForWriteFault(int mm, @VpnNo int va, @PfnNo int head, boolean mte) {
        int pages = k.frames.pages(head);
        long pte = PteCodec.present(head, Prot.RW, mte, /* dirty= */ true);
        // Each PTE needs a reference. The allocation has provided the first, so take one for each further page.
        for (int i = 1; i < pages; i++) {
            k.frames.get(head);
        }
        if (pages == 1) {
            mapNew(mm, va, pte);
        } else {
            mapNewPages(mm, va, pte, pages);
        }
    }

    /**
     * Maps consecutive pages at empty PTEs. The caller must hold one reference for each page, and hands them over to
     * the PTEs.
     */
    public void mapPages(int mm, @VpnNo int va, long pte, int pages) {
        long firstPte = withStorageCheck(pte);
        for (int i = 0; i < pages; i++) {
            long pagePte = PteCodec.advance(firstPte, /* frames= */ i);
            addRmap(PteCodec.pfn(pagePte), mm, Ids.vpn(va + i));
            syncTags(mm, Ids.vpn(va + i), pagePte);
        }
        k.mms.tables().setAll(mm, va, firstPte, pages);
    }

    /** {@code RMAP_EXCLUSIVE}: before a page is mapped again, gives it {@code PageAnonExclusive} if it had that. */
    public void restoreExclusiveFlag(@PfnNo int pfn, boolean exclusive) {
        if (exclusive) {
            k.frames.setAnonExclusive(pfn, true);
        }
    }

    /**
     * {@code page_try_share_anon_rmap}: clears {@code PageAnonExclusive}. Returns false if a pin prevents it.
     */
    public boolean tryShare(@PfnNo int pfn) {
        if (isExclusiveAndPinned(pfn)) {
            return false;
        }
        k.frames.setAnonExclusive(pfn, false);
        return true;
    }

    /** Whether the page is exclusive and its folio is pinned. Such a page cannot be shared, swapped or migrated. */
    public boolean isExclusiveAndPinned(@PfnNo int pfn) {
        return k.frames.anonExclusive(pfn) && maybePinned(pfn);
    }

    /** {@code page_maybe_dma_pinned}. */
    protected boolean maybePinned(@PfnNo int pfn) {
        return k.frames.pincount(pfn) > 0;
    }

    /** The PTE has the VMA's protection, but without write access. */
    public long swapInPte(int mm, @VpnNo int va, @PfnNo int pfn) {
        byte vma = k.mms.vma(mm, va);
        return PteCodec.present(pfn, VmaFlags.prot(vma).min(Prot.RO), VmaFlags.mte(vma), /* dirty= */ false);
    }

    /**
     * {@code arch_swap_restore}: lets the architecture restore the saved tags of the whole folio that contains the
     * page.
     *
     * @param slot the swap slot of the page {@code pfn}, which need not be the folio's first page
     */
    public void swapRestore(@SlotNo int slot, @PfnNo int pfn) {
        @PfnNo int head = k.frames.head(pfn);
        // The hook must not sleep. Enter atomic context, so that the checker reports any call that might sleep.
        k.storage.setAtomic(true);
        k.arch.swapRestoreFolio(firstSlot(slot, pfn - head), head, k.frames.pages(pfn));
        k.storage.setAtomic(false);
    }

    /** {@code folio_swap}: the head page's slot, given the slot of the page at {@code index} in the folio. */
    protected @SlotNo int firstSlot(@SlotNo int slot, int index) {
        return Ids.slot(slot - index);
    }

    /** Whether installing this PTE must wait, because another thread is initialising the tags that it exposes. */
    public boolean waitsForTags(long pte) {
        return PteCodec.exposesTags(pte) && k.frames.tagsLocked(PteCodec.pfn(pte));
    }

    /**
     * Models an unmap that fails. Linux clears the PTE, notices the failure, and restores the PTE. That has two side
     * effects. If the PTE was dirty, the folio becomes dirty. And if the PTE was in a contpte block, the block is
     * broken up.
     */
    public void clearAndRestore(int mm, @VpnNo int va) {
        long pte = k.mms.pte(mm, va);
        k.release.keepDirty(pte, PteCodec.pfn(pte));
        if (k.frames.large(PteCodec.pfn(pte))) {
            // Only a large folio can have a contpte block, so only there is it necessary to really clear the PTE.
            long cleared = k.mms.clearPte(mm, va);
            k.mms.setPte(mm, va, cleared);
        }
    }
}
