package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.preset.LinuxRelease;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs the lines of a {@link StepFile}, one at a time, on the specification and a design. It completes each step's
 * arguments, refuses a step that is not possible with a message for the file's author, and collects the
 * {@link LineResults}.
 */
final class StepFileExecution {
    private final String file;

    /** The Linux release that the file's preset names, or null. Only its operations may be used. */
    private final @Nullable LinuxRelease release;

    private final Predicate<Op> inRelease;
    private final LiveRun run;
    private final LineResults results = new LineResults();

    StepFileExecution(String file, @Nullable LinuxRelease release, LiveRun run) {
        this.file = file;
        this.release = release;
        this.inRelease = release == null ? op -> true : release::takes;
        this.run = run;
    }

    /** Whether the run has diverged, or a line has given a wrong result. */
    boolean isOver() {
        return run.isOver() || results.wrongResult() != null;
    }

    LineResults results() {
        return results;
    }

    void finish() {
        FinishKeyword.finishCallsIn(run, inRelease);
    }

    /** @throws BadInput if the step is not possible, and its line does not expect that rejection */
    void take(WrittenStep step, StepCandidates candidates) {
        Machine before = run.machine();
        Op op = candidates.choose(before, step.expected(), inRelease);
        requirePossible(step, op);
        run.take(op);
        if (!run.isOver()) {
            results.add(step, op, before, run.twin().result(), run.machine());
        }
    }

    private void requirePossible(WrittenStep step, Op op) {
        LinuxRelease kernel = release;
        if (kernel != null && !kernel.takes(op)) {
            throw impossible(step, OpText.of(op) + " is not possible: " + kernel.text() + " has no such step");
        }
        Rejection reason = op.guard(run.machine());
        if (reason != null && !Objects.equals(new Result.Rejected(reason), step.expected())) {
            String advice = RejectedStepAdvice.advice(op, run.machine());
            String problem =
                    OpText.of(op) + " is not possible: " + reason.description() + " (rejected " + reason.text() + ")";
            if (advice == null) {
                throw impossible(step, problem);
            }
            throw new BadInput(List.of(place(step) + problem, place(step) + advice));
        }
        if (op instanceof Raced raced && !raced.race().isPossible(run.machine())) {
            throw new BadInput(
                    place(step)
                            + "this race cannot happen; it needs a PTE of a running process, and for a load or store a CPU that manages the dirty bit");
        }
    }

    /** The error for a step that cannot run, with a list of the steps that could. */
    private BadInput impossible(WrittenStep step, String reason) {
        List<String> possible = StepSuggestions.possibleSteps(run.machine(), inRelease);
        return new BadInput(
                List.of(place(step) + reason, place(step) + "possible here: " + String.join(", ", possible)));
    }

    private String place(WrittenStep step) {
        return file + ":" + step.line() + ": ";
    }
}
