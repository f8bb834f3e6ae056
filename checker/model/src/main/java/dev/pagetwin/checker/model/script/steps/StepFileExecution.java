package dev.pagetwin.checker.model.script.steps;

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
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs the lines of a {@link StepFile} on the twin. A step that is not possible is an error for the file's author. */
final class StepFileExecution {
    private final String file;

    /** The Linux release that the file models, or null if it names none. */
    private final @Nullable LinuxRelease release;

    private final LiveRun run;
    private final LineResults results = new LineResults();

    StepFileExecution(String file, @Nullable LinuxRelease release, LiveRun run) {
        this.file = file;
        this.release = release;
        this.run = run;
    }

    boolean isOver() {
        return run.isOver() || results.wrongResult() != null;
    }

    LineResults results() {
        return results;
    }

    void finish() {
        FinishKeyword.finishCallsIn(run, this::existsInRelease);
    }

    /**
     * Runs one step.
     *
     * @param candidates the ways in which the step's omitted arguments can be filled in
     * @throws BadLine if the step is not possible, unless its line expects that very rejection
     */
    void take(WrittenStep step, StepCandidates candidates) {
        Machine before = run.machine();
        Op op = candidates.choose(before, step.expected(), this::existsInRelease);
        requireExistsInRelease(step, op);
        requireNoUnexpectedRejection(step, op);
        requirePossibleRace(step, op);
        run.take(op);
        if (!run.isOver()) {
            results.add(step, op, before, run.twin().result(), run.machine());
        }
    }

    private boolean existsInRelease(Op op) {
        return release == null || release.supports(op);
    }

    private void requireExistsInRelease(WrittenStep step, Op op) {
        if (release != null && !release.supports(op)) {
            String problem = release.text() + " has no such step";
            throw impossible(step, OpText.of(op) + " is not possible: " + problem);
        }
    }

    private void requireNoUnexpectedRejection(WrittenStep step, Op op) {
        Rejection reason = op.guard(run.machine());
        if (reason == null || Objects.equals(new Result.Rejected(reason), step.expected())) {
            return;
        }
        String advice = RejectedStepAdvice.advice(op, run.machine());
        String problem =
                OpText.of(op) + " is not possible: " + reason.description() + " (rejected " + reason.text() + ")";
        if (advice == null) {
            throw impossible(step, problem);
        }
        throw new BadLine(file, step.line(), List.of(problem, advice));
    }

    /** A {@link Raced} step includes an access by another CPU, which must be possible too. */
    private void requirePossibleRace(WrittenStep step, Op op) {
        if (op instanceof Raced raced && !raced.race().isPossible(run.machine())) {
            String problem = "this race cannot happen; it needs a PTE of a running process, "
                    + "and for a load or store a CPU that manages the dirty bit";
            throw new BadLine(file, step.line(), List.of(problem));
        }
    }

    private BadLine impossible(WrittenStep step, String reason) {
        List<String> possible = StepSuggestions.possibleSteps(run.machine(), this::existsInRelease);
        return new BadLine(file, step.line(), List.of(reason, "possible here: " + String.join(", ", possible)));
    }
}
