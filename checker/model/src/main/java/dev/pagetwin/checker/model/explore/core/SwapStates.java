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
 * Maps a state of the full specification, a {@link Machine}, to a state of {@link TaggedSwap}. That class is the small
 * specification of swap with memory tags, here called the <em>core</em>. The core has PTEs, pages with one tag each,
 * the swap cache, dirty bits, the tag saved for each slot, and the tag that each address is expected to read.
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
     * The state of the core that corresponds to a machine. The machine must have only one tag per page. The result
     * leaves out VMAs, data and locks. It also leaves out a page or slot whose only user is a page fault in progress.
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
        // An Installing fault is about to set a PTE, and holds the page table lock until then. Nothing can see the old
        // PTE any more, so the core counts the new PTE as set.
        if (m.mm(mm).call() instanceof Call.Installing fault) {
            addPresent(core, m, new Address(mm, fault.va()), fault.page());
        }
    }

    /**
     * Adds a page to the core, with its swap cache entry and dirty bit.
     *
     * @param slot the page's slot, or null if the page is not in the swap cache
     */
    private static void addPageAndSwapCacheEntry(TaggedSwap core, Machine m, Pfn page, @Nullable SlotId slot) {
        // Skip a page outside the swap cache on which a fault in progress holds a reference. If such a page is also
        // mapped, addPtesAndMappedPages has added it already.
        boolean isInUseByFault = slot == null && m.mms().any(mm -> mm.holds(page) > 0);
        if (!isInUseByFault) {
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
        int swapCount = m.users(slot);
        return isHeldByFault && swapCount == 0;
    }

    /**
     * Whether the machine and the core agree on which swap slots are allocated. A slot on a device that is switched off
     * does not count as allocated.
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
     * Whether the core sees a page in the swap cache as dirty. It does if the folio or one of its PTEs is dirty.
     *
     * <p>A page with neither PTEs nor swap entries also counts as dirty. The reason is that zapping a PTE discards the
     * PTE's dirty bit. Without this rule, the zap would make a dirty page clean, which the core's zap never does.
     */
    private static boolean isDirty(Machine m, Pfn page, SlotId slot) {
        if (m.folio(page).dirty() || hasDirtyPte(m, page)) {
            return true;
        }
        return m.mappings(page) == 0 && m.users(slot) == 0; // no PTEs and no swap entries
    }
}
