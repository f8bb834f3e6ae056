package dev.pagetwin.checker.model.twin;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What the {@link StepChecker} has decided about a step.
 *
 * @param outcome the specification's result and state, with the design's choices unless the step has failed
 * @param differsFromReference whether the step has passed, but by another legal choice than the reference
 *     implementation's
 */
public record JudgedStep(
        Outcome outcome,
        boolean differsFromReference,
        @Nullable Divergence divergence) {
    static JudgedStep passed(Result result, Machine after, boolean differsFromReference) {
        return new JudgedStep(new Outcome(result, after), differsFromReference, /* divergence= */ null);
    }

    static JudgedStep failed(Outcome allowed, Divergence divergence) {
        return new JudgedStep(allowed, /* differsFromReference= */ false, divergence);
    }

    /** Returns this step as a failed one, with {@code further} differences first. {@code number} counts from 1. */
    JudgedStep withDifferences(List<Difference> further, int number) {
        Divergence ownFailure = divergence;
        List<Difference> differences = new ArrayList<>(further);
        if (ownFailure != null) {
            differences.addAll(ownFailure.differences());
        }
        List<String> broken = ownFailure == null ? List.of() : ownFailure.broken();
        return failed(outcome, Divergence.of(number, differences, broken));
    }
}
