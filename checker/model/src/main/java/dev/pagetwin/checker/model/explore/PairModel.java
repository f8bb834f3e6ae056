package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.explore.engine.Expander;
import dev.pagetwin.checker.model.explore.engine.Model;
import dev.pagetwin.checker.model.explore.engine.ShortestTrace;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.op.Op;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Presents the {@link ExplorationSettings} of a search to the search engine as a {@link Model}. A state of the
 * search holds the specification's state. If the settings name a design, it also holds the implementation's state.
 * {@link SpecExpander} or {@link PairExpander} computes the successors.
 */
public final class PairModel implements Model {
    /** Cache capacity: a sixteenth of the heap at 32 bytes per state. Older states are evicted. */
    private static final int MAX_CHECKED_STATES =
            (int) Math.min(1 << 26, Long.highestOneBit(Runtime.getRuntime().maxMemory() / 16 / 32));

    private final ExplorationSettings settings;
    private final ActionTable actionTable;
    private final List<String> actions;
    private final List<String> counters;
    private final CheckedStateCache checkedStates;

    /**
     * The kinds of id (process, frame, slot) that the design keeps in its own state. Null unless symmetry reduction is
     * on and the design is declared {@code @Symmetric}.
     */
    private final @Nullable BitSet storedIds;

    /**
     * @throws IllegalArgumentException if the preset has too many operations
     * @throws BadInput if the design declares a symmetry that it lacks
     */
    public PairModel(ExplorationSettings settings) {
        this(settings, MAX_CHECKED_STATES);
    }

    /** @param capacity the capacity of the cache of compared states, a power of two; does not affect counts */
    PairModel(ExplorationSettings settings, int capacity) {
        this.checkedStates = new CheckedStateCache(capacity);
        this.settings = settings;
        this.actionTable = new ActionTable(settings.preset());
        this.actions = actionTable.names();
        Design design = settings.design();
        if (settings.symmetry() && design != null && design.declaresSymmetry()) {
            this.storedIds = DeclaredSymmetryCheck.testAndFindStoredIds(settings, design, actionTable);
        } else {
            this.storedIds = null;
        }
        this.counters = Stream.concat(CoverageCounters.NAMES.stream(), settings.designConditions().stream())
                .toList();
    }

    @Override
    public String name() {
        Design design = settings.design();
        String sides = design == null ? "specification" : "specification and " + design.name();
        String depth = settings.depth() == ExplorationSettings.NO_DEPTH_LIMIT ? "" : ", " + settings.depth() + " steps";
        return settings.preset().name() + " " + settings.preset().bounds() + ", " + actionTable.size() + " operations, "
                + sides + ", symmetry " + (settings.symmetry() ? "on" : "off") + depth;
    }

    @Override
    public List<String> actions() {
        return actions;
    }

    @Override
    public List<String> counters() {
        return counters;
    }

    @Override
    public long maxStates() {
        return settings.maxStates();
    }

    @Override
    public Keys keys() {
        return Keys.FINGERPRINT;
    }

    @Override
    public int payloadWords() {
        return VARIABLE;
    }

    @Override
    public Expander expander() {
        return newExpander();
    }

    private MachineExpander newExpander() {
        Design design = settings.design();
        CheckedStateCache cache = checkedStates.forAnotherWorker();
        if (design == null) {
            return new SpecExpander(settings, actionTable, cache);
        }
        return new PairExpander(settings, actionTable, design, storedIds, cache);
    }

    /** The operation that an action stands for. */
    public Op op(int action) {
        return actionTable.op(action);
    }

    /** The operations of a trace, with their races and failing allocations. */
    List<Op> steps(ShortestTrace trace) {
        return TraceVariantFinder.stepsOf(trace, newExpander());
    }
}
