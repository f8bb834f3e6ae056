package dev.pagetwin.checker.model.explore;

import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.explore.core.CoreRecords;
import dev.pagetwin.checker.model.explore.core.SwapExplainer;
import dev.pagetwin.checker.model.explore.core.SwapStates;
import dev.pagetwin.checker.model.explore.core.SwapTable;
import dev.pagetwin.checker.model.explore.engine.Expander;
import dev.pagetwin.checker.model.explore.engine.Model;
import dev.pagetwin.checker.model.explore.engine.Sink;
import dev.pagetwin.checker.model.twin.Stall;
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
 * The full specification in one preset, as a model whose only property is that the core explains each transition. The invariants of
 * the full specification are not checked, and no implementation runs.
 */
public final class SwapTieModel implements Model {
    private static final int CACHED_STATES = 1 << 18;
    private static final String LEAVES_THE_CORE = "does not follow the core";

    private final Question question;
    private final ActionTable moves;
    private final List<Op> ops;
    private final List<SwapExplainer> explainers;
    private final List<String> counters = new ArrayList<>();
    private final CheckedStateCache cache = new CheckedStateCache(CACHED_STATES);

    /** For each action, the counter of its first sequence of core steps. Those of its other sequences follow. */
    private final List<Integer> firstCounters = new ArrayList<>();

    /** @throws IllegalArgumentException unless the {@link SwapTable} covers the preset */
    public SwapTieModel(Preset preset) {
        if (!SwapTable.covers(preset)) {
            throw new IllegalArgumentException("the core does not describe " + preset.name());
        }
        this.question = Question.all(preset, null, /* symmetry= */ true);
        this.moves = new ActionTable(preset);
        this.ops = IntStream.range(0, moves.size()).mapToObj(moves::op).toList();
        this.explainers = SwapExplainer.of(ops, preset.bounds());
        for (Op op : ops) {
            String operation = Ops.kindOf(op).name();
            List<String> names = SwapTable.sequencesOf(operation).stream()
                    .map(sequence -> operation + " " + sequence)
                    .toList();
            if (!counters.containsAll(names)) {
                counters.addAll(names);
            }
            firstCounters.add(counters.indexOf(names.get(0)));
        }
    }

    @Override
    public String name() {
        return "the specification in " + question.preset().name();
    }

    /** The operations, as a file of steps has them. */
    @Override
    public List<String> actions() {
        return ops.stream().map(OpText::of).toList();
    }

    /** How often each operation took each of its sequences, under names such as {@code zap [zap, freeSwap]}. */
    @Override
    public List<String> counters() {
        return counters;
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
        return new ExplainingExpander();
    }

    private final class ExplainingExpander extends MachineExpander {
        ExplainingExpander() {
            super(SwapTieModel.this.question, SwapTieModel.this.moves, cache.forAnotherWorker());
        }

        @Override
        public void initial(Sink sink) {
            emitSpecification(0, Machine.boot(question.preset().bounds()), sink);
        }

        @Override
        public @Nullable String violation() {
            TaggedSwap core = SwapStates.of(machine);
            if (!SwapStates.agreeOnSlots(machine, core)) {
                return LEAVES_THE_CORE;
            }
            String broken = CoreRecords.brokenInvariant(core);
            return broken == null ? null : "breaks " + broken;
        }

        @Override
        @Nullable
        Stall stall() {
            return null;
        }

        @Override
        public void expand(Sink sink) {
            TaggedSwap before = SwapStates.of(machine);
            for (int action = 0; action < moves.size(); action++) {
                TakenStep step;
                try {
                    step = take(moves.op(action));
                } catch (RuntimeException e) {
                    sink.broken(action, "throws " + e);
                    continue;
                }
                if (step == null) {
                    continue;
                }
                if (isExplained(action, step, before, sink)) {
                    emitSpecification(action, step.after(), sink);
                } else {
                    sink.broken(action, LEAVES_THE_CORE);
                }
            }
        }

        private @Nullable TakenStep take(Op op) {
            return op.guard(machine) == null ? new TakenStep(machine, op, op.step(machine)) : null;
        }

        private boolean isExplained(int action, TakenStep step, TaggedSwap before, Sink sink) {
            TaggedSwap after = step.after() == machine ? before : SwapStates.of(step.after());
            if (step.result() instanceof Result.Failed) {
                return before.equals(after);
            }
            int sequence = explainers.get(action).explain(step, before, after);
            if (sequence >= 0) {
                sink.count(firstCounters.get(action) + sequence);
            }
            return sequence >= 0;
        }
    }
}
