package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.spec.Bounds;

/**
 * Limits the effort of the {@link SizeShrinker}. The effort is estimated and not timed, so that every host gets the
 * same result. The unit of <em>work</em> is the comparison of one <em>entry</em> of the machine's state, such as a PTE
 * or a swap slot. Each run of a candidate is charged, and the budget is renewed when shrinking has made clear progress.
 */
final class ShrinkWorkBudget {
    /** The work that shrinking may do between two renewals. It takes some seconds. */
    private static final long FULL_BUDGET = 80_000_000;

    /** The work of taking a step, apart from comparing the states. */
    private static final int STEP_WORK = 100;

    /** The additional work of comparing a page frame on a large machine. */
    private static final int FRAME_WORK = 2;

    /** A step is <em>brief</em> if only quick checks follow it. Those checks look at about 1/16 of the entries. */
    private static final int BRIEF_ONE_IN = 16;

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
        // The work of one full comparison. The granules of a page add a small share to the entries.
        long comparisonWork = ModelSize.stateEntries(bounds) + bounds.granules() / BRIEF_ONE_IN;
        if (ModelSize.isLarge(bounds)) {
            // Frames cost several times as much as empty PTEs and slots, the more so in large folios.
            comparisonWork += (long) bounds.pages() * (FRAME_WORK + bounds.order());
        }
        long briefWork = briefSteps * comparisonWork / BRIEF_ONE_IN;
        long thoroughWork = (steps - briefSteps) * comparisonWork;
        long work = (long) steps * STEP_WORK + briefWork + thoroughWork;
        // stepCost() is the factor by which the design is slower than usual, for example because it is written in C.
        // The factor is applied only on a large machine or with many granules.
        boolean countsDesignSpeed = ModelSize.isLarge(bounds) || bounds.granules() > SizeShrinker.TINY_GRANULES;
        workLeft -= countsDesignSpeed ? work * design.stepCost() : work;
    }
}
