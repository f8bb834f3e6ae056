package dev.pagetwin.checker.model.twin;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** A finished run: the steps up to any failure, the specification's results, and the failure or null. */
public record Run(
        List<Op> ops, List<Result> results, @Nullable Divergence divergence) {
    /** Takes exactly these steps, without the cleanup. So it can confirm a failure, but may miss a later one. */
    public static Run of(Bounds bounds, Design design, Compare compare, List<Op> ops) {
        Run run = take(ops, boot(bounds, design, compare).withReplayLength(ops.size()));
        if (run.divergence() == null) {
            return run;
        }
        // A long replay compares whole states only at intervals. If it did just before, this is the first wrong step.
        int failingStep = run.ops().size();
        if (ModelSize.comparesInReplay(bounds, failingStep - 1, ops.size())) {
            return run;
        }
        // Otherwise the states may have differed earlier. Run again, and compare after each step of the last interval.
        int uncomparedSteps = failingStep - ModelSize.stepsPerComparison(bounds);
        return of(bounds, design, compare, run.ops(), uncomparedSteps);
    }

    /**
     * Like {@link #of(Bounds, Design, Compare, List)}, but skips the comparison of the whole states in the first {@code
     * uncomparedSteps} steps, and makes it after each later step.
     */
    public static Run of(Bounds bounds, Design design, Compare compare, List<Op> ops, int uncomparedSteps) {
        return take(ops, boot(bounds, design, compare).comparingAt(number -> number > uncomparedSteps));
    }

    private static LiveRun boot(Bounds bounds, Design design, Compare compare) {
        return new LiveRun(new Twin(bounds, design, compare, RunObserver.NONE));
    }

    private static Run take(List<Op> ops, LiveRun run) {
        ops.forEach(run::take);
        return run.recorded();
    }

    /** @throws IllegalStateException if it has passed */
    public Divergence failure() {
        if (divergence == null) {
            throw new IllegalStateException("the run has not failed");
        }
        return divergence;
    }

    /** Runs the steps of an earlier run again, and writes whatever the design prints meanwhile to standard error. */
    public static void showOutput(Bounds bounds, Design design, Compare compare, List<Op> ops) {
        // The progress check runs extra steps, whose output must not be shown.
        Compare withoutProgress = compare == Compare.PROGRESS ? Compare.REFINEMENT : compare;
        design.probe().showOutputOf(() -> of(bounds, design, withoutProgress, ops));
    }
}
