package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.spec.Machine;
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

/** The tables of all steps of one {@link Preset}, from which each {@link RandomRun} draws. Thread-safe. */
public final class Generator {
    private final Preset preset;

    private final List<OpTable> tables = new ArrayList<>();

    private final Map<OpKind, OpTable> tablesByKind = new HashMap<>();

    public Generator(Preset preset) {
        this(preset, arg -> arg.domain(preset.bounds()));
    }

    /** {@code domain} returns an argument's values in a new list, which this constructor may change. */
    Generator(Preset preset, Function<OpKind.Arg, List<@Nullable Object>> domain) {
        this.preset = preset;
        Set<String> restrictedArguments = preset.restrictedArguments();
        for (OpKind kind : Ops.KINDS) {
            if (!preset.enables(kind)) {
                continue;
            }
            List<List<@Nullable Object>> valuesByArgument = new ArrayList<>();
            for (OpKind.Arg arg : kind.args()) {
                List<@Nullable Object> values = domain.apply(arg);
                if (isRestricted(kind, arg, restrictedArguments)) {
                    values.removeIf(value -> !preset.enables(kind, arg, value));
                }
                valuesByArgument.add(values);
            }
            if (valuesByArgument.stream().noneMatch(List::isEmpty)) {
                OpTable table = new OpTable(kind, valuesByArgument);
                tables.add(table);
                tablesByKind.put(kind, table);
            }
        }
    }

    /** The preset names such arguments in the form "mmap len". */
    private static boolean isRestricted(OpKind kind, OpKind.Arg arg, Set<String> restrictedArguments) {
        return !restrictedArguments.isEmpty() && restrictedArguments.contains(kind.name() + " " + arg.name());
    }

    public RandomRun randomRun(long seed) {
        return randomRun(seed, _ -> true);
    }

    /** If the run finds no allowed step, or tests a rejection, it may draw any step of the preset. */
    RandomRun randomRun(long seed, Predicate<Op> allowed) {
        return new RandomRun(RandomNumbers.of(seed), allowed);
    }

    /** Draws the steps of one run, using only the specification. */
    public List<Op> stepsOnSpecification(Machine boot, long seed) {
        RandomRun randomRun = randomRun(seed);
        List<Op> ops = new ArrayList<>();
        Machine m = boot;
        for (int i = 0; i < randomRun.stepsFromBoot(); i++) {
            Op op = randomRun.nextOrNearMiss(m);
            ops.add(op);
            m = op.apply(m).machine();
        }
        return ops;
    }

    Preset preset() {
        return preset;
    }

    private boolean canDraw(Op op) {
        OpTable table = tablesByKind.get(Ops.kindOf(op));
        return table != null && table.contains(op);
    }

    private static boolean isAnyProcessInCall(Machine m) {
        return m.mms().any(mm -> mm.call() != null);
    }

    /**
     * Draws one run's steps, which depend only on the seed and the specification's states. Independent steps seldom
     * carry a page through swap and back, so now and then it follows a {@link Goal} for a while. Not thread-safe.
     */
    public final class RandomRun {
        private static final int MIN_RUN_LENGTH = 15;
        private static final int MAX_RUN_LENGTH = 120;

        /** A goal is followed for a random number of steps, up to this many for each page of the largest folio. */
        private static final int MAX_GOAL_STEPS_PER_PAGE = 12;

        private static final int PROBES_PER_STEP = 16;

        private static final int NEAR_MISS_ONE_IN = 25;

        private static final int NEAR_MISS_SAMPLE = 32;

        private final RandomNumbers random;
        private final RandomGoals goals;
        private final WeightedStepDraw weightedDraw;
        private final int length;

        private final int stepsPerNewGoal;

        private Goal goal = Goal.REACHED;

        private int goalStepsLeft;

        /** Draws the run's own configuration, as in swarm testing, so that runs differ more from each other. */
        private RandomRun(RandomNumbers random, Predicate<Op> allowed) {
            this.random = random;
            // A goal may take only steps that this generator could also draw.
            this.goals = new RandomGoals(preset, allowed.and(Generator.this::canDraw), random);
            // Drawing the upper limit first makes short runs more likely than long ones.
            int maxExtraSteps = random.nextInt(MAX_RUN_LENGTH - MIN_RUN_LENGTH);
            this.length = MIN_RUN_LENGTH + random.nextInt(maxExtraSteps + 1);
            // One in so many draws may pick a step with an injected failure, such as a failed allocation.
            int drawsPerFailure = random.oneIn(4) ? 2 : 8;
            // A run that favours races leaves calls unfinished for long, so that other steps interleave with them.
            boolean favoursRaces = random.oneIn(3);
            // Such a run picks few goals, so that more of its steps are drawn by weight.
            this.stepsPerNewGoal = favoursRaces ? 12 : random.pick(List.of(2, 4, 8));
            int[] weights = WeightedStepDraw.drawWeights(preset, tables, favoursRaces, random);
            this.weightedDraw = new WeightedStepDraw(tables, weights, drawsPerFailure, allowed, goals, random);
        }

        public int stepsFromBoot() {
            return length;
        }

        public void takeSteps(LiveRun run, int steps, boolean testsRejections) {
            // Tell the goals how strict the comparison is, because that limits which failures they may inject.
            goals.limitInjectedFailuresFor(run.twin().comparison());
            for (int step = 0; step < steps && !run.isOver(); step++) {
                if (testsRejections) {
                    probeRejections(run);
                    run.take(nextOrNearMiss(run.machine()));
                } else {
                    run.take(next(run.machine()));
                }
            }
        }

        /** As a last resort, returns an arbitrary step of the preset, which may be rejected or not allowed. */
        public Op next(Machine m) {
            Op op = continueGoal(m);
            if (op == null && random.oneIn(stepsPerNewGoal)) {
                op = beginNewGoal(m);
            }
            if (op == null) {
                abandonGoal();
                op = weightedDraw.draw(m, isAnyProcessInCall(m));
            }
            return op == null ? arbitraryStep() : op;
        }

        private @Nullable Op continueGoal(Machine m) {
            if (goalStepsLeft == 0) {
                return null;
            }
            goalStepsLeft--;
            return goal.next(m);
        }

        private @Nullable Op beginNewGoal(Machine m) {
            goal = goals.randomGoal(m);
            int folioPages = 1 << m.bounds().order();
            goalStepsLeft = random.nextInt(MAX_GOAL_STEPS_PER_PAGE * folioPages);
            return goal.next(m);
        }

        private void abandonGoal() {
            goalStepsLeft = 0;
        }

        private Op arbitraryStep() {
            return random.pick(tables).randomStep(random);
        }

        // ---- testing rejections

        public Op nextOrNearMiss(Machine m) {
            return random.oneIn(NEAR_MISS_ONE_IN) ? nearMiss(m) : next(m);
        }

        /** The best of a few steps by {@link RejectionRanks}. It is an accepted step only if all of them are. */
        private Op nearMiss(Machine m) {
            Op best = arbitraryStep();
            for (int i = random.nextInt(NEAR_MISS_SAMPLE); i > 0; i--) {
                Op op = arbitraryStep();
                if (RejectionRanks.rank(op.guard(m)) > RejectionRanks.rank(best.guard(m))) {
                    best = op;
                }
            }
            return best;
        }

        /** Probing a rejection is cheaper than a real step, and does not change the state. */
        private void probeRejections(LiveRun run) {
            boolean inCall = isAnyProcessInCall(run.machine());
            for (int i = 0; i < PROBES_PER_STEP; i++) {
                run.probeRejection(drawStepToProbe(inCall));
            }
        }

        /** Outside a call, a step that continues one is trivially rejected, so such an operation is drawn once more. */
        Op drawStepToProbe(boolean inCall) {
            OpTable table = random.pick(tables);
            if (!inCall && table.continuesCall()) {
                table = random.pick(tables);
            }
            return table.randomStep(random);
        }
    }
}
