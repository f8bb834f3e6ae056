package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.explain.Hunt;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.script.steps.StepCandidates;
import dev.pagetwin.checker.model.script.steps.Transcript;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.OpKind;
import dev.pagetwin.spec.op.Ops;
import dev.pagetwin.spec.op.Raced;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The steps of one request, replayed from boot on the specification and the design. */
final class ChosenRun {
    private final Opening opening;
    private final Twin twin;
    private final List<Op> ops = new ArrayList<>();
    private final List<Result> results = new ArrayList<>();
    private @Nullable Divergence divergence;

    ChosenRun(Opening opening, Compare compare) {
        this.opening = opening;
        this.twin = opening.boot(compare);
    }

    /**
     * Takes a step as an address has it. Like a counterexample, an address may hold a step that both sides must reject.
     *
     * @throws BadInput if the text is no step with all its arguments
     */
    void replay(String text) {
        Op op = read(text);
        if (!OpText.of(op).equals(text)) {
            throw refusal("found '" + text + "', expected every argument, as in '" + OpText.of(op) + "'");
        }
        take(op);
    }

    /**
     * Takes what the user has chosen: a whole call as in a litmus test, or one step as in a file of steps. A line with a
     * number in front is always one step.
     *
     * @param page the name of the chosen page, which gives the process and address that the line omits; may be empty
     * @throws BadInput if the line is malformed or not possible
     */
    void choose(String line, String page) {
        requireNoFailure();
        Surroundings near = Surroundings.of(this, page);
        if (WholeCall.isCall(line)) {
            WholeCall.parse(line, near).run(twin.machine(), op -> {
                take(op);
                return divergence == null ? twin.machine() : null;
            });
            return;
        }
        String step = line.replaceFirst("^\\d+ ", "");
        List<String> arguments =
                Ops.kindOf(read(step)).args().stream().map(OpKind.Arg::name).toList();
        Op op = read(near.complete(step, arguments, "mm", "va"));
        Rejection reason = op.guard(twin.machine());
        if (reason != null) {
            throw new BadInput(OpText.of(op) + " is not possible: " + reason.description());
        }
        if (op instanceof Raced raced && !raced.race().isPossible(twin.machine())) {
            throw refusal("found a race that cannot happen, expected a PTE of a running process");
        }
        take(op);
    }

    private Op read(String text) {
        try {
            return StepCandidates.read(text, twin.machine());
        } catch (CexException e) {
            throw refusal(e.problem());
        }
    }

    void take(Op op) {
        requireNoFailure();
        if (ops.size() == opening.mostSteps()) {
            throw refusal("found too many steps, expected at most " + opening.mostSteps());
        }
        divergence = twin.step(op);
        ops.add(op);
        results.add(twin.result());
    }

    void requireNoFailure() {
        if (divergence != null) {
            throw new BadInput("the run has failed at step " + ops.size() + "; go back to an earlier step");
        }
    }

    private BadInput refusal(String problem) {
        return new BadInput("step " + (ops.size() + 1) + ": " + problem);
    }

    Opening opening() {
        return opening;
    }

    Compare compare() {
        return twin.comparison();
    }

    Machine machine() {
        return twin.machine();
    }

    List<Op> ops() {
        return List.copyOf(ops);
    }

    boolean hasFailed() {
        return divergence != null;
    }

    List<Counterexample.Step> steps() {
        return Counterexample.steps(new Run(ops, results, divergence));
    }

    /** Runs the steps again, with every state and hook. */
    RecordedRun recording() {
        RecordedRun recording = RecordedRun.of(opening.bounds(), opening.design(), compare(), ops);
        if (recording.lastStep() != ops.size() || (recording.divergence() != null) != hasFailed()) {
            throw opening.design().notRepeated();
        }
        return recording;
    }

    /** The failure, with all steps. Call only if the run {@link #hasFailed}. */
    Counterexample counterexample() {
        return Hunt.byHand(
                opening.design(), compare(), opening.bug(), opening.bounds(), new Run(ops, results, divergence));
    }

    /** The file of steps. Call only if the run has not failed. */
    String stepFile() {
        if (ops.isEmpty()) {
            throw new BadInput("found no step, expected at least one to download");
        }
        return Transcript.of(opening.boot(compare()), ops);
    }
}
