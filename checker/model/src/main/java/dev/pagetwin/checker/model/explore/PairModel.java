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
 * Describes an exhaustive search to the generic search engine, as a {@link Model} of states and actions. A state is a
 * pair: a state of the specification, and a state of the design (the implementation under test). {@link PairExpander}
 * computes its successors. If the {@link ExplorationSettings} name no design, the second half of the pair is missing,
 * and {@link SpecExpander} computes the successors.
 *
 * <p>The engine knows an operation ({@link Op}) only by a number, its <em>action</em>.
 */
public final class PairModel implements Model {
    private static final int BYTES_PER_CACHE_ENTRY = 32;

    /** The cache {@link #checkedStates} may take a sixteenth of the heap. */
    private static final long MAX_CACHE_BYTES = Runtime.getRuntime().maxMemory() / 16;

    /** The capacity of {@link #checkedStates}, which must be a power of two. */
    private static final int MAX_CHECKED_STATES =
            (int) Math.min(1 << 26, Long.highestOneBit(MAX_CACHE_BYTES / BYTES_PER_CACHE_ENTRY));

    private final ExplorationSettings settings;
    private final ActionTable actionTable;
    private final List<String> actions;
    private final List<String> counters;

    /** The states in which the implementation was compared with the specification already. All threads share it. */
    private final CheckedStateCache checkedStates;

    /**
     * The kinds of id (process, frame, slot) that the design keeps in its own state. Null unless symmetry reduction is
     * on and the design is declared {@code @Symmetric}.
     */
    private final @Nullable BitSet storedIdKinds;

    /**
     * @throws IllegalArgumentException if the settings enable too many operations
     * @throws BadInput if the design is declared {@code @Symmetric}, but depends on the numbering of ids
     */
    public PairModel(ExplorationSettings settings) {
        this(settings, MAX_CHECKED_STATES);
    }

    /**
     * @param capacity the capacity of {@link #checkedStates}, a power of two. It affects only the speed of the search,
     *     and not how many states it finds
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

    /** The engine recognises a visited state by a hash of 128 bits. */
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
     * Converts the engine's path to a failure into operations that can be replayed. The trace records only the action
     * of each step. It does not say whether the operation ran alone, with a race or with a failing allocation. To find
     * that out, the successors of each state on the path are computed again.
     */
    List<Op> steps(ShortestTrace trace) {
        return TraceVariantFinder.stepsOf(trace, newExpander());
    }
}
