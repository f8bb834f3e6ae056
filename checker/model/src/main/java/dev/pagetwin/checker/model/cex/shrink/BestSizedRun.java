package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import java.util.List;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Holds the smallest failing run that the {@link SizeShrinker} has so far. Each edit of that run yields a
 * <em>candidate</em>, which {@link #offer} runs and adopts if it still has the same failure.
 *
 * <p>The <em>size</em> of a run is its number of steps times the entries (PTEs, frames, slots and so on) of its
 * machine. This class charges each candidate to the budget, and renews the budget whenever the size has clearly fallen.
 */
final class BestSizedRun {
    /**
     * A run counts as clearly smaller once its size (steps times entries) has fallen by a fifth. The budget is renewed
     * only then, so the number of renewals grows only with the logarithm of the size.
     */
    private static final int PROGRESS_ONE_IN = 5;

    /** The number of final steps of a candidate that get every check. The steps before them get only quick checks. */
    private static final int THOROUGH_STEPS = 4;

    /** The implementation under test. */
    private final Design design;

    /** What is compared with the specification after each step. */
    private final Compare compare;

    private final FailureIdentity wantedFailure;

    /** The operations that a candidate may use. */
    private final Predicate<Op> allowed;

    private final Stop stop;
    private final ShrinkWorkBudget budget;

    private SizedRun best;

    /** The size of the best run when it last became clearly smaller. */
    private long sizeAtLastProgress;

    BestSizedRun(
            SizedRun failing,
            Design design,
            Compare compare,
            FailureIdentity wantedFailure,
            Predicate<Op> allowed,
            Stop stop,
            ShrinkWorkBudget budget) {
        this.best = failing;
        this.sizeAtLastProgress = sizeOf(failing);
        this.design = design;
        this.compare = compare;
        this.wantedFailure = wantedFailure;
        this.allowed = allowed;
        this.stop = stop;
        this.budget = budget;
    }

    /** The best run so far. Each adopted candidate makes this a new object. */
    SizedRun run() {
        return best;
    }

    Bounds bounds() {
        return best.bounds();
    }

    List<Op> ops() {
        return best.ops();
    }

    /**
     * Makes a candidate the best run if it has the wanted failure, and returns whether it did. An edit can make later
     * steps impossible, so that the specification <em>rejects</em> them. These steps are dropped too.
     */
    boolean offer(SizedRun candidate) {
        Run run = candidate.equals(best) ? null : runIfSameFailure(candidate);
        if (run == null) {
            return false;
        }
        best = new SizedRun(candidate.bounds(), withoutRejectedSteps(candidate.bounds(), run));
        boolean isClearlySmaller = sizeOf(best) < sizeAtLastProgress - sizeAtLastProgress / PROGRESS_ONE_IN;
        if (isClearlySmaller) {
            sizeAtLastProgress = sizeOf(best);
            budget.renew();
        }
        return true;
    }

    /** The steps of a failing run without the rejected steps, if they still fail; otherwise all its steps. */
    private List<Op> withoutRejectedSteps(Bounds bounds, Run run) {
        List<Op> effective = BestRun.withoutRejected(run);
        Run stripped = effective.size() < run.ops().size() ? runIfSameFailure(new SizedRun(bounds, effective)) : null;
        return stripped == null ? run.ops() : stripped.ops();
    }

    private static long sizeOf(SizedRun run) {
        return (long) run.ops().size() * ModelSize.stateEntries(run.bounds());
    }

    /** Runs a candidate if the budget allows. Returns null unless it has the wanted failure. */
    private @Nullable Run runIfSameFailure(SizedRun candidate) {
        if (stop.shouldStop()) {
            budget.useUp();
        }
        List<Op> ops = candidate.ops();
        if (!budget.hasWorkLeft() || !ops.stream().allMatch(allowed)) {
            return null;
        }

        int briefSteps = Math.max(0, ops.size() - THOROUGH_STEPS);
        budget.charge(candidate.bounds(), ops.size(), briefSteps);
        try {
            Run run = Run.of(candidate.bounds(), design, compare, ops, briefSteps);
            return hasWantedFailure(candidate.bounds(), run) ? run : null;
        } catch (BadInput e) {
            // The design does not boot at this size, so the failure cannot be shown there.
            return null;
        }
    }

    /**
     * Whether the run has the wanted failure. If the design is a patch, a failure that also occurs without the patch is
     * another bug, and does not count.
     */
    boolean hasWantedFailure(Bounds bounds, Run run) {
        return wantedFailure.matches(run.divergence()) && !design.failsWithoutPatch(bounds, compare, run);
    }
}
