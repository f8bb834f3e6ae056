package dev.pagetwin.checker.model.twin;

import dev.pagetwin.spec.invariant.Liveness;
import dev.pagetwin.spec.op.Op;
import java.util.List;

/**
 * Why the progress check of a state did not succeed.
 *
 * @param isProven false if the check gave up at its limit, which is no failure of the design
 */
public record Stall(Liveness property, Difference difference, boolean isProven, List<Op> steps) {
    /** The failure of a run that reaches the state with this step, counted from 1. */
    public Divergence toDivergence(int step) {
        return new Divergence(FailureClass.PROGRESS, step, List.of(difference), List.of(property.property()));
    }

    public String text() {
        return "breaks " + property.property() + ": " + difference.words();
    }
}
