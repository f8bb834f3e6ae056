package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.core.CoreRecords;
import dev.pagetwin.checker.model.explore.engine.Expander;
import dev.pagetwin.checker.model.explore.engine.Model;
import dev.pagetwin.checker.model.explore.engine.ShortestTrace;
import dev.pagetwin.spec.op.Op;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The base class of the exhaustive searches that check the full specification or the implementation against a
 * <em>core</em>: a small specification of one subject, such as tagged swap. Such a check is called a <em>tie</em>,
 * because it ties the core to the larger model.
 *
 * <p>The search visits every state of the larger model in one preset (a machine size and a set of enabled operations).
 * It requires two things: each operation has the same effect as some steps of the core, and each state keeps the
 * invariants of the core. The search also counts how often each step of the core, or each sequence of steps, was taken.
 */
public abstract class TieModel implements Model {
    /** The failure message for an operation that no steps of the core can match. */
    static final String CORE_MISMATCH_MESSAGE = "does not follow the core";

    private static final int CACHED_STATES = 1 << 18;

    final ExplorationSettings settings;
    final ActionTable actionTable;
    final CheckedStateCache cache = new CheckedStateCache(CACHED_STATES);

    /**
     * @param coversPreset whether the core applies to the preset of the settings
     * @throws IllegalArgumentException if {@code coversPreset} is false
     */
    TieModel(ExplorationSettings settings, Class<? extends Record> core, boolean coversPreset) {
        if (!coversPreset) {
            throw new IllegalArgumentException(core.getSimpleName() + " does not describe "
                    + settings.preset().name());
        }
        this.settings = settings;
        this.actionTable = new ActionTable(settings.preset());
    }

    @Override
    public final List<String> actions() {
        return actionTable.names();
    }

    @Override
    public final Keys keys() {
        return Keys.FINGERPRINT;
    }

    /** The size of an encoded state in words. It is not fixed, because states differ in length. */
    @Override
    public final int payloadWords() {
        return VARIABLE;
    }

    @Override
    public final Expander expander() {
        return newExpander();
    }

    /** Creates the object that computes and checks the successors of a state, for one thread. */
    abstract MachineExpander newExpander();

    /** Converts the search's path to a failure into operations that can be replayed, including their races. */
    public final List<Op> steps(ShortestTrace trace) {
        return TraceVariantFinder.stepsOf(trace, newExpander());
    }

    /** A failure message if this state of a core breaks an invariant; otherwise null. */
    static @Nullable String coreInvariantViolation(Record core) {
        String broken = CoreRecords.brokenInvariant(core);
        return broken == null ? null : "breaks " + broken;
    }
}
