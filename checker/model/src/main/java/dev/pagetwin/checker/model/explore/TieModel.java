package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.core.CoreRecords;
import dev.pagetwin.checker.model.explore.engine.Expander;
import dev.pagetwin.checker.model.explore.engine.Model;
import dev.pagetwin.checker.model.explore.engine.ShortestTrace;
import dev.pagetwin.spec.op.Op;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A search model that checks that the full code refines a <em>core</em>: a small specification of one subject, such as
 * tagged swap. Such a check is called a <em>tie</em>, because it ties the core to the code that really runs.
 *
 * <p>The search visits every state of one preset, and requires two things: steps of the core explain each transition,
 * and each state keeps the invariants of the core. The model's counters say which steps of the core were taken.
 */
public abstract class TieModel implements Model {
    static final String LEAVES_THE_CORE = "does not follow the core";

    private static final int CACHED_STATES = 1 << 18;

    final ExplorationSettings settings;
    final ActionTable actionTable;
    final CheckedStateCache cache = new CheckedStateCache(CACHED_STATES);

    /** @throws IllegalArgumentException if the tie does not cover the preset */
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

    @Override
    public final int payloadWords() {
        return VARIABLE;
    }

    @Override
    public final Expander expander() {
        return newExpander();
    }

    abstract MachineExpander newExpander();

    /** The operations of a trace, with their races. */
    public final List<Op> steps(ShortestTrace trace) {
        return TraceVariantFinder.stepsOf(trace, newExpander());
    }

    /** The violation if a state of a core breaks an invariant, or null. */
    static @Nullable String coreInvariantViolation(Record core) {
        String broken = CoreRecords.brokenInvariant(core);
        return broken == null ? null : "breaks " + broken;
    }
}
