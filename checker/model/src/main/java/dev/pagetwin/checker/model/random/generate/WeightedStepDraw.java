package dev.pagetwin.checker.model.random.generate;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.preset.Preset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Draws the next step of a random run ({@link Generator}). It first draws an <em>operation</em> (a kind of step, such
 * as mmap) by its weight. Then it looks for arguments that make the step <em>enabled</em>, which means that the
 * specification accepts it in the current state.
 */
final class WeightedStepDraw {
    /**
     * A drawn step that changes nothing is taken with a chance of one in this number. Otherwise loads, which change
     * nothing and are nearly always enabled, would fill half of a run.
     */
    private static final int UNCHANGED_ONE_IN = 6;

    /**
     * A drawn step that closes a race window is taken with a chance of one in this number. A race window is the time
     * between two steps of one task, in which another task can interfere. Interfering can take several steps, so the
     * window must stay open for a while.
     */
    private static final int CLOSES_ONE_IN = 8;

    /** The operations, each with the possible values of its arguments. */
    private final List<OpTable> operations;

    /** The weight of each of the operations; 0 if it is switched off in this run. */
    private final int[] weights;

    /** One in so many draws may choose a step with an injected failure, such as a failed allocation. */
    private final int failsOneIn;

    /** Accepts the steps that the user allows in this run. */
    private final Predicate<Op> allowed;

    /** Supplies the steps that finish the work in progress. */
    private final RandomGoals goals;

    private final RandomNumbers random;

    WeightedStepDraw(
            List<OpTable> operations,
            int[] weights,
            int failsOneIn,
            Predicate<Op> allowed,
            RandomGoals goals,
            RandomNumbers random) {
        this.operations = operations;
        this.weights = weights;
        this.failsOneIn = failsOneIn;
        this.allowed = allowed;
        this.goals = goals;
        this.random = random;
    }

    /**
     * Gives each operation its weight for one run. Some are switched off at random, so that the others occur more often
     * (swarm testing). Both single operations and whole paths are switched off. A <em>path</em> is a group of
     * operations, such as all steps of migration.
     *
     * @param preset says which optional paths the run may use
     * @param favoursRaces whether the run should leave system calls and faults unfinished for long
     */
    static int[] drawWeights(Preset preset, List<OpTable> operations, boolean favoursRaces, RandomNumbers random) {
        boolean dropsSingleOperations = random.oneIn(3);
        PathSwitches paths = new PathSwitches(preset, random);
        int[] weights = new int[operations.size()];
        for (int i = 0; i < weights.length; i++) {
            OpKind kind = operations.get(i).kind();
            boolean isDropped = dropsSingleOperations && random.oneIn(8);
            if (!isDropped && !paths.isOff(kind.codePath())) {
                weights[i] = favoursRaces ? Weights.weightFavouringRaces(kind) : Weights.defaultWeight(kind);
            }
        }
        return weights;
    }

    /**
     * Draws operations by their weights, each at most once, until an operation has an enabled step that is worth
     * taking. Otherwise returns a step that finishes work in progress, or else the first enabled step, or else null.
     *
     * @param m the specification's current state
     * @param inCall whether some process has begun a system call or a page fault, and has not finished it
     */
    @Nullable
    Op draw(Machine m, boolean inCall) {
        Lottery lottery = new Lottery(weightsOfPossibleOperations(inCall));
        boolean mayFail = random.oneIn(failsOneIn);
        Op firstEnabled = null;
        while (!lottery.isEmpty()) {
            OpTable operation = operations.get(lottery.drawAndRemove(random));
            Op step = operation.findEnabledStep(m, allowed, mayFail, random);
            if (step == null) {
                continue;
            }
            if (isWorthTaking(step, m)) {
                return step;
            }
            if (firstEnabled == null) {
                firstEnabled = step;
            }
        }
        // No step was worth taking. Finish some work in progress, or else take the first enabled step after all.
        Op finishing = goals.finishAllWork().next(m);
        return finishing == null ? firstEnabled : finishing;
    }

    /** A copy of the weights. While no process is in a call, the operations that continue a call get weight 0. */
    private int[] weightsOfPossibleOperations(boolean inCall) {
        int[] copy = new int[weights.length];
        for (int i = 0; i < copy.length; i++) {
            boolean isPossible = inCall || !operations.get(i).continuesCall();
            copy[i] = isPossible ? weights[i] : 0;
        }
        return copy;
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
        boolean hasEffect =
                outcome.result() instanceof Result.Failed || !outcome.machine().equals(m);
        return hasEffect || random.oneIn(UNCHANGED_ONE_IN);
    }

    /** If the preset allows all optional paths, tosses a coin for each of them to switch it off. */
    private static final class PathSwitches {
        private final boolean allowsAllPaths;
        private final RandomNumbers random;
        private final Map<String, Boolean> isOffByPath = new HashMap<>();

        PathSwitches(Preset preset, RandomNumbers random) {
            this.allowsAllPaths = preset.paths().equals(Preset.OPTIONAL_PATHS);
            this.random = random;
        }

        boolean isOff(String path) {
            boolean mayBeOff = allowsAllPaths && Preset.OPTIONAL_PATHS.contains(path);
            return mayBeOff && isOffByPath.computeIfAbsent(path, _ -> random.nextBoolean());
        }
    }

    /**
     * Draws indexes by weight, each at most once. A weight is a number of consecutive tickets. With the weights 2, 0
     * and 3, index 0 holds tickets 0 and 1, and index 2 holds tickets 2 to 4.
     */
    private static final class Lottery {
        private final int[] ticketCounts;
        private int total;

        Lottery(int[] ticketCounts) {
            this.ticketCounts = ticketCounts;
            for (int count : ticketCounts) {
                total += count;
            }
        }

        boolean isEmpty() {
            return total == 0;
        }

        int drawAndRemove(RandomNumbers random) {
            int ticket = random.nextInt(total);
            int index = 0;
            while (ticket >= ticketCounts[index]) {
                ticket -= ticketCounts[index];
                index++;
            }
            total -= ticketCounts[index];
            ticketCounts[index] = 0;
            return index;
        }
    }
}
