package dev.pagetwin.checker.model.report.diagram;

import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.impl.mm.PteCodec;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Says, for one state of the model machine, in which box of a state diagram each object is. There is a diagram for each
 * kind of object: PTEs, pages, swap slots and so on. A box is a {@link DiagramState}, such as "this PTE is a swap
 * entry".
 *
 * <p>If a step moves an object to another box, the object has followed an {@link Arrow}. {@link #arrowsTo} finds these
 * arrows by comparing the projections before and after the step.
 */
public final class Projection {
    /**
     * The box of each object, or null if no box applies. All machines of one size list their objects in the same order.
     */
    private final List<@Nullable DiagramState> states = new ArrayList<>();

    private Projection() {}

    /** Projects a machine onto every diagram except the contpte diagram, which needs an implementation's PTEs. */
    public static Projection of(Machine m) {
        Projection projection = new Projection();
        for (MmId mm : m.bounds().mmIds()) {
            for (Va va : m.bounds().vaIds()) {
                projection.states.add(m.alive(mm) ? pteState(m.mm(mm), va) : DiagramState.PTE_NONE);
                projection.states.add(m.alive(mm) ? placeOfTags(m, mm, va) : null);
            }
        }
        for (Pfn frame : m.bounds().pfns()) {
            projection.states.add(pageState(m, frame));
            boolean startsTagStorageBlock = Objects.equals(frame, m.blockAround(frame));
            if (startsTagStorageBlock) {
                projection.states.add(tagStorageState(m, frame));
            }
        }
        for (SlotId slot : m.bounds().slotIds()) {
            projection.states.add(slotState(m, slot));
            projection.states.add(savedTagsState(m, slot));
        }
        return projection;
    }

    /**
     * Projects a machine with contpte onto every diagram.
     *
     * @param rawPtes the bits of the implementation's PTEs. A key such as {@code "A v0"} means address 0 of process A
     */
    public static Projection of(Machine m, Map<String, Long> rawPtes) {
        Projection projection = of(m);
        int blockPtes = m.bounds().cont();
        for (MmId mm : m.bounds().mmIds()) {
            for (int first = 0; first + blockPtes <= m.bounds().vas(); first += blockPtes) {
                List<Va> block = m.bounds().vaIds().subList(first, first + blockPtes);
                projection.states.add(contpteState(m, mm, block, rawPtes));
            }
        }
        return projection;
    }

    /** Projects the state after one step of a run onto every diagram. */
    public static Projection of(RecordedRun run, int step) {
        RecordedRun.StepSnapshot snapshot = run.snapshots().get(step);
        Machine m = snapshot.spec().machine();
        boolean hasContpte = m.bounds().cont() > 0;
        return hasContpte ? of(m, snapshot.implOnly().rawPtes()) : of(m);
    }

    /** Whether the implementation has set {@code PTE_CONT} in some, but not all, PTEs of an address's contpte block. */
    public static boolean hasMixedContBits(RecordedRun.StepSnapshot snapshot, MmId mm, Va va) {
        int blockPtes = snapshot.spec().machine().bounds().cont();
        // The size of a block is a power of two, so this rounds down to the start of the block: 21 & -16 is 16.
        int first = va.index() & -blockPtes;
        Map<String, Long> rawPtes = snapshot.implOnly().rawPtes();
        long ptesWithCont = IntStream.range(first, first + blockPtes)
                .mapToLong(index -> rawPtes.getOrDefault(mm + " v" + index, PteCodec.NONE))
                .filter(PteCodec::isCont)
                .count();
        return ptesWithCont > 0 && ptesWithCont < blockPtes;
    }

    /** The arrow of each object that is in another box in {@code after}. Both machines must have the same size. */
    public List<Arrow> arrowsTo(Projection after) {
        List<Arrow> arrows = new ArrayList<>();
        for (int i = 0; i < states.size(); i++) {
            DiagramState from = states.get(i);
            DiagramState to = after.states.get(i);
            if (from != null && to != null && from != to) {
                arrows.add(new Arrow(from, to));
            }
        }
        return arrows;
    }

    /** The states of all objects of a diagram, in the order of their ids. */
    public List<DiagramState> statesIn(Diagram diagram) {
        List<DiagramState> found = new ArrayList<>();
        for (DiagramState state : states) {
            if (state != null && state.diagram() == diagram) {
                found.add(state);
            }
        }
        return found;
    }

    private static DiagramState pteState(Mm mm, Va va) {
        // Call.Installing is a swap-in fault that is about to set the PTE. At that point Linux still has the swap
        // entry, but the model has already dropped it. Show what Linux has.
        if (mm.call() instanceof Call.Installing fault && fault.va().equals(va)) {
            return DiagramState.PTE_SWAP;
        }
        Pte pte = mm.ptes().get(va);
        if (pte == null) {
            return DiagramState.PTE_NONE;
        }
        if (pte instanceof Pte.Mapped) {
            return DiagramState.PTE_PRESENT;
        }
        return pte instanceof Pte.Swap ? DiagramState.PTE_SWAP : DiagramState.PTE_MIGRATION;
    }

    /**
     * Where the tags of an address are: in its page, saved for its swap slot, or both. Null if the address has no tags.
     * Also null if it has neither a present PTE nor a swap entry.
     */
    private static @Nullable DiagramState placeOfTags(Machine m, MmId mm, Va va) {
        Pte pte = m.mm(mm).ptes().get(va);
        if (pte instanceof Pte.Present present) {
            return placeOfTags(m, present.page(), m.slotOf(present.page()));
        }
        // A swap-in fault is about to set the PTE, so the address's page is the page of that fault.
        if (m.mm(mm).call() instanceof Call.Installing fault && fault.va().equals(va)) {
            return placeOfTags(m, fault.page(), m.slotOf(fault.page()));
        }
        return pte instanceof Pte.Swap swap ? placeOfTags(m, m.cachedAt(swap.slot()), swap.slot()) : null;
    }

    /** Where the tags are, given an address's page in memory and its swap slot. Either may be missing (null). */
    private static @Nullable DiagramState placeOfTags(Machine m, @Nullable Pfn page, @Nullable SlotId slot) {
        boolean saved = slot != null && m.tagStore().saved().has(slot);
        if (page != null && m.page(page).tagged()) {
            return saved ? DiagramState.TAGS_IN_BOTH : DiagramState.TAGS_IN_PAGE;
        }
        return saved ? DiagramState.TAGS_SAVED : null;
    }

    /** Null for a frame that is offline, whose flags the model does not keep. */
    private static @Nullable DiagramState pageState(Machine m, Pfn frame) {
        if (m.free(frame)) {
            return DiagramState.PAGE_FREE;
        }
        if (m.folio(frame).lock() == FolioLock.OFFLINE) {
            return null;
        }
        return switch (m.page(frame).tagState()) {
            case UNTAGGED -> DiagramState.PAGE_UNTAGGED;
            case LOCKED -> DiagramState.PAGE_LOCKED;
            case TAGGED -> DiagramState.PAGE_TAGGED;
        };
    }

    private static DiagramState slotState(Machine m, SlotId slot) {
        if (m.slot(slot).state() != SlotState.IN_USE) {
            return DiagramState.SLOT_FREE;
        }
        // users() counts the swap entries that refer to the slot.
        if (m.users(slot) == 0) {
            // No swap entry is left, so only a page keeps the slot in use.
            return DiagramState.SLOT_PAGE;
        }
        // The slot has swap entries. It may have a page too: in the swap cache, or in a swap-in fault that bypasses the
        // cache. Such a fault "claims" the slot.
        boolean hasPage = m.cachedAt(slot) != null || m.claimed(slot);
        return hasPage ? DiagramState.SLOT_BOTH : DiagramState.SLOT_ENTRIES;
    }

    private static DiagramState savedTagsState(Machine m, SlotId slot) {
        if (!m.tagStore().saved().has(slot)) {
            return DiagramState.SAVED_NONE;
        }
        // The box depends on the number of swap entries for the slot.
        return switch (m.users(slot)) {
            case 0 -> DiagramState.SAVED_CACHED;
            case 1 -> DiagramState.SAVED_ONE;
            default -> DiagramState.SAVED_SHARED;
        };
    }

    /**
     * The box of a block of dynamic tag storage: RAM that holds either the tags of other pages or ordinary data.
     * {@code block} is its first frame.
     */
    private static DiagramState tagStorageState(Machine m, Pfn block) {
        boolean holdsTagsOfSomePage = !m.users(block).isEmpty();
        if (holdsTagsOfSomePage) {
            return DiagramState.BLOCK_TAGS;
        }
        // A claimed block is being taken for tags, but holds none yet.
        if (m.claimed(block)) {
            return DiagramState.BLOCK_CLAIMED;
        }
        return m.empty(block) ? DiagramState.BLOCK_FREE : DiagramState.BLOCK_DATA;
    }

    /**
     * Whether a contpte block is empty, folded (has {@code PTE_CONT}) or unfolded. Its first mapped PTE decides. Null
     * while a PMD maps the block.
     */
    private static @Nullable DiagramState contpteState(Machine m, MmId mm, List<Va> block, Map<String, Long> rawPtes) {
        boolean isPmdMapped = m.alive(mm) && m.mm(mm).leafOf(block.get(0)) != null;
        if (isPmdMapped) {
            return null;
        }
        for (Va va : block) {
            if (m.alive(mm) && m.mm(mm).mapped(va) != null) {
                long raw = rawPtes.getOrDefault(mm + " " + va, PteCodec.NONE);
                return PteCodec.isCont(raw) ? DiagramState.CONT_FOLDED : DiagramState.CONT_UNFOLDED;
            }
        }
        return DiagramState.CONT_EMPTY;
    }
}
