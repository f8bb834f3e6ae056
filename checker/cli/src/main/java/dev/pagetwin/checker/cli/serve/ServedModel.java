package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.spec.Bounds;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What the command line has opened.
 *
 * @param bug the id of the design's seeded bug, or null
 * @param opened the step file that the page has at first
 */
public record ServedModel(Design design, @Nullable String bug, Compare compare, StepText opened, Moves moves) {
    private static final int MAX_STEPS = 1_000;

    /** A page holds the state after each step. This limits the steps times the entries of one state. */
    private static final int MAX_ENTRIES = 150_000;

    public ServedModel withMoves(Moves otherMoves) {
        return new ServedModel(design, bug, compare, opened, otherMoves);
    }

    ServedModel withDesign(Design saved) {
        return new ServedModel(saved, bug, compare, opened, moves);
    }

    /** Only a counterexample can name a seeded bug, or ask for the check of progress. */
    boolean needsCounterexample() {
        return bug != null || compare == Compare.PROGRESS;
    }

    /** The most steps that a page may have, on a machine of this size. */
    public static int maxSteps(Bounds bounds) {
        return Math.min(MAX_STEPS, MAX_ENTRIES / ModelSize.stateEntries(bounds));
    }

    /** @throws Unsupported if the steps are too many */
    static void requireFewSteps(int steps, Bounds bounds) {
        if (Math.max(1, steps) > maxSteps(bounds)) {
            throw new Unsupported("--serve: found " + steps + " steps, expected at most " + maxSteps(bounds)
                    + " on a machine of this size");
        }
    }
}
