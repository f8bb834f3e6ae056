package dev.pagetwin.checker.model.cex.shrink;

import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.spec.Bounds;

/**
 * Limits the {@link SizeShrinker}'s effort, which is estimated and not timed, so that every host gets the same result.
 * The unit of work is the comparison of one entry of the state, such as a PTE.
 */
final class ShrinkWorkBudget {
    /** The work between two renewals: some seconds. */
    private static final long FULL_BUDGET = 80_000_000;

    /** The work of taking a step, apart from comparing the states. */
    private static final int STEP_WORK = 100;

    /** The additional work of comparing a page frame on a large machine. */
    private static final int FRAME_WORK = 2;

    /** Only quick checks follow a brief step. They cost about 1/16 of a full comparison. */
    private static final int BRIEF_STEPS_PER_COMPARISON = 16;

    private static final int GRANULES_PER_UNIT = 16;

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

    void charge(Bounds bounds, int steps, int briefSteps) {
        long comparisonWork = ModelSize.stateEntries(bounds) + bounds.granules() / GRANULES_PER_UNIT;
        if (ModelSize.isLarge(bounds)) {
            // A frame costs several times as much as an empty PTE or slot, and more still as the folio order grows.
            comparisonWork += (long) bounds.pages() * (FRAME_WORK + bounds.order());
        }
        long briefWork = briefSteps * comparisonWork / BRIEF_STEPS_PER_COMPARISON;
        long thoroughWork = (steps - briefSteps) * comparisonWork;
        long work = (long) steps * STEP_WORK + briefWork + thoroughWork;
        // stepCost() says how many times slower than usual the design is, for example if it is written in C.
        boolean countsDesignSpeed = ModelSize.isLarge(bounds) || bounds.granules() > SizeShrinker.TINY_GRANULES;
        workLeft -= countsDesignSpeed ? work * design.stepCost() : work;
    }
}
