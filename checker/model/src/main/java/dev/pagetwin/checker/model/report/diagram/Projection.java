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

/** A machine as the diagrams see it: the {@link DiagramState} of each PTE, page, swap slot and block. */
public final class Projection {
    /** In the same order for all machines of one size. An object that its diagram leaves out has null. */
    private final List<@Nullable DiagramState> states = new ArrayList<>();

    private Projection() {}

    /** Projects a machine onto every diagram but that of contpte, which needs an implementation. */
    public static Projection of(Machine m) {
        Projection projection = new Projection();
        for (MmId mm : m.bounds().mmIds()) {
            for (Va va : m.bounds().vaIds()) {
                projection.states.add(m.alive(mm) ? pte(m.mm(mm), va) : DiagramState.PTE_NONE);
                projection.states.add(m.alive(mm) ? placeOfTags(m, mm, va) : null);
            }
        }
        for (Pfn frame : m.bounds().pfns()) {
            projection.states.add(page(m, frame));
            if (Objects.equals(frame, m.blockAround(frame))) {
                projection.states.add(tagStorage(m, frame));
            }
        }
        for (SlotId slot : m.bounds().slotIds()) {
            projection.states.add(slot(m, slot));
            projection.states.add(savedTags(m, slot));
        }
        return projection;
    }

    /** Projects a machine with contpte onto every diagram, given the implementation's {@code Implementation.words}. */
    public static Projection of(Machine m, Map<String, Long> rawPtes) {
        Projection projection = of(m);
        int size = m.bounds().cont();
        for (MmId mm : m.bounds().mmIds()) {
            for (int first = 0; first + size <= m.bounds().vas(); first += size) {
                projection.states.add(contpte(m, mm, m.bounds().vaIds().subList(first, first + size), rawPtes));
            }
        }
        return projection;
    }

    /** Projects the state after one step of a run onto every diagram. */
    public static Projection of(RecordedRun run, int step) {
        RecordedRun.Frame frame = run.frames().get(step);
        Machine m = frame.spec().machine();
        return m.bounds().cont() > 0 ? of(m, frame.implOnly().words()) : of(m);
    }

    /** Whether the implementation has set {@code PTE_CONT} in some, but not all, PTEs of an address's contpte block. */
    public static boolean isTorn(RecordedRun.Frame frame, MmId mm, Va va) {
        int size = frame.spec().machine().bounds().cont();
        int first = va.index() & -size;
        long marked = IntStream.range(first, first + size)
                .mapToLong(index -> frame.implOnly().words().getOrDefault(mm + " v" + index, PteCodec.NONE))
                .filter(PteCodec::isCont)
                .count();
        return marked > 0 && marked < size;
    }

    /** The arrow of each object whose state differs in {@code after}, a machine of the same size. */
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
    public List<DiagramState> in(Diagram diagram) {
        List<DiagramState> found = new ArrayList<>();
        for (DiagramState state : states) {
            if (state != null && state.diagram() == diagram) {
                found.add(state);
            }
        }
        return found;
    }

    private static DiagramState pte(Mm mm, Va va) {
        // The model has already dropped the stale swap entry that Linux keeps until it sets the PTE.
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

    /** Null unless the address has tags, and a present PTE or a swap entry. */
    private static @Nullable DiagramState placeOfTags(Machine m, MmId mm, Va va) {
        Pte pte = m.mm(mm).ptes().get(va);
        if (pte instanceof Pte.Present present) {
            return placeOfTags(m, present.page(), m.slotOf(present.page()));
        }
        if (m.mm(mm).call() instanceof Call.Installing fault && fault.va().equals(va)) {
            return placeOfTags(m, fault.page(), m.slotOf(fault.page()));
        }
        return pte instanceof Pte.Swap swap ? placeOfTags(m, m.cachedAt(swap.slot()), swap.slot()) : null;
    }

    private static @Nullable DiagramState placeOfTags(Machine m, @Nullable Pfn page, @Nullable SlotId slot) {
        boolean saved = slot != null && m.tagStore().saved().has(slot);
        if (page != null && m.page(page).tagged()) {
            return saved ? DiagramState.TAGS_IN_BOTH : DiagramState.TAGS_IN_PAGE;
        }
        return saved ? DiagramState.TAGS_SAVED : null;
    }

    /** Null for a frame that is offline, whose flags the model does not keep. */
    private static @Nullable DiagramState page(Machine m, Pfn frame) {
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

    private static DiagramState slot(Machine m, SlotId slot) {
        if (m.slot(slot).state() != SlotState.IN_USE) {
            return DiagramState.SLOT_FREE;
        }
        if (m.users(slot) == 0) {
            return DiagramState.SLOT_PAGE;
        }
        return m.cachedAt(slot) != null || m.claimed(slot) ? DiagramState.SLOT_BOTH : DiagramState.SLOT_ENTRIES;
    }

    private static DiagramState savedTags(Machine m, SlotId slot) {
        if (!m.tagStore().saved().has(slot)) {
            return DiagramState.SAVED_NONE;
        }
        return switch (m.users(slot)) {
            case 0 -> DiagramState.SAVED_CACHED;
            case 1 -> DiagramState.SAVED_ONE;
            default -> DiagramState.SAVED_SHARED;
        };
    }

    private static DiagramState tagStorage(Machine m, Pfn block) {
        if (!m.users(block).isEmpty()) {
            return DiagramState.BLOCK_TAGS;
        }
        if (m.claimed(block)) {
            return DiagramState.BLOCK_CLAIMED;
        }
        return m.empty(block) ? DiagramState.BLOCK_FREE : DiagramState.BLOCK_DATA;
    }

    /** Null while a PMD maps the block. */
    private static @Nullable DiagramState contpte(Machine m, MmId mm, List<Va> block, Map<String, Long> rawPtes) {
        if (m.alive(mm) && m.mm(mm).leafOf(block.get(0)) != null) {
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
