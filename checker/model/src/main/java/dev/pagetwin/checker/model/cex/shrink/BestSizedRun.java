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
 * The {@link SizeShrinker}'s smallest failing run so far. A run's size is its steps times the PTEs, frames, slots and
 * shmem pages of its machine.
 */
final class BestSizedRun {
    /** The gain that renews the budget. So renewals grow only with the logarithm of the size. */
    private static final int REQUIRED_GAIN_PERCENT = 20;

    /** Comparing whole states is slow, so it is done only in a candidate's last steps. */
    private static final int LAST_STEPS_COMPARED = 4;

    private final Design design;

    private final Compare compare;

    private final FailureIdentity wantedFailure;

    private final Predicate<Op> allowed;

    private final Stop stop;

    private final ShrinkWorkBudget budget;

    private SizedRun best;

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

    long adoptions() {
        return adoptions;
    }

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
     * Adopts a candidate with the wanted failure, without the steps that the specification now rejects. Returns whether
     * it did.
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

    private List<Op> withoutRejectedSteps(Bounds bounds, Run run) {
        List<Op> rest = CandidateRunner.stepsNotRejected(run);
        Run shorterRun = rest.size() < run.ops().size() ? runIfSameFailure(new SizedRun(bounds, rest)) : null;
        return shorterRun == null ? run.ops() : shorterRun.ops();
    }

    private static long sizeOf(SizedRun run) {
        return (long) run.ops().size() * ModelSize.stateEntries(run.bounds());
    }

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

    /** A failure that also occurs without the design's patch is another bug, and does not count. */
    boolean hasWantedFailure(Bounds bounds, Run run) {
        return wantedFailure.matches(run.divergence()) && !design.failsWithoutPatch(bounds, compare, run);
    }
}
