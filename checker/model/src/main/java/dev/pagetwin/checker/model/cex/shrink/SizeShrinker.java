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
 * The first stage of shrinking, for a failing run that is long or needs a large simulated machine. The second stage,
 * the {@link Minimiser}, edits single steps and is too slow for such runs. The shrunk run also shows how large a
 * machine the bug needs.
 *
 * <p>{@link #shrink} first tries to remove the <em>races</em>, which are actions of another CPU in the middle of a
 * step. Then it repeats two things until neither helps:
 *
 * <ol>
 *   <li>{@link StepGroupRemover} drops whole groups of steps, such as all steps on one address.
 *   <li>{@link MachineShrinker} renumbers processes, addresses, frames and slots, and lowers the machine's sizes (its
 *       <em>bounds</em>).
 * </ol>
 *
 * <p>{@link BestSizedRun} keeps an edited run only if it still has the same failure, and {@link ShrinkWorkBudget}
 * limits the effort. After {@link #shrink}, the caller runs the second stage with {@link #minimise}.
 */
public final class SizeShrinker {
    /**
     * In a run with more steps than this, changing single steps and arguments takes minutes and makes the run no easier
     * to read.
     */
    public static final int LONG_RUN = 150;

    /**
     * A machine needs no shrinking if it has at most {@code TINY_ENTRIES} PTEs, frames, slots and so on, and at most
     * {@code TINY_GRANULES} tags per page.
     */
    private static final int TINY_ENTRIES = 32;

    /** The limit on tags per page (granules) for a machine that needs no shrinking. */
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

    /** Whether a run is large or long enough for this stage. */
    public static boolean appliesTo(Bounds bounds, int steps) {
        return steps > LONG_RUN || ModelSize.stateEntries(bounds) > TINY_ENTRIES || bounds.granules() > TINY_GRANULES;
    }

    /**
     * Returns the smallest run that was found, which has the same failure at its last step. To save time, most steps
     * get only quick checks here. So a replay with every check may find the failure at an earlier step.
     */
    public SizedRun shrink() {
        best.offer(best.run().withRaceOnlyInLastStep());
        List<Op> withoutRaces = best.ops().stream().map(Raced::without).toList();
        best.offer(new SizedRun(best.bounds(), withoutRaces));
        // A synchronous swap device makes a run simpler. But a small machine is a named configuration, such as
        // "tiny-swap", and must keep its device. The device of a large machine was drawn at random, and may change.
        if (ModelSize.isLarge(best.bounds())) {
            best.offer(best.run().onSynchronousDevice());
        }
        shrinkUntilNothingHelps();
        return best.run();
    }

    private void shrinkUntilNothingHelps() {
        StepGroupRemover stepRemover = new StepGroupRemover(best, budget);
        MachineShrinker machineShrinker = new MachineShrinker(best, budget, design);
        SizedRun bestBeforePass = null;
        boolean isFirstPass = true;
        // Each accepted edit replaces the best run by a new object, so the loop ends after a pass without any.
        while (best.run() != bestBeforePass) {
            bestBeforePass = best.run();
            // Coarse edits come first. The fine edits of dropSingleGroups() can use up the budget without any gain, so
            // they run only if nothing else has helped in this pass.
            stepRemover.tryCoarseEdits();
            if (isFirstPass) {
                // On a huge machine, a few runs can spend the whole budget. Renew it, so that the machine still gets
                // shrunk, which makes all later runs cheap.
                budget.renew();
                isFirstPass = false;
            }
            machineShrinker.shrinkMachine();
            if (best.run() == bestBeforePass) {
                stepRemover.dropSingleGroups();
            }
        }
    }

    /**
     * Runs the {@link Minimiser} as the second stage, with a fresh budget of work. A run that is still longer than
     * {@link #LONG_RUN} gets a budget of zero.
     *
     * @throws Unsupported if the failure does not repeat
     */
    public MinimisedRun minimise() {
        Bounds bounds = best.bounds();
        if (best.ops().size() > LONG_RUN) {
            budget.useUp();
        } else {
            budget.renew();
        }
        // The function with which the minimiser runs a list of steps.
        Trial trial = ops -> {
            budget.charge(bounds, ops.size(), /* briefSteps= */ 0);
            Run run =
                    Run.of(bounds, design, compare, ops.stream().filter(allowed).toList());
            if (best.hasWantedFailure(bounds, run)) {
                return run;
            }
            // Hide any other failure, so that the minimiser does not follow it. A run without a divergence has passed.
            return new Run(run.ops(), run.results(), /* divergence= */ null);
        };
        try {
            return Minimiser.minimise(
                    bounds,
                    best.ops(),
                    wantedFailure,
                    trial,
                    // The minimiser stops at its own limit, or when the work is used up, or at an interrupt.
                    ShrinkBudget.DEFAULT.withStop(() -> !budget.hasWorkLeft() || stop.shouldStop()));
        } catch (NoFailureToShrink e) {
            throw design.exceptionForUnrepeatedFailure();
        }
    }
}
