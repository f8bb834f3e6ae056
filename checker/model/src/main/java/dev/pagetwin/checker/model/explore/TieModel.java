package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.core.CoreRecords;
import dev.pagetwin.checker.model.explore.engine.Expander;
import dev.pagetwin.checker.model.explore.engine.Model;
import dev.pagetwin.checker.model.explore.engine.ShortestTrace;
import dev.pagetwin.spec.op.Op;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The running code in one preset, as a model whose only properties are that the steps of a core explain each
 * transition, and that each state keeps the invariants of that core. Its counters say which core steps were taken.
 */
public abstract class TieModel implements Model {
    static final String LEAVES_THE_CORE = "does not follow the core";

    private static final int CACHED_STATES = 1 << 18;

    final Question question;
    final ActionTable moves;
    final CheckedStateCache cache = new CheckedStateCache(CACHED_STATES);

    /** @throws IllegalArgumentException if the tie does not cover the preset */
    TieModel(Question question, Class<? extends Record> core, boolean coversPreset) {
        if (!coversPreset) {
            throw new IllegalArgumentException(core.getSimpleName() + " does not describe "
                    + question.preset().name());
        }
        this.question = question;
        this.moves = new ActionTable(question.preset());
    }

    @Override
    public final List<String> actions() {
        return moves.names();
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
        return StepFinder.stepsOf(trace, newExpander());
    }

    /** The violation if a state of a core breaks an invariant, or null. */
    static @Nullable String violationOf(Record core) {
        String broken = CoreRecords.brokenInvariant(core);
        return broken == null ? null : "breaks " + broken;
    }
}
