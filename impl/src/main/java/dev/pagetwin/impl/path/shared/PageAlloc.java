package dev.pagetwin.impl.path.shared;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.spec.id.PfnNo;

/** The page allocator. */
public class PageAlloc extends KernelPath {
    public PageAlloc(Core k) {
        super(k);
    }

    /**
     * {@code get_page_from_freelist} and {@code prep_new_page}: allocates the frame with one reference.
     *
     * @param zero whether to zero the data and, if {@code tagged}, the tags
     * @param tagged whether it needs tag storage ({@code __GFP_TAGGED})
     */
    public void alloc(@PfnNo int pfn, boolean zero, boolean tagged) {
        alloc(pfn, 0, zero, tagged, tagged);
    }

    /** {@code vma_alloc_folio}: allocates 2^order aligned frames as a folio with one reference. */
    public void alloc(@PfnNo int pfn, int order, boolean zero, boolean tagged) {
        alloc(pfn, order, zero, tagged, tagged);
    }

    /** Allocates a folio. Unless {@code zeroTags}, tag initialisation is deferred until it is mapped. */
    public void alloc(@PfnNo int pfn, int order, boolean zero, boolean tagged, boolean zeroTags) {
        for (int i = 0; i < 1 << order; i++) {
            k.storage.beforeAllocation(Ids.pfn(pfn + i));
            k.frames.allocate(Ids.pfn(pfn + i));
        }
        k.frames.prepCompound(pfn, order);
        if (tagged) {
            // arch_alloc_page: reserves tag storage for a new folio, if possible without blocking.
            k.storage.tryReserve(pfn);
        }
        for (int i = 0; i < 1 << order; i++) {
            @PfnNo int subpage = Ids.pfn(pfn + i);
            prepNewPage(subpage, zero, zero && zeroTags && k.storage.hasStorage(subpage));
        }
    }

    /** Whether a free frame is unavailable for data because it is reserved, or being reserved, for tags. */
    public boolean unavailableForData(@PfnNo int frame) {
        return k.storage.unavailableForData(frame, k.storage.claimsAll() && k.mms.anyTagged());
    }

    /** Whether a tagged allocation, which lacks {@code ALLOC_CMA}, may use the frame. */
    public boolean allowsTaggedAlloc(@PfnNo int frame) {
        return k.storage.taggable(frame);
    }

    protected void prepNewPage(@PfnNo int pfn, boolean zero, boolean zeroTags) {
        k.arch.prepNewPage(pfn, zero, zeroTags);
    }

    /** {@code free_unref_folios}: the folio's frames are free; their tag memory stays as it is. */
    public void free(@PfnNo int pfn) {
        int pages = k.frames.pages(pfn);
        @PfnNo int head = k.frames.head(pfn);
        k.storage.free(head, pages);
        for (int i = 0; i < pages; i++) {
            k.arch.freePagesPrepare(Ids.pfn(head + i));
        }
        // The folio stays whole until the hook has seen each of its pages.
        for (int i = 0; i < pages; i++) {
            k.frames.release(Ids.pfn(head + i));
        }
    }
}
