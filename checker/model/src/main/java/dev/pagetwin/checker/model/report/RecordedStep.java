package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.code.TracedStep;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One step of a {@link RecordedRun}.
 *
 * @param number from 1
 * @param found what the design has returned; null if it has thrown, or the step was not run
 * @param expected what the specification returns; null if the step was not run
 * @param firstOfCall the number of the step that has begun this step's call
 * @param calls null if they were not recorded, as in most steps of a long run
 */
public record RecordedStep(
        int number,
        Op op,
        Phase phase,
        @Nullable Result found,
        @Nullable Result expected,
        int firstOfCall,
        @Nullable TracedStep calls) {

    public enum Phase {
        /** Up to and including the failing step. */
        CHECKED(""),
        PROGRESS_CHECK("The check of progress goes on:"),
        TOWARDS_HARM("The program sees it after these steps:"),
        NOT_RUN("These steps were not replayed:");

        private final String heading;

        Phase(String heading) {
            this.heading = heading;
        }

        /** What a report says above the first step of this phase. */
        public String heading() {
            return heading;
        }
    }

    static RecordedStep notRun(int number, Op op) {
        return new RecordedStep(
                number, op, Phase.NOT_RUN, /* found= */ null, /* expected= */ null, number, /* calls= */ null);
    }

    RecordedStep withFound(Result other) {
        return new RecordedStep(number, op, phase, other, expected, firstOfCall, calls);
    }

    public boolean continuesCall() {
        return firstOfCall != number;
    }

    public boolean hasWrongResult() {
        return !Objects.equals(found, expected);
    }

    /** Empty for a step that rightly returns {@code ok}, or was not run. */
    public String foundText() {
        if (!hasWrongResult() && (found == null || found.equals(Result.OK))) {
            return "";
        }
        return found == null ? "no result" : found.text();
    }

    /** Empty unless the design has returned something else. */
    public String expectedText() {
        return expected != null && hasWrongResult() ? expected.text() : "";
    }

    /** A text such as {@code 7}, or {@code ok, expected failed ENOMEM}. */
    public String resultText() {
        return foundText() + (hasWrongResult() ? ", expected " + expectedText() : "");
    }

    /** What the design has done, in words. */
    public String meaning() {
        boolean wasInVain = found instanceof Result.Failed
                || found instanceof Result.Rejected
                || (found == null && expected != null);
        return (wasInVain ? "tried: " : "") + OpText.phrase(op);
    }
}
