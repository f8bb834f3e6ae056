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
 * An exhaustive search that ties the full specification to {@link TaggedSwap}, the <em>core</em> (small specification)
 * of tagged swap: it checks that the two behave alike. The {@link SwapTable} lists, for each operation, the sequences
 * of core steps that it may stand for. Whenever the search takes an operation, a {@link SwapExplainer} must find a
 * listed sequence that has the same effect. An operation that fails must leave the core's state unchanged.
 *
 * <p>An <em>action</em> is the number of an operation with one choice of arguments.
 */
public final class SwapTieModel extends TieModel {
    /** The explainer of each action. */
    private final List<SwapExplainer> explainers;

    /** The names of the coverage counters: one for each sequence of each operation. */
    private final List<String> counters = new ArrayList<>();

    /** For each action, the index in {@link #counters} of its first sequence. Its other sequences come right after. */
    private final List<Integer> firstCounterOfAction = new ArrayList<>();

    /**
     * @param preset the size of the machine and the enabled operations
     * @throws IllegalArgumentException unless the {@link SwapTable} covers the preset
     */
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

    /**
     * The names of the counters. For example, {@code zap [zap, freeSwap]} counts how often the operation {@code zap}
     * matched the core steps {@code zap} and {@code freeSwap}.
     */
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

        /** Checks that the specification and the core use the same swap slots, and then the core's invariants. */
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
