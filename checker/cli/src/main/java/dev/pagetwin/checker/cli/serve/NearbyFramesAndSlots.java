package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.model.report.diagram.PagePlace;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import java.util.ArrayList;
import java.util.List;

/**
 * Picks the few page frames and swap slots that are worth trying as arguments of a step, for {@link NearbySteps}. They
 * are those behind the <em>near addresses</em>: the page of memory that the user has selected in the browser, and a few
 * neighbours. Some others are added, such as a free frame, since one free frame is as good as the next.
 */
final class NearbyFramesAndSlots {
    /** If the machine has at most this many folios, all of them count as near. */
    private static final int FEW_FOLIOS = 4;

    /** Limits how many folios, and how many swap slots, are picked besides those behind the near addresses. */
    private static final int MAX_EXTRA_VALUES = 4;

    private final SelectedPage page;
    private final Machine machine;

    NearbyFramesAndSlots(SelectedPage page) {
        this.page = page;
        this.machine = page.machine();
    }

    /** The frames to try. A folio is named by its first frame, the head. The list may have duplicates. */
    List<Pfn> frames() {
        List<Pfn> frames = new ArrayList<>();
        for (PagePlace place : nearPages()) {
            Pfn frame = place.frame();
            if (frame != null) {
                frames.add(machine.head(frame));
            }
        }
        // Add folios that are not mapped anywhere. If the machine has only a few folios, add them all.
        machine.folios().keys().stream()
                .filter(head -> machine.folios().size() <= FEW_FOLIOS || machine.mappingsOfFolio(head) == 0)
                .limit(MAX_EXTRA_VALUES)
                .forEach(frames::add);
        frames.addAll(freeFrames());
        // Add a frame that is set aside for tags, and so must not hold data.
        machine.bounds().pfns().stream()
                .filter(machine::unavailableForData)
                .limit(1)
                .forEach(frames::add);
        return frames;
    }

    private List<Pfn> freeFrames() {
        List<Pfn> free = machine.bounds().pfns().stream()
                .filter(frame -> machine.free(frame) && !machine.unavailableForData(frame))
                .toList();
        List<Pfn> taggable = free.stream().filter(machine::taggable).toList();
        List<Pfn> frames = new ArrayList<>(pickForPageAndFolio(taggable));
        // Add one free frame of tag storage: the RAM that holds other frames' tags, and can be lent out for data.
        free.stream()
                .filter(frame -> machine.blockAround(frame) != null)
                .limit(1)
                .forEach(frames::add);
        return frames;
    }

    /**
     * The slots to try: the slots of the near addresses, a few allocated slots that no swap entry refers to, and free
     * slots of each device. The list may have duplicates.
     */
    List<SlotId> slots() {
        List<SlotId> slots = new ArrayList<>();
        for (PagePlace place : nearPages()) {
            SlotId slot = place.slot();
            if (slot != null) {
                slots.add(slot);
            }
        }
        machine.bounds().slotIds().stream()
                .filter(slot -> !isFree(slot) && machine.users(slot) == 0)
                .limit(MAX_EXTRA_VALUES)
                .forEach(slots::add);
        for (SwapDeviceId device : machine.bounds().deviceIds()) {
            List<SlotId> free = machine.bounds().slotsOf(device).stream()
                    .filter(this::isFree)
                    .toList();
            slots.addAll(pickForPageAndFolio(free));
        }
        return slots;
    }

    private boolean isFree(SlotId slot) {
        return machine.slot(slot).state() == SlotState.FREE;
    }

    /** The frame and swap slot behind each near address in each process, with the selected page first. */
    private List<PagePlace> nearPages() {
        List<PagePlace> places = new ArrayList<>(List.of(PagePlace.of(machine, page.mm(), page.va())));
        for (MmId owner : machine.mms().keys()) {
            page.nearbyAddresses().forEach(address -> places.add(PagePlace.of(machine, owner, address)));
        }
        return places;
    }

    /**
     * Picks a free frame or slot for a single page, and another for a large folio. The page gets the first element. The
     * folio gets the start of the first aligned range that is long enough, if there is such a range. For example, if
     * 1, 2, 4, 5, 6 and 7 are free and a folio has four pages, the result is 1 and 4.
     *
     * @param free the free frames or slots, in rising order
     */
    private <T extends Id> List<T> pickForPageAndFolio(List<T> free) {
        int lastOffset = page.folioPages() - 1;
        for (int i = 0; i + lastOffset < free.size(); i++) {
            int start = free.get(i).index();
            boolean isAligned = start % page.folioPages() == 0;
            boolean isContiguous = free.get(i + lastOffset).index() == start + lastOffset;
            if (isAligned && isContiguous) {
                return List.of(free.get(0), free.get(i));
            }
        }
        return free.subList(0, Math.min(1, free.size()));
    }
}
