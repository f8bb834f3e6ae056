package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.core.CoreRecords;
import dev.pagetwin.checker.model.explore.engine.Expander;
import dev.pagetwin.checker.model.explore.engine.Model;
import dev.pagetwin.checker.model.explore.engine.ShortestTrace;
import dev.pagetwin.spec.op.Op;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A tie: an exhaustive search which checks that each operation of a larger model has the same effect as some steps of a
 * core, and that each state keeps the core's invariants.
 */
public abstract class TieModel implements Model {
    static final String CORE_MISMATCH_MESSAGE = "differs from its short specification";

    private static final int CACHED_STATES = 1 << 18;

    final ExplorationSettings settings;
    final ActionTable actionTable;
    final CheckedStateCache cache = new CheckedStateCache(CACHED_STATES);

    /** @throws IllegalArgumentException if {@code coversPreset} is false */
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

    public final List<Op> steps(ShortestTrace trace) {
        return TraceVariantFinder.stepsOf(trace, newExpander());
    }

    static @Nullable String coreInvariantViolation(Record core) {
        String broken = CoreRecords.brokenInvariant(core);
        return broken == null ? null : "breaks " + broken;
    }
}
