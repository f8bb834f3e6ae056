package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.List;
import java.util.function.Predicate;

/**
 * Shrinks a failing run that is too long or too large for the {@link Minimiser}. Call {@link #shrinkMachine}, which
 * makes large cuts, and then {@link #minimiseSteps}.
 */
public final class SizeShrinker {
    /** In a longer run, editing single steps takes minutes and makes it no easier to read. */
    public static final int LONG_RUN = 150;

    // A machine needs no shrinking if it is within both of these limits.

    /** The limit on the sum of PTEs, frames, swap slots and shmem pages. */
    private static final int TINY_ENTRIES = 32;

    static final int TINY_GRANULES = 4;

    private final Design design;

    private final Compare compare;

    private final FailureIdentity wantedFailure;
    private final Predicate<Op> allowed;

    private final Stop stop;

    private final ShrinkWorkBudget budget;

    private final BestSizedRun best;

    public SizeShrinker(
            SizedRun failing,
            Design design,
            Compare compare,
            FailureIdentity wantedFailure,
            Predicate<Op> allowed,
            Stop stop) {
        this.budget = new ShrinkWorkBudget(design);
        this.best = new BestSizedRun(failing, design, compare, wantedFailure, allowed, stop, budget);
        this.design = design;
        this.compare = compare;
        this.wantedFailure = wantedFailure;
        this.allowed = allowed;
        this.stop = stop;
    }

    public static boolean appliesTo(Bounds bounds, int steps) {
        return steps > LONG_RUN || ModelSize.stateEntries(bounds) > TINY_ENTRIES || bounds.granules() > TINY_GRANULES;
    }

    /** To save time, states are compared only in the last few steps. So a full replay may fail at an earlier step. */
    public SizedRun shrinkMachine() {
        tryWithoutRaces();
        trySynchronousSwapDevice();
        // While the machine is still huge, trying to drop steps can spend the whole budget. So the first round gets a
        // new budget for shrinking the machine, which makes all later runs cheap.
        boolean hasShrunk = shrinkStepsThenMachine(/* renewsBudgetInBetween= */ true);
        while (hasShrunk) {
            hasShrunk = shrinkStepsThenMachine(/* renewsBudgetInBetween= */ false);
        }
        return best.run();
    }

    /** With a synchronous swap device, a swap-out takes two steps fewer. */
    private void trySynchronousSwapDevice() {
        // Up to a certain size, a machine is a named configuration, such as "tiny-swap", and must keep its device.
        // Larger machines got their device at random.
        boolean mayChangeDevice = ModelSize.isLarge(best.bounds());
        if (mayChangeDevice) {
            best.offer(best.run().onSynchronousDevice());
        }
    }

    private void tryWithoutRaces() {
        best.offer(best.run().withRaceOnlyInLastStep());
        List<Op> withoutRaces = best.ops().stream().map(Raced::withoutRace).toList();
        best.offer(new SizedRun(best.bounds(), withoutRaces));
    }

    private boolean shrinkStepsThenMachine(boolean renewsBudgetInBetween) {
        long adoptionsBefore = best.adoptions();
        StepGroupRemover stepRemover = new StepGroupRemover(best, budget);
        stepRemover.tryCoarseEdits();
        if (renewsBudgetInBetween) {
            budget.renew();
        }
        new MachineShrinker(best, budget, design).shrinkMachine();
        if (best.adoptions() == adoptionsBefore) {
            // These small cuts can use up the budget without any gain, so they are the last resort.
            stepRemover.dropSingleGroups();
        }
        return best.adoptions() > adoptionsBefore;
    }

    /**
     * A run still longer than {@link #LONG_RUN} gets no budget, so the minimiser only checks that it fails.
     *
     * @throws Unsupported if the failure of a user's class does not repeat. Other designs throw {@code NotRepeated}
     */
    public MinimisedRun minimiseSteps() {
        Bounds bounds = best.bounds();
        if (best.ops().size() > LONG_RUN) {
            budget.useUp();
        } else {
            budget.renew();
        }
        ShrinkBudget minimiserBudget = ShrinkBudget.DEFAULT.withStop(() -> !budget.hasWorkLeft() || stop.shouldStop());
        try {
            return Minimiser.minimise(
                    bounds, best.ops(), wantedFailure, ops -> runForMinimiser(bounds, ops), minimiserBudget);
        } catch (NoFailureToShrink _) {
            // These steps have failed before, and now they do not.
            throw design.exceptionForUnrepeatedFailure();
        }
    }

    private Run runForMinimiser(Bounds bounds, List<Op> ops) {
        int uncomparedSteps = 0;
        budget.charge(bounds, ops.size(), uncomparedSteps);
        Run run = Run.of(bounds, design, compare, ops.stream().filter(allowed).toList());
        // This test is stricter than the minimiser's own: it also rules out a failure that occurs without the patch
        // under test. So hide any other failure from the minimiser.
        return best.hasWantedFailure(bounds, run) ? run : asPassed(run);
    }

    private static Run asPassed(Run run) {
        return new Run(run.ops(), run.results(), /* divergence= */ null);
    }
}
