package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.model.report.diagram.PagePlace;
import dev.pagetwin.checker.model.script.steps.StepCandidates;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Lists the steps on or near the selected page, for {@link NextSteps}. A machine has far too many possible steps to
 * offer, and one free frame is as good as the next, so each argument gets only a few values.
 */
final class NearbySteps {
    /** If the machine has at most this many folios, all of them count as near. */
    private static final int FEW_FOLIOS = 4;

    /** Limits how many folios, and how many swap slots, are picked besides those behind the near addresses. */
    private static final int MAX_EXTRA_VALUES = 4;

    private final SelectedPage page;
    private final Machine machine;

    /** Many operations have an argument in common, such as {@code va}. Its values are computed only once. */
    private final Map<String, List<@Nullable Object>> valuesByArgument = new HashMap<>();

    NearbySteps(SelectedPage page) {
        this.page = page;
        this.machine = page.machine();
    }

    /**
     * The possible steps near the page. If an operation, such as mremap, has no possible step, the list holds the
     * rejected step that best explains why, so that the browser can show the reason.
     */
    List<Op> list() {
        List<Op> steps = new ArrayList<>();
        for (OpKind kind : Ops.KINDS) {
            StepCandidates candidates = StepCandidates.forKind(kind, this::cachedValuesOf);
            steps.addAll(candidates.possibleOrBestRejected(machine));
        }
        return steps;
    }

    private List<@Nullable Object> cachedValuesOf(OpKind.Arg arg) {
        String key = arg.name() + arg.type() + arg.nullable();
        return valuesByArgument.computeIfAbsent(key, _ -> valuesOf(arg));
    }

    /**
     * The values to try for an argument, the most usual first. These are the {@link #preferredValues} that are legal on
     * this machine, and null if the argument is optional. An argument without preferred values gets all legal values.
     */
    private List<@Nullable Object> valuesOf(OpKind.Arg arg) {
        List<@Nullable Object> legalValues = arg.domain(machine.bounds());
        List<? extends Object> preferred = preferredValues(arg);
        if (preferred.isEmpty()) {
            return legalValues;
        }
        List<@Nullable Object> values = new ArrayList<>();
        for (Object value : new LinkedHashSet<Object>(preferred)) {
            if (legalValues.contains(value)) {
                values.add(value);
            }
        }
        if (arg.nullable()) {
            values.add(null);
        }
        return values;
    }

    /** The few values that are worth trying for an argument. An empty list means that all its values are tried. */
    private List<? extends Object> preferredValues(OpKind.Arg arg) {
        if (arg.type() == Va.class) {
            return page.nearbyAddresses();
        }
        if (arg.type() == Pfn.class) {
            return frames();
        }
        return switch (arg.name()) {
            case "slot" -> slots();
            case "off" -> List.of(shmemOffset());
            case "len", "size" -> List.of(1, page.folioPages());
            case "order" -> List.of(machine.bounds().order());
            // 1 comes first, since a new page already holds 0.
            case "tag", "data" -> List.of(1, 0);
            // A granule is the part of a page that one memory tag covers.
            case "granule" -> List.of(0);
            // "objects" is the number of heap objects in a page, when a step tags the page as a heap.
            case "objects", "at" -> List.of(1);
            case "write", "mte" -> List.of(true, false);
            case "prot" -> List.of(Prot.RW, Prot.RO, Prot.NONE);
            default -> List.of();
        };
    }

    /** The offset in the shmem file that the page maps, or else offset 0. */
    private Offset shmemOffset() {
        Offset mapped = machine.alive(page.mm()) ? machine.offset(page.mm(), page.va()) : null;
        return mapped == null ? Offset.of(0) : mapped;
    }

    // ---- the frames and slots behind the near addresses, and a few others such as a free frame

    /** The frames to try. A folio is named by its first frame, the head. The list may have duplicates. */
    private List<Pfn> frames() {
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
    private List<SlotId> slots() {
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
