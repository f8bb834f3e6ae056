package dev.pagetwin.checker.model.twin;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The result of running a list of operations.
 *
 * @param ops the operations executed, up to and including any failing one
 * @param results the specification's result for each
 * @param divergence the failure at the last operation, or null
 */
public record Run(
        List<Op> ops, List<Result> results, @Nullable Divergence divergence) {
    /**
     * Takes exactly these steps from boot, up to the first divergence. Without the cleanup this can confirm a failure,
     * but is no PASS.
     */
    public static Run of(Bounds bounds, Design design, Compare compare, List<Op> ops) {
        Run run = take(ops, boot(bounds, design, compare).preparedForReplay(ops.size()));
        int end = run.ops().size();
        if (run.divergence() == null || ModelSize.comparesInReplay(bounds, end - 1, ops.size())) {
            return run;
        }
        // A long replay compares the states only now and then, so they may have differed since the last comparison.
        // Run again, and compare after each step from there on.
        return of(bounds, design, compare, run.ops(), end - ModelSize.stepsPerComparison(bounds));
    }

    /**
     * Like {@link #of(Bounds, Design, Compare, List)}, but the first {@code briefSteps} steps do not compare the whole
     * states.
     */
    public static Run of(Bounds bounds, Design design, Compare compare, List<Op> ops, int briefSteps) {
        return take(ops, boot(bounds, design, compare).comparingAt(number -> number > briefSteps));
    }

    private static LiveRun boot(Bounds bounds, Design design, Compare compare) {
        return new LiveRun(new Twin(bounds, design, compare, RunObserver.NONE));
    }

    private static Run take(List<Op> ops, LiveRun run) {
        ops.forEach(run::take);
        return run.recorded();
    }

    /**
     * The divergence of a run that is known to have failed.
     *
     * @throws IllegalStateException if it has passed
     */
    public Divergence failure() {
        if (divergence == null) {
            throw new IllegalStateException("the run has not failed");
        }
        return divergence;
    }

    /** Repeats steps that have run in this process, and writes what the design prints in them to standard error. */
    public static void showOutput(Bounds bounds, Design design, Compare compare, List<Op> ops) {
        // The progress check would take steps of its own.
        Compare withoutProgress = compare == Compare.PROGRESS ? Compare.REFINEMENT : compare;
        design.probe().showOutputOf(() -> of(bounds, design, withoutProgress, ops));
    }
}
