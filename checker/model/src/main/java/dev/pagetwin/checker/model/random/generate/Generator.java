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

/**
 * Draws the steps of random test runs for one {@link Preset}, which is a machine size with a set of allowed operations.
 * An <em>operation</em> ({@link OpKind}) is a kind of step, such as mmap. A <em>step</em> ({@link Op}) is an operation
 * with its arguments.
 *
 * <p>The generator itself only holds the tables of all possible steps, and is thread-safe. Each run gets its own
 * {@link RandomRun}, which does the drawing.
 */
public final class Generator {
    private final Preset preset;

    /** One table for each operation that the preset allows. A table holds the possible values of each argument. */
    private final List<OpTable> tables = new ArrayList<>();

    private final Map<OpKind, OpTable> tablesByKind = new HashMap<>();

    /** Creates a generator of all operations of a preset. */
    public Generator(Preset preset) {
        this(preset, arg -> arg.domain(preset.bounds()));
    }

    /**
     * Creates a generator whose steps take their arguments from given values.
     *
     * @param domain returns the possible values of an argument, in a new list that this constructor may change
     */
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

    /** Whether the preset allows only some values of an argument. It names such arguments in the form "mmap len". */
    private static boolean isRestricted(OpKind kind, OpKind.Arg arg, Set<String> restrictedArguments) {
        return !restrictedArguments.isEmpty() && restrictedArguments.contains(kind.name() + " " + arg.name());
    }

    /** Starts a run whose configuration is drawn from the seed. */
    public RandomRun randomRun(long seed) {
        return randomRun(seed, _ -> true);
    }

    /**
     * Starts a run that draws steps which {@code allowed} accepts. If it finds none, or tests a rejection, it may draw
     * any step of the preset.
     */
    RandomRun randomRun(long seed, Predicate<Op> allowed) {
        return new RandomRun(RandomNumbers.of(seed), allowed);
    }

    /** Draws the steps of one run from the state {@code boot}, using only the specification and no implementation. */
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

    /** Whether some process has begun a system call or a page fault of several steps, and has not finished it. */
    private static boolean isAnyProcessInCall(Machine m) {
        return m.mms().any(mm -> mm.call() != null);
    }

    /**
     * The source of steps of one run. Each step is drawn for the current state of the specification, a {@link Machine}.
     * The steps depend only on the seed and on these states. Not thread-safe.
     *
     * <p>Most steps are drawn by weight among those that the specification accepts. But independent steps seldom carry
     * a page through swap and back. So now and then the run picks a {@link Goal}, such as "swap this folio out", and
     * takes the goal's steps for a while. It may leave the goal half done.
     *
     * <p>A run may also test that the implementation rejects the steps that the specification rejects.
     */
    public final class RandomRun {
        private static final int MIN_RUN_LENGTH = 15;
        private static final int MAX_RUN_LENGTH = 120;

        /** A goal is followed for a random number of steps, up to this many for each page of the largest folio. */
        private static final int MAX_GOAL_STEPS_PER_PAGE = 12;

        /** The number of steps that {@link #probeRejections} draws. */
        private static final int PROBES_PER_STEP = 16;

        /** In a run that tests rejections, one in so many steps is a {@link #nearMiss}. */
        private static final int NEAR_MISS_ONE_IN = 25;

        /** A {@link #nearMiss} is the best of at most this many random steps. */
        private static final int NEAR_MISS_SAMPLE = 32;

        private final RandomNumbers random;
        private final RandomGoals goals;
        private final WeightedStepDraw weightedDraw;
        private final int length;

        /** While there is no current goal, one in so many steps picks a new one. */
        private final int stepsPerNewGoal;

        private Goal goal = Goal.REACHED;

        /** The number of steps after which the current goal is abandoned. */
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

        /** How many steps a run from boot should have. */
        public int stepsFromBoot() {
            return length;
        }

        /**
         * Draws and takes the given number of steps, or fewer if the run ends.
         *
         * @param testsRejections whether the implementation must also show that it rejects the steps that the
         *     specification rejects
         */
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

        /**
         * Draws the next step: from the current goal, or else perhaps from a new goal, or else by weight. If that finds
         * no step, returns an arbitrary step of the preset, which may be rejected or not allowed.
         */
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

        /** Returns the next step of the current goal, or null if the goal is over. */
        private @Nullable Op continueGoal(Machine m) {
            if (goalStepsLeft == 0) {
                return null;
            }
            goalStepsLeft--;
            return goal.next(m);
        }

        /** Picks a new goal. Returns its first step, or null if it has no steps. */
        private @Nullable Op beginNewGoal(Machine m) {
            goal = goals.randomGoal(m);
            int folioPages = 1 << m.bounds().order();
            goalStepsLeft = random.nextInt(MAX_GOAL_STEPS_PER_PAGE * folioPages);
            return goal.next(m);
        }

        private void abandonGoal() {
            goalStepsLeft = 0;
        }

        /** Any step of the preset, whether or not the specification accepts it. */
        private Op arbitraryStep() {
            return random.pick(tables).randomStep(random);
        }

        // ---- testing rejections

        /** Like {@link #next}, but now and then a {@link #nearMiss}, which is usually rejected. */
        public Op nextOrNearMiss(Machine m) {
            return random.oneIn(NEAR_MISS_ONE_IN) ? nearMiss(m) : next(m);
        }

        /**
         * Draws a few steps, and returns the one whose rejection ranks highest in {@link RejectionRanks}. The result is
         * an accepted step only if all the drawn steps are accepted.
         */
        private Op nearMiss(Machine m) {
            Op best = arbitraryStep();
            for (int i = random.nextInt(NEAR_MISS_SAMPLE); i > 0; i--) {
                Op op = arbitraryStep();
                // guard() returns the reason why the step is rejected.
                if (RejectionRanks.rank(op.guard(m)) > RejectionRanks.rank(best.guard(m))) {
                    best = op;
                }
            }
            return best;
        }

        /**
         * Draws random steps, and checks that the implementation rejects those that the specification rejects. Such a
         * <em>probe</em> is cheaper than a real step, and does not change the state.
         */
        private void probeRejections(LiveRun run) {
            boolean inCall = isAnyProcessInCall(run.machine());
            for (int i = 0; i < PROBES_PER_STEP; i++) {
                run.probeRejection(drawStepToProbe(inCall));
            }
        }

        /**
         * Draws an arbitrary step to probe. While no process is in a call, a step that continues a call is trivially
         * rejected. To make such steps rarer, the operation is then drawn once more.
         */
        Op drawStepToProbe(boolean inCall) {
            OpTable table = random.pick(tables);
            if (!inCall && table.continuesCall()) {
                table = random.pick(tables);
            }
            return table.randomStep(random);
        }
    }
}
