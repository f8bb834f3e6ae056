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
 *
 * <p>An <em>operation</em> ({@link Op}) is a transition of the specification, with its arguments. The engine knows it
 * only by a number, its <em>action</em>. A <em>step</em> is one execution of an operation in a trace.
 */
public final class PairModel implements Model {
    /** The capacity of {@link #checkedStates}: a sixteenth of the heap, at 32 bytes per state. */
    private static final int MAX_CHECKED_STATES =
            (int) Math.min(1 << 26, Long.highestOneBit(Runtime.getRuntime().maxMemory() / 16 / 32));

    private final ExplorationSettings settings;
    private final ActionTable actionTable;
    private final List<String> actions;
    private final List<String> counters;

    /**
     * The states that were checked recently. A step that reaches one of them again saves the comparison of the
     * implementation with the specification, and the symmetry reduction.
     */
    private final CheckedStateCache checkedStates;

    /**
     * The kinds of id (process, frame, slot) that the design keeps in its own state. Null unless symmetry reduction is
     * on and the design is declared {@code @Symmetric}.
     */
    private final @Nullable BitSet storedIdKinds;

    /**
     * @throws IllegalArgumentException if the preset has too many operations
     * @throws BadInput if the design declares a symmetry that it lacks
     */
    public PairModel(ExplorationSettings settings) {
        this(settings, MAX_CHECKED_STATES);
    }

    /**
     * @param capacity the capacity of {@link #checkedStates}, a power of two. It affects only the speed of the search,
     *     and not how many states and transitions it finds
     */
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

    /** The size of a queued state in 64-bit words. It is not fixed, because encoded states differ in length. */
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

    /** The operation that an action stands for. */
    public Op op(int action) {
        return actionTable.op(action);
    }

    /**
     * The steps of a trace, ready for a replay. An action has variants: its operation may run alone, with a race, or
     * with a failing allocation. The trace does not record which variant was taken, so each step is expanded again.
     */
    List<Op> steps(ShortestTrace trace) {
        return TraceVariantFinder.stepsOf(trace, newExpander());
    }
}
