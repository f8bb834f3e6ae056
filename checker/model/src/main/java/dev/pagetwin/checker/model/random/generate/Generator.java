package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.steps.Goal;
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
 * Draws the steps of random runs in one preset (a machine size with a set of allowed operations). Each step is drawn
 * for the current state of the specification. An <em>operation</em> is a kind of step, such as mmap, and a
 * <em>step</em> is an operation with its arguments. A run depends only on its seed and on those states. Thread-safe.
 *
 * <p>Each run first draws its own configuration, as in swarm testing: which operations are off, how soon calls finish,
 * and how often allocations fail. Each step then comes from one of three sources:
 *
 * <ol>
 *   <li>The current goal. Independent steps seldom carry a page through swap and back, so a run now and then picks one
 *       of the {@link RandomGoals}, such as "swap this folio out", and takes its steps for a while. It may leave the
 *       goal half done.
 *   <li>A draw by {@link Weights} among the <em>enabled</em> steps. A step is enabled if the specification accepts it
 *       in this state.
 *   <li>Rarely, a <em>near miss</em>: a step that the specification rejects, to test that the implementation rejects it
 *       too.
 * </ol>
 */
public final class Generator {
    /**
     * The number of random steps that are <em>probed</em> before each real step. A probe checks that the implementation
     * rejects a step if the specification does. It does not change the state.
     */
    private static final int PROBES_PER_STEP = 16;

    private static final int MIN_RUN_LENGTH = 15;
    private static final int MAX_RUN_LENGTH = 120;

    /**
     * A drawn step that changes nothing is taken with a chance of one in this number. Loads are always enabled, and
     * would fill half of a run.
     */
    private static final int UNCHANGED_ONE_IN = 6;

    /**
     * A race window is the time between two steps of a call or of kernel work, in which another task can interfere. A
     * drawn step that ends a race window is taken with a chance of one in this number. A race needs up to six steps of
     * the other task, and the window would otherwise seldom stay open for that long.
     */
    private static final int CLOSES_ONE_IN = 8;

    /** A goal is followed for a random number of steps, up to this many for each page of the largest folio. */
    private static final int MAX_GOAL_STEPS_PER_PAGE = 12;

    /** In a run that tests rejections, one in so many steps is a near miss. */
    private static final int NEAR_MISS_ONE_IN = 25;

    /** A near miss is the most interesting of at most this many random steps. */
    private static final int NEAR_MISS_SAMPLE = 32;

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
        // These are the arguments of which the preset allows only some values.
        Set<String> restricted = preset.restrictedArguments();
        for (OpKind kind : Ops.KINDS) {
            if (!preset.enables(kind)) {
                continue;
            }
            List<List<@Nullable Object>> valuesByArgument = new ArrayList<>();
            for (OpKind.Arg arg : kind.args()) {
                List<@Nullable Object> enabled = domain.apply(arg);
                // The set names each argument as the operation's name, a space, and the argument's name.
                if (!restricted.isEmpty() && restricted.contains(kind.name() + " " + arg.name())) {
                    enabled.removeIf(value -> !preset.enables(kind, arg, value));
                }
                valuesByArgument.add(enabled);
            }
            boolean eachArgumentHasValue = !valuesByArgument.contains(List.of());
            if (eachArgumentHasValue) {
                OpTable table = new OpTable(kind, valuesByArgument);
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

    /** Whether this generator could draw the step. */
    private boolean contains(Op op) {
        OpTable table = tablesByKind.get(Ops.kindOf(op));
        return table != null && table.contains(op);
    }

    /** Whether some process has begun a system call or a page fault of several steps, and has not finished it. */
    private static boolean isAnyProcessInCall(Machine m) {
        return m.mms().any(mm -> mm.call() != null);
    }

    /** The source of steps of one run, with the configuration that the run has drawn. Not thread-safe. */
    public final class RandomRun {
        private final RandomNumbers random;
        private final Predicate<Op> allowed;
        private final RandomGoals goals;
        private final int length;

        /** One in so many draws by weight may choose a step with an injected failure, such as a failed allocation. */
        private final int failsOneIn;

        /** While there is no current goal, one in so many steps picks a new one. */
        private final int goalOneIn;

        /** The weight in this run of each of the generator's tables; 0 if its kind of operation is off. */
        private final int[] weights = new int[tables.size()];

        private Goal goal = Goal.REACHED;

        /** The number of steps after which the current goal is abandoned. */
        private int goalStepsLeft;

        private RandomRun(RandomNumbers random, Predicate<Op> allowed) {
            this.random = random;
            this.allowed = allowed;
            // A goal may take only steps that this generator could also draw.
            this.goals = new RandomGoals(preset, allowed.and(Generator.this::contains), random);
            // Two nested draws make short runs more likely than long ones.
            this.length = MIN_RUN_LENGTH + random.nextInt(1 + random.nextInt(MAX_RUN_LENGTH - MIN_RUN_LENGTH));
            this.failsOneIn = random.oneIn(4) ? 2 : 8;
            boolean favoursRaces = random.oneIn(3);
            // A run that favours races picks few goals, and so leaves more steps to the weights.
            this.goalOneIn = favoursRaces ? 12 : random.pick(List.of(2, 4, 8));
            // A third of the runs switch off some single operations.
            boolean dropsKinds = random.oneIn(3);
            // A path is a group of operations, such as all steps of migration. If the preset enables every optional
            // path, then the run switches off each of these paths with a chance of one half.
            Set<String> optionalPaths = Preset.MORE;
            boolean dropsPaths = preset.paths().equals(optionalPaths);
            // The coin is tossed once for each path, and this map remembers the result.
            Map<String, Boolean> droppedPaths = new HashMap<>();
            for (int i = 0; i < weights.length; i++) {
                OpKind kind = tables.get(i).kind();
                if (dropsKinds && random.oneIn(8)) {
                    // The weight stays 0, which switches the operation off.
                    continue;
                }
                boolean mayDropPath = dropsPaths && optionalPaths.contains(kind.path());
                boolean isPathDropped =
                        mayDropPath && droppedPaths.computeIfAbsent(kind.path(), path -> random.nextBoolean());
                if (!isPathDropped) {
                    weights[i] = favoursRaces ? Weights.withRaces(kind) : Weights.of(kind);
                }
            }
        }

        /** How many steps a run from boot should have. */
        public int length() {
            return length;
        }

        /**
         * Draws and takes the given number of steps, or fewer if the run ends.
         *
         * @param testsRejections whether the implementation must also show that it rejects the steps that the
         *     specification rejects
         */
        public void take(LiveRun run, int steps, boolean testsRejections) {
            // Tell the goals how strict the comparison is, because that limits which failures they may inject.
            goals.forComparison(run.twin().comparison());
            for (int step = 0; step < steps && !run.isOver(); step++) {
                if (testsRejections) {
                    boolean inCall = isAnyProcessInCall(run.machine());
                    for (int i = 0; i < PROBES_PER_STEP; i++) {
                        Op probedStep = probe(inCall);
                        run.probeRejection(probedStep);
                    }
                }
                run.take(testsRejections ? nextOrNearMiss(run.machine()) : next(run.machine()));
            }
        }

        /**
         * Draws the next step: from the current goal, or else perhaps from a new goal, or else by weight. If no enabled
         * step is found, returns an arbitrary step of the preset. That step need not pass {@link #allowed}.
         */
        public Op next(Machine m) {
            boolean followsGoal = goalStepsLeft > 0;
            goalStepsLeft--;
            Op op = followsGoal ? goal.next(m) : null;
            if (op == null && random.oneIn(goalOneIn)) {
                goal = goals.randomGoal(m);
                int folioPages = 1 << m.bounds().order();
                goalStepsLeft = random.nextInt(MAX_GOAL_STEPS_PER_PAGE * folioPages);
                op = goal.next(m);
            }
            if (op == null) {
                goalStepsLeft = 0;
                op = drawByWeight(m);
            }
            return op == null ? arbitraryStep() : op;
        }

        /**
         * Draws operations by their weights, each at most once, until an operation has an enabled step that is worth
         * taking. Returns null if no step is enabled.
         */
        private @Nullable Op drawByWeight(Machine m) {
            boolean inCall = isAnyProcessInCall(m);
            int[] remainingWeights = new int[weights.length];
            int total = 0;
            for (int i = 0; i < remainingWeights.length; i++) {
                // A step that continues a call is always rejected while no process is in a call.
                boolean canBeEnabled = inCall || !tables.get(i).continuesCall();
                remainingWeights[i] = canBeEnabled ? weights[i] : 0;
                total += remainingWeights[i];
            }
            boolean mayFail = random.oneIn(failsOneIn);
            Op firstEnabled = null;
            while (total > 0) {
                int kind = indexOfTicket(remainingWeights, random.nextInt(total));
                // This is a random enabled step of the operation, or null if none was found.
                Op op = tables.get(kind).enabled(m, allowed, mayFail, random);
                if (op != null && isWorthTaking(op, m)) {
                    return op;
                }
                if (firstEnabled == null) {
                    firstEnabled = op;
                }
                total -= remainingWeights[kind];
                remainingWeights[kind] = 0;
            }
            // No step was worth taking. Finish some work in progress, or else take the first enabled step after all.
            Op finishing = goals.finishAllWork().next(m);
            return finishing == null ? firstEnabled : finishing;
        }

        /**
         * Treats each weight as that many consecutive lottery tickets, and returns the index that holds the given
         * ticket.
         */
        private static int indexOfTicket(int[] ticketCounts, int ticket) {
            int index = 0;
            int rest = ticket;
            while (rest >= ticketCounts[index]) {
                rest -= ticketCounts[index];
                index++;
            }
            return index;
        }

        /**
         * Decides whether to take an enabled step. A step that closes a race window, or that changes nothing, is taken
         * only now and then.
         */
        private boolean isWorthTaking(Op op, Machine m) {
            if (Weights.closesRaceWindow(op, m)) {
                return random.oneIn(CLOSES_ONE_IN);
            }
            Outcome outcome = op.step(m);
            boolean hasEffect = outcome.result() instanceof Result.Failed
                    || !outcome.machine().equals(m);
            return hasEffect || random.oneIn(UNCHANGED_ONE_IN);
        }

        /** Like {@link #next}, but now and then a step that is rejected, and must change nothing. */
        public Op nextOrNearMiss(Machine m) {
            return random.oneIn(NEAR_MISS_ONE_IN) ? nearMiss(m) : next(m);
        }

        /** The step with the most interesting rejection in a small sample. */
        private Op nearMiss(Machine m) {
            Op best = arbitraryStep();
            for (int i = random.nextInt(NEAR_MISS_SAMPLE); i > 0; i--) {
                Op op = arbitraryStep();
                // guard() returns the reason why the step is rejected, and interest() ranks that reason.
                if (Weights.interest(op.guard(m)) > Weights.interest(best.guard(m))) {
                    best = op;
                }
            }
            return best;
        }

        /** Any step of the preset, enabled or not. */
        private Op arbitraryStep() {
            return random.pick(tables).any(random);
        }

        /**
         * Draws a step to probe, enabled or not. If no process is in a call, a step that continues a call would test
         * little, so the kind of operation is then drawn a second time.
         */
        Op probe(boolean inCall) {
            OpTable table = random.pick(tables);
            if (!inCall && table.continuesCall()) {
                table = random.pick(tables);
            }
            return table.any(random);
        }
    }
}
