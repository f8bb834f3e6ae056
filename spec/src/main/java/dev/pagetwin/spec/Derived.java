package dev.pagetwin.spec;

import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Content;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SharedFile;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.List;
import java.util.function.Predicate;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Computes the values that the model's state does not store: the folio of a page, map counts, reference counts and swap
 * counts. They are computed from the PTEs and the other state each time, so they cannot go stale. The state,
 * {@link Machine}, is the only implementation; the interface keeps these queries in a file of their own.
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public interface Derived extends CallQueries, TagStorageQueries, SwapDeviceQueries {
    /** The shmem file. */
    SharedFile file();

    /** An untagged page with zero data. */
    Page blank();

    /** The expected content of a page that was never written: zero data and zero tags. */
    Content zeroContent();

    // ---- folios

    /** The head page of the page's folio ({@code folio_page}); a free page is its own head. */
    default Pfn head(Pfn page) {
        for (int order = 1; order <= bounds().order(); order++) {
            Pfn head = Pfn.of((page.index() >> order) << order);
            Folio folio = folios().get(head);
            if (folio != null && folio.order() >= order) {
                return head;
            }
        }
        return page;
    }

    /** The folio of an allocated page. */
    default Folio folio(Pfn page) {
        return folios().at(head(page));
    }

    @Override
    default boolean free(Pfn page) {
        return !folios().has(head(page));
    }

    /** The pages of the page's folio. For a free page, only that page. */
    @Override
    default List<Pfn> pagesOf(Pfn page) {
        int head = head(page).index();
        Folio folio = folios().get(Pfn.of(head));
        return bounds().pfns().subList(head, head + (folio == null ? 1 : folio.pages()));
    }

    // ---- the PTEs and pins of a page

    /** Whether any PTE that maps the folio in this address space is dirty. */
    default boolean anyPteDirty(MmId mm, Pfn page) {
        Pfn head = head(page);
        return mm(mm).ptes()
                .any(pte -> pte instanceof Pte.Present p
                        && p.dirty()
                        && head(p.page()).equals(head));
    }

    /** How many PTEs of this kind match the predicate, over all address spaces. */
    default <P extends Pte> int entries(Class<P> kind, Predicate<P> test) {
        return mms().sum(mm -> mm.ptes().count(kind, test));
    }

    /** How many PTEs map the page: what {@code _mapcount} counts. */
    default int mappings(Pfn page) {
        return mms().sum(mm -> mm.mappings(page, /* order= */ 0));
    }

    /** How many PTEs map a page of the page's folio. */
    default int mappingsOfFolio(Pfn page) {
        int order = free(page) ? 0 : folio(page).order();
        return mms().sum(mm -> mm.mappings(page, order));
    }

    /** How many pins are on the pages of the page's folio. */
    default int pinsOfFolio(Pfn page) {
        return mms().sum(mm -> pinsOfFolioIn(mm, page));
    }

    private int pinsOfFolioIn(Mm mm, Pfn page) {
        if (mm.pins().isEmpty()) {
            return 0;
        }
        Pfn head = head(page);
        return mm.pins().count(pin -> head(pin.page()).equals(head));
    }

    /** How many pins are on the page. */
    default int pins(Pfn page) {
        return mms().sum(mm -> mm.pins().count(pin -> pin.page().equals(page)));
    }

    /** How many migration entries refer to the page. */
    default int migrations(Pfn page) {
        return entries(Pte.Migration.class, e -> e.page().equals(page));
    }

    /**
     * The page that a migration entry for this page will map. Once migration has moved the folio, that is the matching
     * page of the destination. Until then it is the page itself.
     */
    default Pfn migrationTarget(Pfn page) {
        boolean moved = !free(page) && folio(page).moved();
        return moved ? folio(page).destination().plus(page.index() - head(page).index()) : page;
    }

    // ---- reference counts

    /**
     * The folio's {@code _refcount}. It counts the mappings and pins of all its pages, and the references of the
     * caches, of LRU isolation, and of system calls and faults in progress. A pin and a PMD mapping each count once.
     */
    default int references(Pfn page) {
        int byCachesAndIsolation = kept(page);
        int byMappings = mappingsOfFolio(page) - mappingsWithoutRef(page);
        int byPins = pinsOfFolio(page);
        int byCalls = 0;
        for (Pfn subpage : pagesOf(page)) {
            byCalls += mms().sum(mm -> mm.holds(subpage));
        }
        return byCachesAndIsolation + byMappings + byPins + byCalls;
    }

    /**
     * How many of the folio's PTEs hold no reference. The model stores a PMD mapping as one PTE for each page, but the
     * mapping holds a single reference. So for a PMD mapping of 4 pages, the result is 3.
     */
    default int mappingsWithoutRef(Pfn page) {
        Pfn head = head(page);
        return mms().sum(mm -> pmdMappedTailPages(mm, head));
    }

    private int pmdMappedTailPages(Mm mm, Pfn head) {
        if (mm.leaves().isEmpty()) { // leaves() has the PMD mappings, by their first address
            return 0;
        }
        return mm.leaves().keys().stream()
                .filter(va -> mm.present(va) != null && head.equals(mm.page(va)))
                .mapToInt(va -> mm.leaves().at(va).pages() - 1)
                .sum();
    }

    /** References held by the page cache, the swap cache (one per page) and LRU isolation. */
    default int kept(Pfn page) {
        Folio folio = free(page) ? null : folio(page);
        int bySwapCache = folio != null && folio.cached() ? folio.pages() : 0;
        // In the model, whoever locks a folio has also isolated it from the LRU.
        int byIsolation = folio != null && folio.locked() ? 1 : 0;
        int byPageCache = file().holds(page) ? 1 : 0;
        return bySwapCache + byIsolation + byPageCache;
    }

    // ---- swap slots

    /** The slot's swap count: how many swap entries refer to it, in page tables and in the shmem file. */
    default int users(SlotId slot) {
        return file().users(slot) + mms().sum(mm -> mm.users(slot));
    }

    /** The slot of a page in the swap cache, or null. */
    default @Nullable SlotId slotOf(Pfn page) {
        SlotId first = free(page) ? null : folio(page).slot();
        return first == null ? null : first.plus(page.index() - head(page).index());
    }

    /** The page that is in the swap cache at this slot, or null. */
    default @Nullable Pfn cachedAt(SlotId slot) {
        Pfn head = folios().first(folio -> folio.caches(slot));
        SlotId first = head == null ? null : folio(head).slot();
        // The page is as far from the head page as the slot is from the folio's first slot.
        return head == null || first == null ? null : head.plus(slot.index() - first.index());
    }

    /** Whether a swap fault is reading the slot, bypassing the swap cache. Other faults on the slot must then wait. */
    default boolean claimed(SlotId slot) {
        return mms().any(mm -> mm.call() instanceof Call.SwappingIn fault && fault.bypass() && readsSlot(fault, slot));
    }

    private boolean readsSlot(Call.SwappingIn fault, SlotId slot) {
        Pfn page = fault.page();
        // Consecutive pages of the folio have consecutive slots. For example, the faulting slot + 2 belongs to
        // the folio if the faulting page + 2 does.
        int distance = slot.index() - fault.slot().index();
        return page != null && pagesOf(page).stream().anyMatch(subpage -> subpage.index() - page.index() == distance);
    }

    // ---- what an address maps

    /** The content of the page that the PTE maps. Returns {@link #blank} if the PTE maps the zero page or nothing. */
    default Page mappedContent(MmId mm, Va va) {
        Pte.Present entry = mm(mm).present(va);
        return entry == null ? blank() : page(entry.page());
    }

    /**
     * The offset in the shmem file that the address maps, or null if it maps none. The offset normally comes from the
     * VMA. While munmap has removed the VMA but not yet the PTE, it comes from the mapped page.
     */
    default @Nullable Offset offset(MmId id, Va va) {
        Vma vma = mm(id).vmas().get(va);
        if (vma != null) {
            return vma.offset();
        }
        Pfn page = mm(id).page(va);
        return page == null ? null : file().offsetOf(migrationTarget(page));
    }

    /**
     * The content that a load from the address must return. For private memory, that is what this process last stored
     * there. For shmem, it is what any process last stored. The state records this expected content in its
     * {@code ghost} maps, which a real kernel does not have.
     */
    default Content stored(MmId id, Va va) {
        Offset offset = offset(id, va);
        Content ghost = offset == null ? mm(id).ghost().get(va) : file().ghost().at(offset);
        return ghost == null ? zeroContent() : ghost;
    }
}
