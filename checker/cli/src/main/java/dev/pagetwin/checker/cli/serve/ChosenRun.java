package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.explain.CounterexampleDrafts;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.script.steps.FinishKeyword;
import dev.pagetwin.checker.model.script.steps.Transcript;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.cleanup.Cleanup;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Finishing;
import java.util.List;

/**
 * The run that the user has put together in the browser, with {@code pagetwin show --serve}. The server keeps no state,
 * so the URL of each request lists all steps, and this class replays them from boot. The steps run side by side on the
 * specification and on the design, which is the implementation under test.
 *
 * <p>A step is one operation of the specification. A move ({@link Moves.Move}) is a sequence of steps, such as a whole
 * system call.
 *
 * <p>The methods named {@code take...} extend this run. The methods named {@code with...} return a changed copy, so
 * that a search can try several continuations of one run.
 */
final class ChosenRun {
    /** What the command line has opened: the design and the size of the machine. */
    private final ServedModel servedModel;

    /** The steps so far, and the state of the specification and the design after them. */
    private final LiveRun run;

    /** Starts a run without steps. {@code compare} says how closely the design must match the specification. */
    ChosenRun(ServedModel servedModel, Compare compare) {
        this.servedModel = servedModel;
        this.run = servedModel.boot(compare);
    }

    /**
     * Takes one step from a URL, even if the specification rejects it.
     *
     * @throws BadInput if the text is not a step, or lacks an argument
     */
    void takeStepFromUrl(String text) {
        take(nextStepParser().parseFromUrl(text));
    }

    /**
     * Takes what the user has typed or clicked: the word {@code finish}, a move, or a step.
     *
     * <p>A move and a step may have the same name, such as {@code fork}. The bare name then means the move. To get the
     * step, the user puts its number in front: {@code 5 fork} takes the single step as step 5 of the run.
     *
     * @param selectedPageName the selected page of memory, such as {@code A v0}, which supplies an omitted process and
     *     address; may be empty
     * @throws BadInput if the line is malformed or not possible
     */
    void takeTypedLine(String line, String selectedPageName) {
        requireNoFailure();
        SelectedPage selectedPage = PageSelector.select(this, selectedPageName);
        if (line.equals(FinishKeyword.WORD)) {
            finishCallsInProgress();
            return;
        }
        Moves.Move move = servedModel.moves().parse(line, selectedPage);
        if (move == null) {
            take(nextStepParser().parseTyped(line, selectedPage));
        } else {
            move.runOn(run);
            requireWithinStepLimit();
        }
    }

    /** Takes the remaining steps of all kernel calls that earlier steps have begun. */
    private void finishCallsInProgress() {
        if (Finishing.unfinished(run.machine()).isEmpty()) {
            throw new BadInput(FinishKeyword.WORD + " is not possible: nothing is in progress");
        }
        // The predicate could restrict the steps to those of one Linux release. Here every step is allowed.
        FinishKeyword.finishCallsIn(run, /* release= */ _ -> true);
        requireWithinStepLimit();
    }

    /** Appends a step, whether or not the specification accepts it. Throws if the run has failed or is too long. */
    void take(Op op) {
        requireNoFailure();
        if (run.ops().size() >= servedModel.maxSteps()) {
            throw tooLong();
        }
        run.take(op);
    }

    void requireNoFailure() {
        if (run.hasFailed()) {
            throw new BadInput("the run has failed at step " + run.ops().size() + "; go back to an earlier step");
        }
    }

    private void requireWithinStepLimit() {
        if (!isWithinStepLimit()) {
            throw tooLong();
        }
    }

    private BadInput tooLong() {
        return nextStepParser().error("the run is too long; the most steps are " + servedModel.maxSteps());
    }

    private StepParser nextStepParser() {
        return new StepParser(run.machine(), run.ops().size() + 1);
    }

    /** A copy with one more move. */
    ChosenRun withMove(Moves.Move move) {
        ChosenRun copy = copy();
        try {
            move.runOn(copy.run);
        } catch (BadInput stuck) {
            // The move got stuck, perhaps because the design made a legal choice that the move did not expect. Keep the
            // steps taken so far, since they may still show a failure.
        }
        return copy;
    }

    /** Returns a copy in which every kernel call in progress has been completed, except a swapoff. */
    ChosenRun withCallsFinished() {
        ChosenRun copy = copy();
        Cleanup.withoutRandomChoices(copy.run).finishCalls();
        return copy;
    }

    /**
     * Returns a copy with further steps that read every page back and free everything. Many lost tags and leaks show
     * only then.
     */
    ChosenRun withCleanup() {
        ChosenRun copy = copy();
        Cleanup.appendTo(copy.run);
        return copy;
    }

    /** Returns a copy that has only the first {@code steps} steps of this run. */
    ChosenRun withFirstSteps(int steps) {
        ChosenRun copy = new ChosenRun(servedModel, compare());
        run.ops().subList(0, steps).forEach(copy.run::take);
        return copy;
    }

    private ChosenRun copy() {
        return withFirstSteps(run.ops().size());
    }

    /** The steps that a move would take on the specification. Empty if the move is not possible now. */
    List<Op> stepsOf(Moves.Move move) {
        try {
            return move.steps(machine());
        } catch (BadInput notPossible) {
            return List.of();
        }
    }

    /** Whether the run is short enough for the browser, which is sent the state after every step. */
    boolean isWithinStepLimit() {
        return run.ops().size() <= servedModel.maxSteps();
    }

    ServedModel servedModel() {
        return servedModel;
    }

    /** How closely the design must match the specification. */
    Compare compare() {
        return run.twin().comparison();
    }

    /** The specification's state after the last step. */
    Machine machine() {
        return run.machine();
    }

    List<Op> ops() {
        return List.copyOf(run.ops());
    }

    boolean hasFailed() {
        return run.hasFailed();
    }

    /** Where the design first departed from the specification. Call only if the run {@link #hasFailed}. */
    Divergence divergence() {
        return run.recorded().failure();
    }

    /** The steps in the form in which a counterexample file lists them. {@link #ops} gives the bare operations. */
    List<Counterexample.Step> counterexampleSteps() {
        return Counterexample.stepsOf(run.recorded());
    }

    /**
     * Runs the steps again, and records each state and each call of the design's methods, for display. Throws if the
     * design does not repeat its behaviour.
     */
    RecordedRun recording() {
        RecordedRun recording = RecordedRun.of(servedModel.bounds(), servedModel.design(), compare(), ops());
        boolean failedAgain = recording.divergence() != null;
        boolean endedAtSameStep = recording.lastStep() == run.ops().size();
        if (!endedAtSameStep || failedAgain != hasFailed()) {
            throw servedModel.design().exceptionForUnrepeatedFailure();
        }
        return recording;
    }

    /** The failure, with all steps. Call only if the run {@link #hasFailed}. */
    Counterexample counterexample() {
        // The counterexample has the user's steps as they are, without searching or shrinking.
        Counterexample cex = CounterexampleDrafts.ofHandChosenSteps(
                servedModel.design(), compare(), servedModel.bug(), servedModel.bounds(), run.recorded());
        return cex.withDescription(cex.description(), servedModel.seededBugExplanation());
    }

    /**
     * The run as the text of a step file, which lists the steps so that they can be replayed. Call only if the run has
     * not failed.
     */
    String stepFile() {
        if (run.ops().isEmpty()) {
            throw new BadInput("there is nothing to download; take a step first");
        }
        // A transcript writes down the steps of a run while they are taken, so take all steps again on a new run.
        LiveRun again = servedModel.boot(compare());
        Transcript transcript = Transcript.startRecording(again);
        run.ops().forEach(again::take);
        return transcript.stopAndGetText();
    }
}
