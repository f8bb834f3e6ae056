package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.explore.core.SwapExplainer;
import dev.pagetwin.checker.model.explore.core.SwapStates;
import dev.pagetwin.checker.model.explore.core.SwapTable;
import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.core.TaggedSwap;
import dev.pagetwin.spec.invariant.TakenStep;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Ties the full specification to the core {@link TaggedSwap}: each operation must have the effect of a sequence that
 * {@link SwapTable} lists for it. One that fails must leave the core's state unchanged.
 */
public final class SwapTieModel extends TieModel {
    private final List<SwapExplainer> explainers;

    private final List<String> counters = new ArrayList<>();

    /** The action's other sequences come right after. */
    private final List<Integer> firstCounterOfAction = new ArrayList<>();

    /** @throws IllegalArgumentException unless the {@link SwapTable} covers the preset */
    public SwapTieModel(Preset preset) {
        super(
                ExplorationSettings.wholePreset(preset, /* design= */ null, /* symmetry= */ true),
                TaggedSwap.class,
                /* coversPreset= */ SwapTable.covers(preset));
        List<Op> ops =
                IntStream.range(0, actionTable.size()).mapToObj(actionTable::op).toList();
        this.explainers = SwapExplainer.forOperations(ops, preset.bounds());
        for (Op op : ops) {
            String operation = Ops.kindOf(op).name();
            List<String> names = SwapTable.sequencesOf(operation).stream()
                    .map(sequence -> operation + " " + sequence)
                    .toList();
            // Actions that differ only in their arguments share their counters.
            if (!counters.containsAll(names)) {
                counters.addAll(names);
            }
            firstCounterOfAction.add(counters.indexOf(names.get(0)));
        }
    }

    @Override
    public String name() {
        return "the specification in " + settings.preset().name();
    }

    /** For example, {@code zap [zap, freeSwap]} counts how often the operation {@code zap} matched these core steps. */
    @Override
    public List<String> counters() {
        return counters;
    }

    @Override
    MachineExpander newExpander() {
        return new SwapExpander();
    }

    private final class SwapExpander extends SpecTieExpander<TaggedSwap> {
        SwapExpander() {
            super(SwapTieModel.this);
        }

        @Override
        TaggedSwap coreOf(Machine state) {
            return SwapStates.coreViewOf(state);
        }

        @Override
        public @Nullable String violation() {
            TaggedSwap core = coreOf(loaded.machine());
            if (!SwapStates.agreeOnSlots(loaded.machine(), core)) {
                return CORE_MISMATCH_MESSAGE;
            }
            return coreInvariantViolation(core);
        }

        @Override
        boolean isExplained(int action, TakenStep step, TaggedSwap before, TaggedSwap after, Sink sink) {
            if (step.result() instanceof Result.Failed) {
                return before.equals(after);
            }
            int sequence = explainers.get(action).explain(step, before, after);
            if (sequence != SwapExplainer.UNEXPLAINED) {
                sink.count(firstCounterOfAction.get(action) + sequence);
            }
            return sequence != SwapExplainer.UNEXPLAINED;
        }
    }
}
