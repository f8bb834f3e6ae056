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
 * Holds the smallest failing run that the {@link SizeShrinker} has found so far. That is a {@link SizedRun}: the steps
 * together with the sizes of their machine, since both get shrunk. Each edit of that run yields a <em>candidate</em>,
 * which {@link #offer} runs and adopts if it still has the same failure.
 *
 * <p>Running a candidate uses up some of a budget of work. The budget is renewed whenever the best run has become
 * clearly smaller. The <em>size</em> of a run is its number of steps times the number of PTEs, frames, swap slots and
 * shmem pages in its simulated machine.
 */
final class BestSizedRun {
    /**
     * The budget is renewed once the size has fallen by this much. So the number of renewals grows only with the
     * logarithm of the size.
     */
    private static final int REQUIRED_GAIN_PERCENT = 20;

    /** Comparing the whole states of the two models is slow. So that is done only in a candidate's last few steps. */
    private static final int LAST_STEPS_COMPARED = 4;

    /** The implementation under test. */
    private final Design design;

    /** What is compared with the specification after each step. */
    private final Compare compare;

    private final FailureIdentity wantedFailure;

    /** The operations that a candidate may use. */
    private final Predicate<Op> allowed;

    /** Signals that shrinking has been cancelled. */
    private final Stop stop;

    private final ShrinkWorkBudget budget;

    private SizedRun best;

    /** The size of the best run when it last became clearly smaller. */
    private long sizeAtLastProgress;

    private long adoptions;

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

    /** How many candidates have been adopted so far. */
    long adoptions() {
        return adoptions;
    }

    /** The best run so far. */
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
        adoptions++;
        long requiredGain = sizeAtLastProgress * REQUIRED_GAIN_PERCENT / 100;
        boolean isClearlySmaller = sizeOf(best) < sizeAtLastProgress - requiredGain;
        if (isClearlySmaller) {
            sizeAtLastProgress = sizeOf(best);
            budget.renew();
        }
        return true;
    }

    /** Returns the steps of a failing run without the rejected steps. If that loses the failure, returns all steps. */
    private List<Op> withoutRejectedSteps(Bounds bounds, Run run) {
        List<Op> rest = CandidateRunner.stepsNotRejected(run);
        Run shorterRun = rest.size() < run.ops().size() ? runIfSameFailure(new SizedRun(bounds, rest)) : null;
        return shorterRun == null ? run.ops() : shorterRun.ops();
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

        int uncomparedSteps = Math.max(0, ops.size() - LAST_STEPS_COMPARED);
        budget.charge(candidate.bounds(), ops.size(), uncomparedSteps);
        try {
            Run run = Run.of(candidate.bounds(), design, compare, ops, uncomparedSteps);
            return hasWantedFailure(candidate.bounds(), run) ? run : null;
        } catch (BadInput _) {
            // The implementation does not boot at this size, so the failure cannot be shown there.
            return null;
        }
    }

    /**
     * Whether the run has the wanted failure. If the implementation is patched code, a failure that also occurs without
     * the patch is another bug, and does not count.
     */
    boolean hasWantedFailure(Bounds bounds, Run run) {
        return wantedFailure.matches(run.divergence()) && !design.failsWithoutPatch(bounds, compare, run);
    }
}
