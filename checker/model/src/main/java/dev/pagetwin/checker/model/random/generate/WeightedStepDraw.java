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

/** Draws an operation by its weight, and then arguments with which the specification accepts it. */
final class WeightedStepDraw {
    /** Loads change nothing and are nearly always enabled, so they would otherwise fill half of a run. */
    private static final int UNCHANGED_ONE_IN = 6;

    /** Interfering between two steps of a task can take several steps, so the window must stay open for a while. */
    private static final int CLOSES_ONE_IN = 8;

    private final List<OpTable> operations;

    /** The weight of each of the operations; 0 if it is switched off in this run. */
    private final int[] weights;

    private final int failsOneIn;

    private final Predicate<Op> allowed;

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

    /** Switches some operations and paths off at random, so that the others occur more often (swarm testing). */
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

    /** Falls back on a step that finishes work in progress, then on the first enabled step, and then on null. */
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
        Op finishing = goals.finishAllWork().next(m);
        return finishing == null ? firstEnabled : finishing;
    }

    private int[] weightsOfPossibleOperations(boolean inCall) {
        int[] copy = new int[weights.length];
        for (int i = 0; i < copy.length; i++) {
            boolean isPossible = inCall || !operations.get(i).continuesCall();
            copy[i] = isPossible ? weights[i] : 0;
        }
        return copy;
    }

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

    /** Draws indexes by weight, each at most once. */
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
