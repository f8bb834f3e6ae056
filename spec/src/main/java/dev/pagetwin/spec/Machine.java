package dev.pagetwin.spec;

import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Content;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SharedFile;
import dev.pagetwin.spec.state.Slot;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.TagStore;
import dev.pagetwin.spec.state.Va;
import java.util.function.UnaryOperator;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The whole state of the modelled kernel, as an immutable value. Each {@code with} method returns a changed copy.
 * Reference counts, map counts and swap counts are not stored: the interface {@link Derived} computes them.
 *
 * @param bounds the size of the machine: its numbers of pages, swap slots and so on
 * @param mms the address spaces that exist
 * @param file the shmem file
 * @param folios the allocated folios, by their head page; a frame that is in no folio is free
 * @param pages the content of every frame, blank for a free one
 * @param slots every swap slot
 * @param tagStore the saved tags of the slots
 * @param devices the state of each swap device: on, off or in swapoff
 */
@API(status = API.Status.EXPERIMENTAL, since = "1.0")
public record Machine(
        Bounds bounds,
        IdMap<MmId, Mm> mms,
        SharedFile file,
        IdMap<Pfn, Folio> folios,
        IdMap<Pfn, Page> pages,
        IdMap<SlotId, Slot> slots,
        TagStore tagStore,
        IdMap<SwapDeviceId, SwapDeviceState> devices)
        implements Derived {

    /** The initial state: one empty address space, all memory free, and every swap device on. */
    public static Machine boot(Bounds bounds) {
        IdMap<MmId, Mm> noProcesses = IdMap.empty(bounds.mmIds());
        return new Machine(
                bounds,
                noProcesses.with(MmId.of(0), Mm.empty(bounds.vaIds())),
                SharedFile.empty(bounds.offsetIds(), bounds.granules()),
                /* folios= */ IdMap.empty(bounds.pfns()),
                /* pages= */ IdMap.filled(bounds.pfns(), Page.blank(bounds.granules())),
                IdMap.filled(bounds.slotIds(), Slot.FREE),
                TagStore.empty(bounds.slotIds()),
                IdMap.filled(bounds.deviceIds(), SwapDeviceState.ON));
    }

    /** An untagged page with zero data. */
    public Page blank() {
        return Page.blank(bounds.granules());
    }

    /** The expected content of a page that was never written: zero data and zero tags. */
    public Content zeroContent() {
        return Content.zero(bounds.granules());
    }

    /** Whether the address space exists. */
    public boolean alive(MmId mm) {
        return mms.has(mm);
    }

    public Mm mm(MmId mm) {
        return mms.at(mm);
    }

    public Page page(Pfn page) {
        return pages.at(page);
    }

    public Slot slot(SlotId slot) {
        return slots.at(slot);
    }

    public Machine withMm(MmId id, Mm mm) {
        return new Machine(bounds, mms.with(id, mm), file, folios, pages, slots, tagStore, devices);
    }

    public Machine withoutMm(MmId id) {
        return new Machine(bounds, mms.without(id), file, folios, pages, slots, tagStore, devices);
    }

    /** Sets the system call or fault that is in progress in the address space; null if there is none. */
    public Machine withCall(MmId id, @Nullable Call call) {
        return withMm(id, mm(id).withCall(call));
    }

    public Machine withPte(MmId id, Va va, Pte pte) {
        return withMm(id, mm(id).withPte(va, pte));
    }

    /** Replaces the page's folio; for a free page, allocates a folio that starts there. */
    public Machine withFolio(Pfn page, Folio folio) {
        return new Machine(bounds, mms, file, folios.with(head(page), folio), pages, slots, tagStore, devices);
    }

    /** Replaces the page's content. Keeps the flag {@code reserved}, which {@link #withStorage} sets. */
    public Machine withPage(Pfn page, Page content) {
        Page updated = content.withReserved(page(page).reserved());
        return new Machine(bounds, mms, file, folios, pages.with(page, updated), slots, tagStore, devices);
    }

    /**
     * Records that each page of the folio has RAM reserved for its tags. This matters only on machines that reserve
     * such RAM on demand.
     */
    public Machine withStorage(Pfn page) {
        IdMap<Pfn, Page> reserved = pages;
        for (Pfn subpage : pagesOf(page)) {
            reserved = reserved.with(subpage, page(subpage).withReserved(true));
        }
        return new Machine(bounds, mms, file, folios, reserved, slots, tagStore, devices);
    }

    /** Sets or clears {@code PageAnonExclusive}. */
    public Machine withExclusive(Pfn page, boolean value) {
        return withPage(page, page(page).withExclusive(value));
    }

    /** Frees and blanks the folio's pages. */
    public Machine withFree(Pfn page) {
        IdMap<Pfn, Page> blanked = pages;
        for (Pfn subpage : pagesOf(page)) {
            blanked = blanked.with(subpage, blank());
        }
        return new Machine(bounds, mms, file, folios.without(head(page)), blanked, slots, tagStore, devices);
    }

    public Machine withSlot(SlotId id, Slot slot) {
        return new Machine(bounds, mms, file, folios, pages, slots.with(id, slot), tagStore, devices);
    }

    public Machine withTagStore(TagStore value) {
        return new Machine(bounds, mms, file, folios, pages, slots, value, devices);
    }

    public Machine withDeviceState(SwapDeviceId id, SwapDeviceState value) {
        return new Machine(bounds, mms, file, folios, pages, slots, tagStore, devices.with(id, value));
    }

    public Machine withFile(SharedFile value) {
        return new Machine(bounds, mms, value, folios, pages, slots, tagStore, devices);
    }

    /**
     * Updates the data and tags that a process must read at an address. This expected content is called the
     * <em>ghost</em>, because only the invariants use it: a real kernel has no such state.
     */
    public Machine withGhost(MmId id, Va va, UnaryOperator<Content> change) {
        Offset fileOffset = offset(id, va);
        Content expected = change.apply(stored(id, va));
        if (fileOffset != null) {
            return withFile(file.withGhost(fileOffset, expected));
        }
        Mm space = mm(id);
        return withMm(id, space.withGhost(space.ghost().with(va, expected)));
    }
}
