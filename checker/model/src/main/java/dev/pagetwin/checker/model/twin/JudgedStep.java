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
 * @param differs whether the step has passed by another choice than the reference's
 * @param divergence the failure, or null
 */
public record JudgedStep(
        Outcome outcome, boolean differs, @Nullable Divergence divergence) {
    static JudgedStep passed(Result result, Machine after, boolean differs) {
        return new JudgedStep(new Outcome(result, after), differs, null);
    }

    static JudgedStep failed(Outcome allowed, Divergence divergence) {
        return new JudgedStep(allowed, /* differs= */ false, divergence);
    }

    /**
     * Returns this step as a failed one, with {@code further} differences listed before any that it already has.
     *
     * @param number the step's number, from 1
     */
    JudgedStep failedBy(List<Difference> further, int number) {
        Divergence own = divergence;
        List<Difference> differences = new ArrayList<>(further);
        if (own != null) {
            differences.addAll(own.differences());
        }
        return failed(outcome, Divergence.of(number, differences, own == null ? List.of() : own.broken()));
    }
}
