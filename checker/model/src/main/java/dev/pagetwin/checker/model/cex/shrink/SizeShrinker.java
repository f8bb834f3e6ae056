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
 * Shrinks a failing run that is long, or needs a large simulated machine. The {@link Minimiser} edits single steps, and
 * is too slow for such a run. So the caller goes through two stages:
 *
 * <ol>
 *   <li>{@link #shrinkMachine} makes large cuts. {@link StepGroupRemover} drops whole groups of steps, such as all
 *       steps on one address, and {@link MachineShrinker} makes the machine smaller.
 *   <li>{@link #minimiseSteps} hands the rest to the minimiser.
 * </ol>
 *
 * <p>{@link BestSizedRun} keeps an edited run only if it still has the same failure, and {@link ShrinkWorkBudget}
 * limits the effort.
 */
public final class SizeShrinker {
    /**
     * In a run with more steps than this, changing single steps and arguments takes minutes and makes the run no easier
     * to read.
     */
    public static final int LONG_RUN = 150;

    // A machine needs no shrinking if it is within both of these limits.

    /** The limit on the sum of PTEs, frames, swap slots and shmem pages. */
    private static final int TINY_ENTRIES = 32;

    /** The limit on tags per page (granules). */
    static final int TINY_GRANULES = 4;

    /** The implementation under test. */
    private final Design design;

    /** What is compared with the specification after each step. */
    private final Compare compare;

    private final FailureIdentity wantedFailure;
    private final Predicate<Op> allowed;

    /** Signals that shrinking has been cancelled. */
    private final Stop stop;

    private final ShrinkWorkBudget budget;

    /** The smallest failing run so far. Its {@code offer} adopts an edited run, if that has the same failure. */
    private final BestSizedRun best;

    /** @param allowed the operations that the result may use */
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

    /** Whether a run is large or long enough to need {@link #shrinkMachine}. */
    public static boolean appliesTo(Bounds bounds, int steps) {
        return steps > LONG_RUN || ModelSize.stateEntries(bounds) > TINY_ENTRIES || bounds.granules() > TINY_GRANULES;
    }

    /**
     * Returns the smallest run that was found, which has the same failure at its last step. To save time, the states of
     * the two models are compared only in the last few steps. So a full replay may find the failure at an earlier step.
     */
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

    /** A <em>race</em> is an action of another CPU in the middle of a step. The failure may need none of them. */
    private void tryWithoutRaces() {
        best.offer(best.run().withRaceOnlyInLastStep());
        List<Op> withoutRaces = best.ops().stream().map(Raced::withoutRace).toList();
        best.offer(new SizedRun(best.bounds(), withoutRaces));
    }

    /** Tries each kind of cut once, and returns whether the run has shrunk. */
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
     * Runs the {@link Minimiser} on the best run so far, with a fresh budget. A run that is still longer than
     * {@link #LONG_RUN} gets no budget, so the minimiser only checks that it fails.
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
            // These steps have failed before, and now they do not. The design knows how to report that.
            throw design.exceptionForUnrepeatedFailure();
        }
    }

    /** Runs a list of steps that the minimiser proposes, without those that are not {@link #allowed}. */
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
