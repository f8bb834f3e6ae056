package dev.pagetwin.checker.model.report.diagram;

import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.StepSnapshot;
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
import org.checkerframework.checker.nullness.qual.Nullable;

/** The {@link DiagramState} of each object of a machine. Comparing two projections gives a step's {@link Arrow}s. */
public final class Projection {
    /** Null while an object has no state in its diagram. All machines of one size have the same order. */
    private final List<@Nullable DiagramState> states = new ArrayList<>();

    private Projection() {}

    /** Projects a machine onto every diagram except the contpte diagram, which needs an implementation's PTEs. */
    public static Projection of(Machine m) {
        Projection projection = new Projection();
        for (MmId mm : m.bounds().mmIds()) {
            for (Va va : m.bounds().vaIds()) {
                projection.states.add(m.alive(mm) ? pteState(m.mm(mm), va) : DiagramState.PTE_NONE);
                projection.states.add(m.alive(mm) ? tagsState(m, m.mm(mm), va) : null);
            }
        }
        for (Pfn frame : m.bounds().pfns()) {
            projection.states.add(pageState(m, frame));
            if (startsTagStorageBlock(m, frame)) {
                projection.states.add(tagStorageState(m, frame));
            }
        }
        for (SlotId slot : m.bounds().slotIds()) {
            projection.states.add(slotState(m, slot));
            projection.states.add(savedTagsState(m, slot));
        }
        return projection;
    }

    /** For a machine with contpte. {@code rawPtes} has keys such as {@code "A v0"}. */
    public static Projection of(Machine m, Map<String, Long> rawPtes) {
        Projection projection = of(m);
        int ptesPerBlock = m.bounds().cont();
        for (MmId mm : m.bounds().mmIds()) {
            for (int first = 0; first + ptesPerBlock <= m.bounds().vas(); first += ptesPerBlock) {
                List<Va> block = m.bounds().vaIds().subList(first, first + ptesPerBlock);
                projection.states.add(contpteState(m, mm, block, rawPtes));
            }
        }
        return projection;
    }

    public static Projection of(RecordedRun run, int step) {
        StepSnapshot snapshot = run.snapshots().get(step);
        Machine m = snapshot.spec().machine();
        boolean hasContpte = m.bounds().cont() > 0;
        return hasContpte ? of(m, snapshot.rawPtes()) : of(m);
    }

    /** Both machines must have the same size. */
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
        // Just before a swap-in sets the PTE, the model has dropped the swap entry. Show it, as Linux still has it.
        if (pageAboutToBeMapped(mm, va) != null) {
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

    private static @Nullable Pfn pageAboutToBeMapped(Mm mm, Va va) {
        return mm.call() instanceof Call.Installing fault && fault.va().equals(va) ? fault.page() : null;
    }

    /** Null if the address has no tags, or its PTE is neither present nor a swap entry. */
    private static @Nullable DiagramState tagsState(Machine m, Mm mm, Va va) {
        Pte pte = mm.ptes().get(va);
        Pfn page = pte instanceof Pte.Present present ? present.page() : pageAboutToBeMapped(mm, va);
        if (page != null) {
            return whereTagsAre(m, page, m.slotOf(page));
        }
        if (pte instanceof Pte.Swap swap) {
            Pfn pageInSwapCache = m.cachedAt(swap.slot());
            return whereTagsAre(m, pageInSwapCache, swap.slot());
        }
        return null;
    }

    private static @Nullable DiagramState whereTagsAre(Machine m, @Nullable Pfn page, @Nullable SlotId slot) {
        boolean areSaved = slot != null && hasSavedTags(m, slot);
        if (page != null && m.page(page).tagged()) {
            return areSaved ? DiagramState.TAGS_IN_BOTH : DiagramState.TAGS_IN_PAGE;
        }
        return areSaved ? DiagramState.TAGS_SAVED : null;
    }

    private static boolean hasSavedTags(Machine m, SlotId slot) {
        return m.tagStore().saved().has(slot);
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
        int swapEntries = m.users(slot);
        if (swapEntries == 0) {
            return DiagramState.SLOT_PAGE;
        }
        boolean isInSwapCache = m.cachedAt(slot) != null;
        boolean isReadBypassingSwapCache = m.claimed(slot);
        return isInSwapCache || isReadBypassingSwapCache ? DiagramState.SLOT_BOTH : DiagramState.SLOT_ENTRIES;
    }

    private static DiagramState savedTagsState(Machine m, SlotId slot) {
        if (!hasSavedTags(m, slot)) {
            return DiagramState.SAVED_NONE;
        }
        int swapEntries = m.users(slot);
        return switch (swapEntries) {
            case 0 -> DiagramState.SAVED_CACHED;
            case 1 -> DiagramState.SAVED_ONE;
            default -> DiagramState.SAVED_SHARED;
        };
    }

    private static boolean startsTagStorageBlock(Machine m, Pfn frame) {
        Pfn firstFrameOfBlock = m.blockAround(frame);
        return frame.equals(firstFrameOfBlock);
    }

    private static DiagramState tagStorageState(Machine m, Pfn firstFrame) {
        boolean holdsTagsOfSomePage = !m.users(firstFrame).isEmpty();
        if (holdsTagsOfSomePage) {
            return DiagramState.BLOCK_TAGS;
        }
        boolean isBeingTakenForTags = m.claimed(firstFrame);
        if (isBeingTakenForTags) {
            return DiagramState.BLOCK_CLAIMED;
        }
        return m.empty(firstFrame) ? DiagramState.BLOCK_FREE : DiagramState.BLOCK_DATA;
    }

    /** The block's first mapped PTE decides. Null while a PMD maps the block. */
    private static @Nullable DiagramState contpteState(Machine m, MmId mm, List<Va> block, Map<String, Long> rawPtes) {
        if (!m.alive(mm)) {
            return DiagramState.CONT_EMPTY;
        }
        Mm process = m.mm(mm);
        boolean isPmdMapped = process.leafOf(block.get(0)) != null;
        if (isPmdMapped) {
            return null;
        }
        for (Va va : block) {
            if (process.mapped(va) != null) {
                long pte = rawPtes.getOrDefault(mm + " v" + va.index(), PteCodec.NONE);
                return PteCodec.isCont(pte) ? DiagramState.CONT_FOLDED : DiagramState.CONT_UNFOLDED;
            }
        }
        return DiagramState.CONT_EMPTY;
    }
}
