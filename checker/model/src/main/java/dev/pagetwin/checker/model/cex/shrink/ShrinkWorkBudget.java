package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.spec.Bounds;

/**
 * Limits the effort that the {@link SizeShrinker} spends on shrinking a failing run. Each edited run that it tries is
 * charged to the budget, and the budget is renewed when shrinking has made clear progress.
 *
 * <p>The effort is estimated and not timed, so that every host gets the same result. Most of it goes into comparing the
 * states of the two models after each step. So the unit of <em>work</em> is the comparison of one <em>entry</em> of the
 * state, such as a PTE or a swap slot.
 */
final class ShrinkWorkBudget {
    /** The work that shrinking may do between two renewals. It takes some seconds. */
    private static final long FULL_BUDGET = 80_000_000;

    /** The work of taking a step, apart from comparing the states. */
    private static final int STEP_WORK = 100;

    /** The additional work of comparing a page frame on a large machine. */
    private static final int FRAME_WORK = 2;

    /** A step is <em>brief</em> if only quick checks follow it. Those checks cost about 1/16 of a full comparison. */
    private static final int BRIEF_STEPS_PER_COMPARISON = 16;

    /** A full comparison costs one more unit of work for every 16 granules (tags) that a page has. */
    private static final int GRANULES_PER_UNIT = 16;

    /** The implementation under test. */
    private final Design design;

    private long workLeft = FULL_BUDGET;

    ShrinkWorkBudget(Design design) {
        this.design = design;
    }

    boolean hasWorkLeft() {
        return workLeft > 0;
    }

    void renew() {
        workLeft = FULL_BUDGET;
    }

    void useUp() {
        workLeft = 0;
    }

    /**
     * Deducts the estimated work of one run from the budget. Of its steps, {@code briefSteps} get only quick checks.
     */
    void charge(Bounds bounds, int steps, int briefSteps) {
        // The work of one full comparison.
        long comparisonWork = ModelSize.stateEntries(bounds) + bounds.granules() / GRANULES_PER_UNIT;
        if (ModelSize.isLarge(bounds)) {
            // A frame costs several times as much as an empty PTE or slot, and more still as the folio order grows.
            comparisonWork += (long) bounds.pages() * (FRAME_WORK + bounds.order());
        }
        long briefWork = briefSteps * comparisonWork / BRIEF_STEPS_PER_COMPARISON;
        long thoroughWork = (steps - briefSteps) * comparisonWork;
        long work = (long) steps * STEP_WORK + briefWork + thoroughWork;
        // stepCost() says how many times slower than usual the implementation is, for example if it is written in C.
        // The factor is applied only on a large machine or with many granules.
        boolean countsDesignSpeed = ModelSize.isLarge(bounds) || bounds.granules() > SizeShrinker.TINY_GRANULES;
        workLeft -= countsDesignSpeed ? work * design.stepCost() : work;
    }
}
