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

/** An exhaustive search as the engine's {@link Model}. A state pairs the specification's with the design's, if any. */
public final class PairModel implements Model {
    private static final int BYTES_PER_CACHE_ENTRY = 32;

    private static final long MAX_CACHE_BYTES = Runtime.getRuntime().maxMemory() / 16;

    /** Must be a power of two. */
    private static final int MAX_CHECKED_STATES =
            (int) Math.min(1 << 26, Long.highestOneBit(MAX_CACHE_BYTES / BYTES_PER_CACHE_ENTRY));

    private final ExplorationSettings settings;
    private final ActionTable actionTable;
    private final List<String> actions;
    private final List<String> counters;

    /** All threads share it. */
    private final CheckedStateCache checkedStates;

    /** Null unless symmetry reduction is on and the design is declared {@code @Symmetric}. */
    private final @Nullable BitSet storedIdKinds;

    /**
     * @throws IllegalArgumentException if the settings enable too many operations
     * @throws BadInput if the design is declared {@code @Symmetric}, but depends on the numbering of ids
     */
    public PairModel(ExplorationSettings settings) {
        this(settings, MAX_CHECKED_STATES);
    }

    /** @param capacity of {@link #checkedStates}, a power of two. It affects only the speed of the search */
    PairModel(ExplorationSettings settings, int capacity) {
        this.checkedStates = new CheckedStateCache(capacity);
        this.settings = settings;
        this.actionTable = new ActionTable(settings.preset());
        this.actions = actionTable.names();
        Design design = settings.design();
        if (settings.symmetry() && design != null && design.declaresSymmetry()) {
            this.storedIdKinds = DeclaredSymmetryCheck.testAndFindStoredIds(settings, design, actionTable);
        } else {
            this.storedIdKinds = null;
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
        return new PairExpander(settings, actionTable, design, storedIdKinds, cache);
    }

    public Op op(int action) {
        return actionTable.op(action);
    }

    /** The trace records only actions, without races and failing allocations, so the successors are computed again. */
    List<Op> steps(ShortestTrace trace) {
        return TraceVariantFinder.stepsOf(trace, newExpander());
    }
}
