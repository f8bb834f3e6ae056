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
import java.util.Set;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Draws an enabled step for one random run of a {@link Generator}. It first draws an <em>operation</em> (a kind of
 * step, such as mmap) by its weight, and then looks for arguments with which the specification accepts the step in the
 * current state {@code m}. Such a step is <em>enabled</em>.
 */
final class WeightedStepDraw {
    /**
     * A drawn step that changes nothing is taken with a chance of one in this number. Otherwise loads, which change
     * nothing and are nearly always enabled, would fill half of a run.
     */
    private static final int UNCHANGED_ONE_IN = 6;

    /**
     * A drawn step that closes a race window is taken with a chance of one in this number. A race window is the time
     * between two steps of one task, in which another task can interfere. The other task may need six steps for that,
     * so the window must stay open for a while.
     */
    private static final int CLOSES_ONE_IN = 8;

    /** One table for each operation. A table holds the possible values of each argument. */
    private final List<OpTable> tables;

    /** The weight of each of the tables; 0 if its operation is off in this run. */
    private final int[] weights;

    /** One in so many draws may choose a step with an injected failure, such as a failed allocation. */
    private final int failsOneIn;

    /** Accepts the steps that the user allows in this run. */
    private final Predicate<Op> allowed;

    /** Supplies the steps that finish the work in progress. */
    private final RandomGoals goals;

    private final RandomNumbers random;

    WeightedStepDraw(
            List<OpTable> tables,
            int[] weights,
            int failsOneIn,
            Predicate<Op> allowed,
            RandomGoals goals,
            RandomNumbers random) {
        this.tables = tables;
        this.weights = weights;
        this.failsOneIn = failsOneIn;
        this.allowed = allowed;
        this.goals = goals;
        this.random = random;
    }

    /**
     * Gives each table its weight for one run. Some operations are switched off at random, so that the others occur
     * more often (swarm testing).
     *
     * @param preset says which groups of operations the run may use
     * @param favoursRaces whether the run should leave system calls and faults unfinished for long
     */
    static int[] drawWeights(Preset preset, List<OpTable> tables, boolean favoursRaces, RandomNumbers random) {
        int[] weights = new int[tables.size()];
        // A third of the runs switch off some single operations.
        boolean dropsOperations = random.oneIn(3);
        // A path is a group of operations, such as all steps of migration. If the preset allows every optional path,
        // then the run switches off each of these paths with a chance of one half.
        Set<String> optionalPaths = Preset.OPTIONAL_PATHS;
        boolean dropsPaths = preset.paths().equals(optionalPaths);
        // The coin is tossed once for each path, and this map remembers the result.
        Map<String, Boolean> droppedPaths = new HashMap<>();
        for (int i = 0; i < weights.length; i++) {
            OpKind kind = tables.get(i).kind();
            if (dropsOperations && random.oneIn(8)) {
                // The weight stays 0, which switches the operation off.
                continue;
            }
            boolean mayDropPath = dropsPaths && optionalPaths.contains(kind.path());
            boolean isPathDropped =
                    mayDropPath && droppedPaths.computeIfAbsent(kind.path(), path -> random.nextBoolean());
            if (!isPathDropped) {
                weights[i] = favoursRaces ? Weights.weightFavouringRaces(kind) : Weights.defaultWeight(kind);
            }
        }
        return weights;
    }

    /**
     * Draws operations by their weights, each at most once, until an operation has an enabled step that is worth
     * taking. Returns null if no step is enabled.
     *
     * @param inCall whether some process has begun a system call or a page fault, and has not finished it
     */
    @Nullable
    Op draw(Machine m, boolean inCall) {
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
            int drawn = indexOfTicket(remainingWeights, random.nextInt(total));
            // This is a random enabled step of the operation, or null if none was found.
            Op op = tables.get(drawn).findEnabledStep(m, allowed, mayFail, random);
            if (op != null && isWorthTaking(op, m)) {
                return op;
            }
            if (firstEnabled == null) {
                firstEnabled = op;
            }
            total -= remainingWeights[drawn];
            remainingWeights[drawn] = 0;
        }
        // No step was worth taking. Finish some work in progress, or else take the first enabled step after all.
        Op finishing = goals.finishAllWork().next(m);
        return finishing == null ? firstEnabled : finishing;
    }

    /**
     * Treats each weight as that many consecutive lottery tickets, and returns the index that holds the given ticket.
     * With the weights 2, 0 and 3, index 0 holds tickets 0 and 1, and index 2 holds tickets 2 to 4.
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
        boolean hasEffect =
                outcome.result() instanceof Result.Failed || !outcome.machine().equals(m);
        return hasEffect || random.oneIn(UNCHANGED_ONE_IN);
    }
}
