package dev.pagetwin.impl.path.shared;

import dev.pagetwin.impl.FreeListener;
import dev.pagetwin.impl.Ids;
import dev.pagetwin.spec.id.PfnNo;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The page allocator. It has no free list and makes no choice: the caller names the frames to allocate. */
public class PageAlloc extends KernelPath {
    /** Only a kernel that tests a design has this. */
    public @Nullable StaleTagPoison poison;

    public PageAlloc(Core k) {
        super(k);
    }

    /**
     * {@code get_page_from_freelist} and {@code prep_new_page}: allocates the frame with one reference.
     *
     * @param zero whether to ask for zeroed data. The tags of a {@code tagged} page with tag storage are zeroed too
     * @param tagged whether the page is going to have tags, and so needs tag storage ({@code __GFP_TAGGED})
     */
    public void alloc(@PfnNo int pfn, boolean zero, boolean tagged) {
        alloc(pfn, /* order= */ 0, zero, tagged, /* zeroTags= */ tagged);
    }

    /** {@code vma_alloc_folio}: the same for a folio of this order, which starts at {@code pfn}. */
    public void alloc(@PfnNo int pfn, int order, boolean zero, boolean tagged) {
        alloc(pfn, order, zero, tagged, /* zeroTags= */ tagged);
    }

    /**
     * Allocates a folio with one reference, and lets the caller choose when its tags are initialised.
     *
     * @param zero whether the caller asks for zeroed data ({@code __GFP_ZERO}). The model zeroes the data in any case
     * @param tagged whether to try to reserve tag storage
     * @param zeroTags whether to zero the tags together with the data, if the folio has tag storage. Tags that are not
     *     zeroed here are initialised when a PTE exposes them
     */
    public void alloc(@PfnNo int pfn, int order, boolean zero, boolean tagged, boolean zeroTags) {
        int pages = 1 << order;
        for (int i = 0; i < pages; i++) {
            // If the frame is unused tag storage that the architecture still holds, ask for it back.
            k.storage.beforeAllocation(Ids.pfn(pfn + i));
            if (poison != null) {
                poison.beforeAllocation(Ids.pfn(pfn + i));
            }
            k.frames.allocate(Ids.pfn(pfn + i));
        }
        k.frames.prepCompound(pfn, order);
        FreeListener freeLists = k.frames.freeListener();
        if (freeLists != null) {
            freeLists.folioAllocated(pfn);
        }
        if (tagged) {
            // arch_alloc_page: reserves tag storage for a new folio, if possible without blocking.
            k.storage.tryReserve(pfn);
        }
        for (int i = 0; i < pages; i++) {
            @PfnNo int subpage = Ids.pfn(pfn + i);
            boolean zeroTagsNow = zero && zeroTags && k.storage.hasStorage(subpage);
            prepNewPage(subpage, zero, zeroTagsNow);
        }
    }

    public boolean unavailableForData(@PfnNo int frame) {
        // One policy reserves all tag storage at once, for as long as any process has a VM_MTE VMA.
        boolean allStorageIsReserved = k.storage.reservesAllForTaggedVmas() && k.mms.anyTagged();
        return k.storage.unavailableForData(frame, allStorageIsReserved);
    }

    /**
     * Whether the frame may be allocated for a tagged page. Lent tag storage may not, because it cannot have tags
     * itself. Linux ensures that by leaving {@code ALLOC_CMA} out of a tagged allocation.
     */
    public boolean allowsTaggedAlloc(@PfnNo int frame) {
        return k.storage.taggable(frame);
    }

    protected void prepNewPage(@PfnNo int pfn, boolean zero, boolean zeroTags) {
        k.arch.prepNewPage(pfn, zero, zeroTags);
    }

    /** {@code free_unref_folios}: frees the folio's frames, and releases their tag storage. Does not erase the tags. */
    public void free(@PfnNo int pfn) {
        int pages = k.frames.pages(pfn);
        @PfnNo int head = k.frames.head(pfn);
        k.storage.free(head, pages);
        for (int i = 0; i < pages; i++) {
            if (poison != null) {
                poison.beforeFree(Ids.pfn(head + i));
            }
            k.arch.freePagesPrepare(Ids.pfn(head + i));
        }
        // This is a second loop because freePagesPrepare must see each page as a part of the intact folio.
        for (int i = 0; i < pages; i++) {
            k.frames.release(Ids.pfn(head + i));
        }
    }
}
