package dev.pagetwin.checker.model.explore.core;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.core.TaggedSwap;
import dev.pagetwin.spec.core.TaggedSwap.Address;
import dev.pagetwin.spec.core.TaggedSwap.PresentPte;
import dev.pagetwin.spec.core.TaggedSwap.SwapEntry;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Maps a state of the full specification to a state of {@link TaggedSwap}, the small specification (core) of swap with
 * memory tags. The core has PTEs, pages with one tag each, the swap cache, dirty bits, the tags saved for each slot,
 * and the tag that each address is expected to read.
 */
public final class SwapStates {
    private SwapStates() {}

    static TaggedSwap empty() {
        return new TaggedSwap(
                new HashMap<>(), new HashMap<>(), new HashMap<>(), new HashSet<>(), new HashMap<>(), new HashMap<>());
    }

    static List<Address> addresses(Bounds bounds) {
        List<Address> addresses = new ArrayList<>();
        for (MmId mm : bounds.mmIds()) {
            bounds.vaIds().forEach(va -> addresses.add(new Address(mm, va)));
        }
        return addresses;
    }

    /**
     * The abstraction function: the core's view of a machine whose pages have one granule. The core does not see VMAs,
     * data, locks, or a page or slot that only a fault in progress holds.
     */
    public static TaggedSwap coreViewOf(Machine m) {
        TaggedSwap core = empty();
        m.mms().forEach((id, mm) -> addPtesAndMappedPages(core, m, id));
        for (Address address : core.ptes().keySet()) {
            int tagStoredByUser = m.stored(address.mm(), address.va()).tags().get(0);
            core.expected().put(address, tagStoredByUser);
        }
        m.folios().forEach((page, folio) -> addPageAndSwapCacheEntry(core, m, page, folio.slot()));
        m.tagStore().saved().forEach((slot, tags) -> {
            if (!isHeldOnlyByFault(m, slot)) {
                core.tagStore().put(slot, tags.get(0));
            }
        });
        return core;
    }

    private static void addPtesAndMappedPages(TaggedSwap core, Machine m, MmId mm) {
        m.mm(mm).ptes().forEach((va, pte) -> {
            if (pte instanceof Pte.Present present) {
                addPresent(core, m, new Address(mm, va), present.page());
            } else if (pte instanceof Pte.Swap entry) {
                core.ptes().put(new Address(mm, va), new SwapEntry(entry.slot()));
            }
        });
        // A fault is about to set this PTE, and nothing can observe it until then. The core counts it as set.
        if (m.mm(mm).call() instanceof Call.Installing fault) {
            addPresent(core, m, new Address(mm, fault.va()), fault.page());
        }
    }

    /** @param slot the page's slot in the swap cache, or null */
    private static void addPageAndSwapCacheEntry(TaggedSwap core, Machine m, Pfn page, @Nullable SlotId slot) {
        // Mapped pages are in the core already. Add the others too, unless only a fault in progress holds them.
        if (slot != null || !m.mms().any(mm -> mm.holds(page) > 0)) {
            core.pages().put(page, tagOf(m.page(page)));
        }
        if (slot != null) {
            core.swapCache().put(page, slot);
            if (isDirty(m, page, slot)) {
                core.dirty().add(page);
            }
        }
    }

    /** Whether a slot has no swap entries left, and is kept only by a fault that bypasses the swap cache. */
    private static boolean isHeldOnlyByFault(Machine m, SlotId slot) {
        boolean isHeldByFault = m.claimed(slot);
        return isHeldByFault && m.users(slot) == 0;
    }

    /**
     * Whether the machine has allocated exactly the slots that are in use in the core, and all on devices that are not
     * off.
     */
    public static boolean agreeOnSlots(Machine m, TaggedSwap core) {
        for (SlotId slot : m.bounds().slotIds()) {
            boolean isAllocated =
                    m.slot(slot).state() == SlotState.IN_USE && m.deviceStateOf(slot) != SwapDeviceState.OFF;
            boolean shouldBeAllocated = core.isInUse(slot) || isHeldOnlyByFault(m, slot);
            if (shouldBeAllocated != isAllocated) {
                return false;
            }
        }
        return true;
    }

    private static void addPresent(TaggedSwap core, Machine m, Address address, Pfn page) {
        core.ptes().put(address, new PresentPte(page));
        core.pages().put(page, tagOf(m.page(page)));
    }

    private static boolean hasDirtyPte(Machine m, Pfn page) {
        return m.entries(Pte.Present.class, pte -> pte.dirty() && pte.page().equals(page)) > 0;
    }

    private static int tagOf(Page page) {
        return page.tagged() ? page.tags().get(0) : TaggedSwap.UNTAGGED;
    }

    /**
     * Whether a page in the swap cache is dirty in the core: its folio or one of its PTEs is dirty. A zap discards the
     * dirty bit of its PTE, but the core cannot clean a page that way. So a page that nothing refers to any more counts
     * as dirty too.
     */
    private static boolean isDirty(Machine m, Pfn page, SlotId slot) {
        if (m.folio(page).dirty() || hasDirtyPte(m, page)) {
            return true;
        }
        return m.mappings(page) == 0 && m.users(slot) == 0;
    }
}
