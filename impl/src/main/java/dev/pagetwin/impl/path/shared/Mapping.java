package dev.pagetwin.impl.path.shared;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.impl.mm.VmaFlags;
import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;

/**
 * Installs present PTEs, for all paths. Before a PTE makes a page's tags accessible, the {@code set_pte_at} hook must
 * initialise them. With dynamic tag storage, a PTE for a page that has no storage yet is installed as
 * <em>fault-on-access</em> instead: it is {@code PROT_NONE}, so that the next access faults and reserves the storage. A
 * PTE <em>exposes</em> tags if it is tagged and accessible.
 */
public class Mapping extends KernelPath {
    public Mapping(Core k) {
        super(k);
    }

    /** {@code set_pte_at}: synchronises the page's tags, then installs the PTE. */
    public void setPte(int mm, @VpnNo int va, long pte) {
        long entry = withStorageCheck(pte);
        syncTags(mm, va, entry);
        k.mms.setPte(mm, va, entry);
    }

    /** Makes the PTE fault-on-access if it allows tag access and its page has no tag storage. */
    public long withStorageCheck(long pte) {
        boolean lacksStorage = PteCodec.exposesTags(pte) && !k.storage.hasStorage(PteCodec.pfn(pte));
        return lacksStorage ? waiting(pte) : pte;
    }

    /** The fault-on-access form of the PTE ({@code PAGE_FAULT_ON_ACCESS}). */
    protected long waiting(long pte) {
        return PteCodec.waiting(pte);
    }

    /** Calls the {@code set_pte_at} hook, which initialises the page's tags if the PTE makes them accessible. */
    public void syncTags(int mm, @VpnNo int va, long pte) {
        k.arch.setPte(mm, va, pte);
    }

    /** Maps a page. The mapping inherits the caller's reference. */
    public void map(int mm, @VpnNo int va, long pte) {
        k.frames.addRmap(PteCodec.pfn(pte));
        setPte(mm, va, pte);
    }

    /** Maps a new, exclusive page ({@code folio_add_new_anon_rmap}). */
    public void mapNew(int mm, @VpnNo int va, long pte) {
        k.frames.setAnonExclusive(PteCodec.pfn(pte), true);
        map(mm, va, pte);
    }

    /** Maps all pages of a new, exclusive folio ({@code set_ptes}). */
    public void mapNew(int mm, @VpnNo int va, long pte, int pages) {
        for (int i = 0; i < pages; i++) {
            k.frames.setAnonExclusive(Ids.pfn(PteCodec.pfn(pte) + i), true);
        }
        mapAll(mm, va, pte, pages);
    }

    /** Maps a new folio for a write fault. The first PTE inherits the allocation's reference. */
    public void mapNewFolio(int mm, @VpnNo int va, @PfnNo int head, boolean mte) {
        int pages = k.frames.pages(head);
        long pte = PteCodec.present(head, Prot.RW, mte, /* dirty= */ true);
        for (int i = 1; i < pages; i++) {
            k.frames.get(head);
        }
        if (pages == 1) {
            mapNew(mm, va, pte);
        } else {
            mapNew(mm, va, pte, pages);
        }
    }

    /** Maps consecutive pages at empty PTEs. Each mapping inherits one of the caller's references. */
    public void mapAll(int mm, @VpnNo int va, long pte, int pages) {
        long first = withStorageCheck(pte);
        for (int i = 0; i < pages; i++) {
            long pagePte = PteCodec.advance(first, i);
            k.frames.addRmap(PteCodec.pfn(pagePte));
            syncTags(mm, Ids.vpn(va + i), pagePte);
        }
        k.mms.tables().setAll(mm, va, first, pages);
    }

    /** Restores {@code PageAnonExclusive}, if {@code exclusive}, before a page is remapped ({@code RMAP_EXCLUSIVE}). */
    public void prepareRemap(@PfnNo int pfn, boolean exclusive) {
        if (exclusive) {
            k.frames.setAnonExclusive(pfn, true);
        }
    }

    /**
     * {@code page_try_share_anon_rmap} and, for fork, {@code page_try_dup_anon_rmap}: clears {@code PageAnonExclusive}.
     * Returns false if a pin prevents it.
     */
    public boolean tryShare(@PfnNo int pfn) {
        if (staysExclusive(pfn)) {
            return false;
        }
        k.frames.setAnonExclusive(pfn, false);
        return true;
    }

    /** Whether {@link #tryShare} would fail. */
    public boolean staysExclusive(@PfnNo int pfn) {
        return k.frames.anonExclusive(pfn) && maybePinned(pfn);
    }

    /** {@code page_maybe_dma_pinned}. */
    protected boolean maybePinned(@PfnNo int pfn) {
        return k.frames.pincount(pfn) > 0;
    }

    /** The PTE that swap-in installs: the VMA's protection without write access, which needs a separate write fault. */
    public long swappedIn(int mm, @VpnNo int va, @PfnNo int pfn) {
        byte vma = k.mms.vma(mm, va);
        return PteCodec.present(pfn, VmaFlags.prot(vma).min(Prot.RO), VmaFlags.mte(vma), /* dirty= */ false);
    }

    /** {@code arch_swap_restore} for the whole folio that contains the page. */
    public void swapRestore(@SlotNo int slot, @PfnNo int pfn) {
        @PfnNo int head = k.frames.head(pfn);
        // The hook runs in atomic context, so a monitor reports it if it may sleep.
        k.storage.setAtomic(true);
        k.arch.swapRestoreFolio(firstSlot(slot, pfn - head), head, k.frames.pages(pfn));
        k.storage.setAtomic(false);
    }

    /** {@code folio_swap}: the head page's slot, given the slot of the page at {@code index} in the folio. */
    protected @SlotNo int firstSlot(@SlotNo int slot, int index) {
        return Ids.slot(slot - index);
    }

    /** Whether {@code set_pte_at} would wait for another thread's tag initialisation ({@code PG_mte_lock}). */
    public boolean waitsForTags(long pte) {
        return PteCodec.exposesTags(pte) && k.frames.tagsLocked(PteCodec.pfn(pte));
    }

    /**
     * Applies the side effects of an unmap that clears the PTE, fails, and restores it: the PTE's dirty bit passes to
     * the folio, and a contpte block is unfolded.
     */
    public void clearAndRestore(int mm, @VpnNo int va) {
        long pte = k.mms.pte(mm, va);
        k.release.keepDirty(pte, PteCodec.pfn(pte));
        if (k.frames.large(PteCodec.pfn(pte))) {
            // Clear the PTE, and write the same value back.
            k.mms.setPte(mm, va, k.mms.clearPte(mm, va));
        }
    }
}
