package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.ReplayCost;
import dev.pagetwin.checker.model.code.CallTracer;
import dev.pagetwin.checker.model.report.RecordedStep.Phase;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * One run of a design to its last step, from which every report is drawn. A search records none of this, so a failing
 * run is replayed.
 *
 * @param snapshots the states at boot and after each step that has run; for a large run, only after the last steps
 */
public record RecordedRun(
        List<RecordedStep> steps,
        List<StepSnapshot> snapshots,
        @Nullable Divergence divergence,
        ReportFocus focus) {

    /** Goes on past the failure, with the steps that show the harm. */
    public static RecordedRun of(Counterexample cex, Design design) {
        List<Op> ops = cex.ops();
        ReportFocus focus = ReportFocus.ofFailure(cex.bounds(), design, ops, cex.divergence());
        TracedTwin twin = new TracedTwin(cex.bounds(), design, cex.compare());
        return replay(twin, cex.allOps(), ops.size(), focus, ReplayCost.countStatesThatFitInReport(cex.bounds()));
    }

    public static RecordedRun of(Bounds bounds, Design design, Compare compare, List<Op> ops) {
        TracedTwin twin = new TracedTwin(bounds, design, compare);
        return replay(twin, ops, ops.size(), ReportFocus.ofAllSteps(ops.size()), /* maxStates= */ Integer.MAX_VALUE);
    }

    /** Keeps up to {@code maxStates} states before the end of the steps to check, and as many after it. */
    private static RecordedRun replay(
            TracedTwin twin, List<Op> ops, int stepsToCheck, ReportFocus focus, int maxStates) {
        int firstRecordedStep = Math.max(0, stepsToCheck - maxStates);
        List<RecordedStep> steps = new ArrayList<>();
        List<StepSnapshot> snapshots = new ArrayList<>();
        if (firstRecordedStep == 0) {
            snapshots.add(twin.snapshot());
        }
        for (int number = 1; number <= stepsToCheck && twin.divergence() == null; number++) {
            boolean isShown = number > firstRecordedStep || focus.steps().contains(number);
            CallTracer.Level detail = detailToRecord(isShown, /* isLastStep= */ number == stepsToCheck);
            steps.add(twin.stepAndCheck(ops.get(number - 1), stepsToCheck, detail));
            if (number >= firstRecordedStep || twin.divergence() != null) {
                snapshots.add(twin.snapshot());
            }
        }

        int checked = steps.size();
        boolean endsAtFailure = checked == ops.size();
        List<Op> further = endsAtFailure ? twin.stepsOfFailedProgressCheck() : ops.subList(checked, ops.size());
        Phase phase = endsAtFailure ? Phase.PROGRESS_CHECK : Phase.TOWARDS_HARM;
        boolean goesOn = twin.divergence() != null;
        for (Op op : further) {
            RecordedStep step = goesOn && steps.size() - checked < maxStates ? twin.stepAfterFailure(op, phase) : null;
            goesOn = step != null;
            if (step == null) {
                steps.add(RecordedStep.notRun(steps.size() + 1, op));
            } else {
                steps.add(step);
                snapshots.add(twin.snapshot());
            }
        }
        return new RecordedRun(List.copyOf(steps), List.copyOf(snapshots), twin.divergence(), focus);
    }

    private static CallTracer.Level detailToRecord(boolean isShown, boolean isLastStep) {
        if (isLastStep) {
            return CallTracer.Level.DETAILS_AND_QUERIES;
        }
        return isShown ? CallTracer.Level.DETAILS : CallTracer.Level.NOTHING;
    }

    /** Numbers start at 1. */
    public RecordedStep step(int number) {
        return steps.get(number - 1);
    }

    public List<RecordedStep> stepsIn(Phase phase) {
        return steps.stream().filter(step -> step.phase() == phase).toList();
    }

    /** The steps that a text has room for: those in the focus, and all after the failure. */
    List<RecordedStep> stepsToPrint() {
        int lastInFocus = focus.steps().isEmpty() ? 0 : focus.steps().getLast();
        return steps.stream()
                .filter(step -> step.number() > lastInFocus || focus.steps().contains(step.number()))
                .toList();
    }

    /** What stands above a step: that a new phase begins, or that a call goes on after another. */
    public List<String> remarksAbove(RecordedStep step, @Nullable RecordedStep above) {
        List<String> remarks = new ArrayList<>();
        if (step.phase() != (above == null ? Phase.CHECKED : above.phase())) {
            remarks.add(step.phase().heading());
        }
        if (step.continuesCall() && (above == null || above.firstOfCall() != step.firstOfCall())) {
            String call = Ops.kindOf(step(step.firstOfCall()).op()).codePath();
            remarks.add(call + ", from step " + step.firstOfCall() + ", goes on:");
        }
        return remarks;
    }

    /** The first step whose state is recorded; 0 is boot. */
    public int firstRecordedStep() {
        return snapshots.getFirst().step();
    }

    /** The last step that has run. */
    public int lastStep() {
        return snapshots.getLast().step();
    }

    public StepSnapshot snapshotAfter(int step) {
        return snapshots.get(step - firstRecordedStep());
    }

    boolean hasStatesAround(int step) {
        return firstRecordedStep() < step && step <= lastStep();
    }

    public boolean failsAs(Divergence recorded) {
        return divergence != null && divergence.step() == recorded.step() && divergence.failure() == recorded.failure();
    }

    /** Whether this run has failed as the file says, and has then taken all its further steps. */
    boolean reachesHarmOf(Counterexample cex) {
        return failsAs(cex.divergence()) && lastStep() >= cex.allSteps().size();
    }

    /** For a run of the reference in place of a design that is not at hand. The failing step gets the file's result. */
    public RecordedRun withDivergence(Divergence recorded) {
        List<RecordedStep> withResult = new ArrayList<>(steps);
        RecordedStep failing = step(recorded.step());
        Result found = failing.found();
        if (found != null) {
            withResult.set(recorded.step() - 1, failing.withFound(recorded.implResultOrElse(found)));
        }
        return new RecordedRun(List.copyOf(withResult), snapshots, recorded, focus);
    }
}
