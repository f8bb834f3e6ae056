package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Draws the steps of random runs in one preset, each from the current state. A run depends only on its seed and on the
 * states that it is shown. Thread-safe.
 *
 * <p>Each run draws its own configuration, as in swarm testing: which kernel paths are off, how soon calls finish, and
 * how often allocations fail. Single steps seldom carry a page through swap and back, so a run also works towards
 * {@link RandomGoals}, and may leave them half done.
 */
public final class Generator {
    /** The rejections that are tried in each state. */
    private static final int PROBES = 16;

    private static final int SHORTEST = 15;
    private static final int LONGEST = 120;

    /** Steps that change nothing, such as loads, are always enabled and would fill half of a run. */
    private static final int UNCHANGED_ONE_IN = 6;

    /**
     * A race needs up to six steps of another task, so its window must stay open longer than the weights would let it.
     */
    private static final int CLOSES_ONE_IN = 8;

    private static final int NEAR_MISS_ONE_IN = 25;
    private static final int NEAR_MISS_SAMPLE = 32;

    private final Preset preset;
    private final List<OpTable> tables = new ArrayList<>();
    private final Map<OpKind, OpTable> tablesByKind = new HashMap<>();

    /** Creates a generator of all operations of a preset. */
    public Generator(Preset preset) {
        this(preset, arg -> arg.domain(preset.bounds()));
    }

    /** Creates a generator of the preset's operations whose arguments have these values, each in a new list. */
    Generator(Preset preset, Function<OpKind.Arg, List<@Nullable Object>> domain) {
        this.preset = preset;
        Set<String> restricted = preset.restrictedArguments();
        for (OpKind kind : Ops.KINDS) {
            if (!preset.enables(kind)) {
                continue;
            }
            List<List<@Nullable Object>> values = new ArrayList<>();
            for (OpKind.Arg arg : kind.args()) {
                List<@Nullable Object> enabled = domain.apply(arg);
                if (!restricted.isEmpty() && restricted.contains(kind.name() + " " + arg.name())) {
                    enabled.removeIf(value -> !preset.enables(kind, arg, value));
                }
                values.add(enabled);
            }
            if (!values.contains(List.of())) {
                OpTable table = new OpTable(kind, values);
                tables.add(table);
                tablesByKind.put(kind, table);
            }
        }
    }

    /** Starts a run whose configuration is drawn from the seed. */
    public RandomRun randomRun(long seed) {
        return randomRun(seed, op -> true);
    }

    /** Starts a run that avoids the operations that are not allowed. */
    RandomRun randomRun(long seed, Predicate<Op> allowed) {
        return new RandomRun(RandomNumbers.of(seed), allowed);
    }

    /** The steps of one run on the specification alone. */
    public List<Op> trace(Machine boot, long seed) {
        RandomRun randomRun = randomRun(seed);
        List<Op> ops = new ArrayList<>();
        Machine m = boot;
        for (int i = 0; i < randomRun.length(); i++) {
            Op op = randomRun.nextOrNearMiss(m);
            ops.add(op);
            m = op.apply(m).machine();
        }
        return ops;
    }

    Preset preset() {
        return preset;
    }

    private boolean contains(Op op) {
        OpTable table = tablesByKind.get(Ops.kindOf(op));
        return table != null && table.contains(op);
    }

    /** One random run. */
    public final class RandomRun {
        private final RandomNumbers random;
        private final Predicate<Op> allowed;
        private final RandomGoals goals;
        private final int length;
        private final int failsOneIn;
        private final int goalOneIn;
        private final int[] weights = new int[tables.size()];
        private Goal goal = Goal.REACHED;
        private int goalStepsLeft;

        private RandomRun(RandomNumbers random, Predicate<Op> allowed) {
            this.random = random;
            this.allowed = allowed;
            this.goals = new RandomGoals(preset, allowed.and(Generator.this::contains), random);
            this.length = SHORTEST + random.nextInt(1 + random.nextInt(LONGEST - SHORTEST));
            this.failsOneIn = random.oneIn(4) ? 2 : 8;
            boolean races = random.oneIn(3);
            this.goalOneIn = races ? 12 : random.pick(List.of(2, 4, 8));
            boolean dropsKinds = random.oneIn(3);
            boolean dropsPaths = preset.paths().equals(Preset.MORE);
            Map<String, Boolean> droppedPaths = new HashMap<>();
            for (int i = 0; i < weights.length; i++) {
                OpKind kind = tables.get(i).kind();
                boolean dropped = dropsKinds && random.oneIn(8)
                        || dropsPaths
                                && Preset.MORE.contains(kind.path())
                                && droppedPaths.computeIfAbsent(kind.path(), path -> random.nextBoolean());
                if (!dropped) {
                    weights[i] = races ? Weights.withRaces(kind) : Weights.of(kind);
                }
            }
        }

        /** How many steps a run from boot should have. */
        public int length() {
            return length;
        }

        /**
         * @param testsRejections whether the implementation must also show that it rejects what the specification does
         */
        public void take(LiveRun run, int steps, boolean testsRejections) {
            goals.forComparison(run.twin().comparison());
            for (int step = 0; step < steps && !run.isOver(); step++) {
                if (testsRejections) {
                    boolean inCall = run.machine().mms().any(mm -> mm.call() != null);
                    for (int i = 0; i < PROBES; i++) {
                        run.probe(probe(inCall));
                    }
                }
                run.take(testsRejections ? nextOrNearMiss(run.machine()) : next(run.machine()));
            }
        }

        /** The next step. If no enabled one is found, any step, which may not even be allowed. */
        public Op next(Machine m) {
            Op op = goalStepsLeft-- > 0 ? goal.next(m) : null;
            if (op == null && random.oneIn(goalOneIn)) {
                goal = goals.any(m);
                goalStepsLeft = random.nextInt(12 << m.bounds().order());
                op = goal.next(m);
            }
            if (op == null) {
                goalStepsLeft = 0;
                op = weighted(m);
            }
            return op == null ? any() : op;
        }

        /** Draws kinds by their weights, without replacement, until one has a step that is worth taking. */
        private @Nullable Op weighted(Machine m) {
            boolean inCall = m.mms().any(mm -> mm.call() != null);
            int[] left = new int[weights.length];
            int total = 0;
            for (int i = 0; i < left.length; i++) {
                left[i] = inCall || !tables.get(i).continuesCall() ? weights[i] : 0;
                total += left[i];
            }
            boolean mayFail = random.oneIn(failsOneIn);
            Op passedOver = null;
            while (total > 0) {
                int kind = 0;
                for (int ticket = random.nextInt(total); ticket >= left[kind]; kind++) {
                    ticket -= left[kind];
                }
                Op op = tables.get(kind).enabled(m, allowed, mayFail, random);
                if (op != null && isWorthTaking(op, m)) {
                    return op;
                }
                if (passedOver == null) {
                    passedOver = op;
                }
                total -= left[kind];
                left[kind] = 0;
            }
            Op finishing = goals.finish().next(m);
            return finishing == null ? passedOver : finishing;
        }

        private boolean isWorthTaking(Op op, Machine m) {
            if (Weights.closesRaceWindow(op, m)) {
                return random.oneIn(CLOSES_ONE_IN);
            }
            Outcome outcome = op.step(m);
            return outcome.result() instanceof Result.Failed
                    || !outcome.machine().equals(m)
                    || random.oneIn(UNCHANGED_ONE_IN);
        }

        /** Like {@link #next}, but now and then a step that is rejected, and must change nothing. */
        public Op nextOrNearMiss(Machine m) {
            return random.oneIn(NEAR_MISS_ONE_IN) ? nearMiss(m) : next(m);
        }

        /** The step with the most interesting rejection in a small sample. */
        private Op nearMiss(Machine m) {
            Op best = any();
            for (int i = random.nextInt(NEAR_MISS_SAMPLE); i > 0; i--) {
                Op op = any();
                if (Weights.interest(op.guard(m)) > Weights.interest(best.guard(m))) {
                    best = op;
                }
            }
            return best;
        }

        /** Any step of the preset, enabled or not. */
        private Op any() {
            return random.pick(tables).any(random);
        }

        /** Any step. One that continues a call is drawn again if there is no call, since it would test little. */
        Op probe(boolean inCall) {
            OpTable table = random.pick(tables);
            return (inCall || !table.continuesCall() ? table : random.pick(tables)).any(random);
        }
    }
}
