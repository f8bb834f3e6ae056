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

/** Maps a state of the full specification to one of the core {@link TaggedSwap}. */
public final class SwapStates {
    private SwapStates() {}

    static TaggedSwap empty() {
        return new TaggedSwap(
                /* pages= */ new HashMap<>(),
                /* ptes= */ new HashMap<>(),
                /* swapCache= */ new HashMap<>(),
                /* dirty= */ new HashSet<>(),
                /* tagStore= */ new HashMap<>(),
                /* expected= */ new HashMap<>());
    }

    static List<Address> addresses(Bounds bounds) {
        List<Address> addresses = new ArrayList<>();
        for (MmId mm : bounds.mmIds()) {
            bounds.vaIds().forEach(va -> addresses.add(new Address(mm, va)));
        }
        return addresses;
    }

    /**
     * The machine must have one tag per page. Leaves out VMAs, data and locks, and also what only an unfinished fault
     * is using, since a fault takes no time in the core.
     */
    public static TaggedSwap coreViewOf(Machine m) {
        TaggedSwap core = empty();
        m.mms().forEach((id, _) -> addPtesAndMappedPages(core, m, id));
        addExpectedTags(core, m);
        m.folios().forEach((page, folio) -> addAllocatedPage(core, m, page, folio.slot()));
        addSavedTags(core, m);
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
        // An Installing fault is about to set a PTE, and holds the page table lock until then. Nothing can see the old
        // PTE any more, so the core counts the new PTE as set.
        if (m.mm(mm).call() instanceof Call.Installing fault) {
            addPresent(core, m, new Address(mm, fault.va()), fault.page());
        }
    }

    private static void addPresent(TaggedSwap core, Machine m, Address address, Pfn page) {
        core.ptes().put(address, new PresentPte(page));
        core.pages().put(page, tagOf(m.page(page)));
    }

    private static int tagOf(Page page) {
        return page.tagged() ? page.tags().get(0) : TaggedSwap.UNTAGGED;
    }

    private static void addExpectedTags(TaggedSwap core, Machine m) {
        for (Address address : core.ptes().keySet()) {
            int expectedTag = m.stored(address.mm(), address.va()).tags().get(0);
            core.expected().put(address, expectedTag);
        }
    }

    private static void addAllocatedPage(TaggedSwap core, Machine m, Pfn page, @Nullable SlotId slot) {
        if (slot != null) {
            addPageInSwapCache(core, m, page, slot);
        } else if (!isReferencedByFault(m, page)) {
            // A page that a fault references counts only if it is mapped, and the mapped pages are there already.
            core.pages().put(page, tagOf(m.page(page)));
        }
    }

    private static boolean isReferencedByFault(Machine m, Pfn page) {
        return m.mms().any(mm -> mm.holds(page) > 0);
    }

    private static void addPageInSwapCache(TaggedSwap core, Machine m, Pfn page, SlotId slot) {
        core.pages().put(page, tagOf(m.page(page)));
        core.swapCache().put(page, slot);
        // An unused page counts as dirty: zapping its last, dirty PTE loses the bit in the machine, but the core's zap
        // never makes a page clean.
        if (m.folio(page).dirty() || hasDirtyPte(m, page) || isUnused(m, page, slot)) {
            core.dirty().add(page);
        }
    }

    private static boolean hasDirtyPte(Machine m, Pfn page) {
        int dirtyPteCount =
                m.entries(Pte.Present.class, pte -> pte.dirty() && pte.page().equals(page));
        return dirtyPteCount > 0;
    }

    private static boolean isUnused(Machine m, Pfn page, SlotId slot) {
        int mapcount = m.mappings(page);
        return mapcount == 0 && !hasSwapEntries(m, slot);
    }

    private static boolean hasSwapEntries(Machine m, SlotId slot) {
        return m.users(slot) != 0;
    }

    private static void addSavedTags(TaggedSwap core, Machine m) {
        m.tagStore().saved().forEach((slot, tags) -> {
            if (!isSlotKeptOnlyByFault(m, slot)) {
                core.tagStore().put(slot, tags.get(0));
            }
        });
    }

    private static boolean isSlotKeptOnlyByFault(Machine m, SlotId slot) {
        boolean isReadByFault = m.claimed(slot);
        return isReadByFault && !hasSwapEntries(m, slot);
    }

    /** A slot on a device that is switched off does not count as allocated. */
    public static boolean agreeOnSlots(Machine m, TaggedSwap core) {
        for (SlotId slot : m.bounds().slotIds()) {
            boolean isAllocated =
                    m.slot(slot).state() == SlotState.IN_USE && m.deviceStateOf(slot) != SwapDeviceState.OFF;
            boolean shouldBeAllocated = core.isInUse(slot) || isSlotKeptOnlyByFault(m, slot);
            if (shouldBeAllocated != isAllocated) {
                return false;
            }
        }
        return true;
    }
}
