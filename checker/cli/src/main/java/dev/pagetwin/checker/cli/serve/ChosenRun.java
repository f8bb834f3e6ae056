package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.explain.Hunt;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.script.steps.Finish;
import dev.pagetwin.checker.model.script.steps.StepCandidates;
import dev.pagetwin.checker.model.script.steps.StepRefusals;
import dev.pagetwin.checker.model.script.steps.Transcript;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.List;

/** The steps of one request, replayed from boot on the specification and the design. */
final class ChosenRun {
    private final Opening opening;
    private final LiveRun run;

    ChosenRun(Opening opening, Compare compare) {
        this.opening = opening;
        this.run = opening.boot(compare);
    }

    /**
     * Takes a step as an address has it. Like a counterexample, an address may hold a step that both sides must reject.
     *
     * @throws BadInput if the text is no step with all its arguments
     */
    void replay(String text) {
        Op op = read(text);
        if (!OpText.of(op).equals(text)) {
            throw refusal("'" + text + "' lacks an argument; write them all, as in '" + OpText.of(op) + "'");
        }
        take(op);
    }

    /**
     * Takes what the user has chosen: a line of a step file, or one of the opening's {@link Moves}. A line with a
     * number in front is always one step.
     *
     * @param page the name of the chosen page, which gives the process and address that the line omits; may be empty
     * @throws BadInput if the line is malformed or not possible
     */
    void choose(String line, String page) {
        requireNoFailure();
        Surroundings near = Surroundings.of(this, page);
        if (line.equals(Finish.WORD)) {
            finish();
            return;
        }
        Moves.Move move = opening.moves().parse(line, near);
        if (move != null) {
            move.makeIn(run);
            requireRoomFor(0);
            return;
        }
        String step = line.replaceFirst("^\\d+ ", "");
        List<String> arguments =
                Ops.kindOf(read(step)).args().stream().map(OpKind.Arg::name).toList();
        Op op = read(near.complete(step, arguments, "mm", "va"));
        Rejection reason = op.guard(run.machine());
        if (reason != null) {
            String advice = StepRefusals.advice(op, run.machine());
            throw new BadInput(OpText.of(op) + " is not possible: " + reason.description()
                    + (advice == null ? "" : "; " + advice));
        }
        if (op instanceof Raced raced && !raced.race().isPossible(run.machine())) {
            throw refusal("this race cannot happen; it needs a PTE of a running process");
        }
        take(op);
    }

    private void finish() {
        if (Finishing.unfinished(run.machine()).isEmpty()) {
            throw new BadInput(Finish.WORD + " is not possible: nothing is in progress");
        }
        Finish.in(run, op -> true);
        requireRoomFor(0);
    }

    private Op read(String text) {
        try {
            return StepCandidates.read(text, run.machine());
        } catch (CexException e) {
            throw refusal(e.problem());
        }
    }

    void take(Op op) {
        requireNoFailure();
        requireRoomFor(1);
        run.take(op);
    }

    private void requireRoomFor(int steps) {
        if (run.ops().size() + steps > opening.mostSteps()) {
            throw refusal("the run is too long; the most steps are " + opening.mostSteps());
        }
    }

    /** A copy of this run with its cleanup. This one stays open for further steps. */
    ChosenRun ended() {
        ChosenRun ended = upTo(run.ops().size());
        Cleanup.end(ended.run);
        return ended;
    }

    /** A copy with the first steps of this run. */
    ChosenRun upTo(int steps) {
        ChosenRun copy = new ChosenRun(opening, compare());
        run.ops().subList(0, steps).forEach(copy.run::take);
        return copy;
    }

    /** A copy in which every call has ended, except a swapoff. */
    ChosenRun withCallsFinished() {
        ChosenRun copy = upTo(run.ops().size());
        Cleanup.of(copy.run).finishCalls();
        return copy;
    }

    /** The steps of a move on the specification. Empty if it is not possible now. */
    List<Op> stepsOf(Moves.Move move) {
        try {
            return move.steps(machine());
        } catch (BadInput notPossible) {
            return List.of();
        }
    }

    /** A copy with one more move. */
    ChosenRun then(Moves.Move move) {
        ChosenRun copy = upTo(run.ops().size());
        try {
            move.makeIn(copy.run);
        } catch (BadInput stuck) {
            // The design has chosen otherwise than the specification. The steps so far are still worth judging.
        }
        return copy;
    }

    boolean fitsOnPage() {
        return run.ops().size() <= opening.mostSteps();
    }

    /** Call only if the run {@link #hasFailed}. */
    Divergence divergence() {
        return run.recorded().failure();
    }

    void requireNoFailure() {
        if (run.hasFailed()) {
            throw new BadInput("the run has failed at step " + run.ops().size() + "; go back to an earlier step");
        }
    }

    private BadInput refusal(String problem) {
        return new BadInput("step " + (run.ops().size() + 1) + ": " + problem);
    }

    Opening opening() {
        return opening;
    }

    Compare compare() {
        return run.twin().comparison();
    }

    Machine machine() {
        return run.machine();
    }

    List<Op> ops() {
        return List.copyOf(run.ops());
    }

    boolean hasFailed() {
        return run.hasFailed();
    }

    List<Counterexample.Step> steps() {
        return Counterexample.steps(run.recorded());
    }

    /** Runs the steps again, with every state and hook. */
    RecordedRun recording() {
        RecordedRun recording = RecordedRun.of(opening.bounds(), opening.design(), compare(), ops());
        if (recording.lastStep() != run.ops().size() || (recording.divergence() != null) != hasFailed()) {
            throw opening.design().notRepeated();
        }
        return recording;
    }

    /** The failure, with all steps. Call only if the run {@link #hasFailed}. */
    Counterexample counterexample() {
        Counterexample cex = Hunt.byHand(opening.design(), compare(), opening.bug(), opening.bounds(), run.recorded());
        return cex.withDescription(cex.description(), opening.why());
    }

    /** The file of steps. Call only if the run has not failed. */
    String stepFile() {
        if (run.ops().isEmpty()) {
            throw new BadInput("there is nothing to download; take a step first");
        }
        LiveRun again = opening.boot(compare());
        Transcript transcript = Transcript.following(again);
        run.ops().forEach(again::take);
        return transcript.close();
    }
}
