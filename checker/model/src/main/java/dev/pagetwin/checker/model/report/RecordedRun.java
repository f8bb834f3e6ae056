package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.ReplayCost;
import dev.pagetwin.checker.model.code.CallTracer;
import dev.pagetwin.checker.model.code.TracedStep;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A recording of a run, with everything that a report may show: the states of specification and implementation, and
 * the calls of a user's design (the implementation under test). A search records none of this, so a failing run is
 * replayed for its report.
 *
 * @param snapshots the states at boot and after each step; for a large run, only after the last steps
 * @param divergence the failure, or null if the replay passed
 * @param focus the steps that the report shows, and the pages, addresses and slots that the failure is about
 * @param calls the calls of the design's methods, by step number, counted from 1. Calls are recorded for the steps in
 *     the focus and for the steps between the snapshots. A step that made no calls has no entry
 * @param progressCheckSteps after the last step, the <em>progress check</em> takes further steps, to see whether every
 *     system call can finish and all memory can be freed. If a user's design fails that check, these are its steps;
 *     otherwise the list is empty
 */
public record RecordedRun(
        List<StepSnapshot> snapshots,
        @Nullable Divergence divergence,
        ReportFocus focus,
        Map<Integer, TracedStep> calls,
        List<ProgressCheckStep> progressCheckSteps) {
    /** A step of the progress check, with the calls of the design's methods in it. */
    public record ProgressCheckStep(Op op, TracedStep calls) {}

    /**
     * The states after one step.
     *
     * @param step the step number; 0 is boot
     * @param spec the specification's state
     * @param impl the implementation's state, or null if reading it has thrown
     * @param implOnly the state that the specification lacks; empty if reading it has thrown
     * @param events the hardware events of the step, such as PTE writes and TLB flushes
     */
    public record StepSnapshot(
            int step, Side spec, @Nullable Side impl, ImplOnlyState implOnly, List<HardwareEvent> events) {
        Side implOrSpec() {
            return impl == null ? spec : impl;
        }
    }

    /** The state of one side, specification or implementation, with its reference counts. */
    public record Side(Machine machine, Accounting accounting) {}

    /** Replays the counterexample on the design, and records as much as a report shows. */
    public static RecordedRun of(Counterexample cex, Design design) {
        List<Op> ops = cex.ops();
        ReportFocus focus = ReportFocus.ofFailure(cex.bounds(), design, ops, cex.divergence());
        // The states of a large machine are big, so a report may have room only for those of the last steps.
        int firstRecordedStep = ops.size() - ReplayCost.countStatesThatFitInReport(cex);
        return replay(new TracedTwin(cex.bounds(), design, cex.compare()), ops, focus, firstRecordedStep);
    }

    /** Runs the operations on the design, up to the first divergence, and records every state. */
    public static RecordedRun of(Bounds bounds, Design design, Compare compare, List<Op> ops) {
        return replay(
                new TracedTwin(bounds, design, compare),
                ops,
                ReportFocus.ofAllSteps(ops.size()),
                /* firstRecordedStep= */ 0);
    }

    /** The first step whose state is recorded; 0 is boot. */
    public int firstRecordedStep() {
        return snapshots.get(0).step();
    }

    /** The number of steps that were taken. */
    public int lastStep() {
        return firstRecordedStep() + snapshots.size() - 1;
    }

    /** The states after a step from {@link #firstRecordedStep} to {@link #lastStep}. */
    public StepSnapshot snapshotAfter(int step) {
        return snapshots.get(step - firstRecordedStep());
    }

    /** A copy with another failure. */
    public RecordedRun withDivergence(Divergence other) {
        return new RecordedRun(snapshots, other, focus, calls, progressCheckSteps);
    }

    /**
     * Runs the steps up to the first failure. The snapshots start with the state after step {@code firstRecordedStep}.
     */
    private static RecordedRun replay(TracedTwin tracedTwin, List<Op> ops, ReportFocus focus, int firstRecordedStep) {
        List<StepSnapshot> snapshots = new ArrayList<>();
        Map<Integer, TracedStep> calls = new HashMap<>();
        // The number of the latest step; 0 is boot.
        int step = 0;
        if (firstRecordedStep == 0) {
            snapshots.add(captureSnapshot(tracedTwin, step));
        }
        for (Op op : ops) {
            if (tracedTwin.divergence() != null) {
                break;
            }
            step++;
            boolean isShown = step > firstRecordedStep || focus.steps().contains(step);
            CallTracer.Level detail = detailToRecord(isShown, /* isLastStep= */ step == ops.size());
            TracedStep stepCalls = tracedTwin.stepAndCheck(op, /* stepsInRun= */ ops.size(), detail);
            if (!stepCalls.equals(TracedStep.EMPTY)) {
                calls.put(step, stepCalls);
            }
            if (step >= firstRecordedStep) {
                snapshots.add(captureSnapshot(tracedTwin, step));
            }
        }
        if (snapshots.isEmpty()) {
            // The replay has failed before the first step to record. Keep the state in which it has failed.
            snapshots.add(captureSnapshot(tracedTwin, step));
        }
        return new RecordedRun(
                List.copyOf(snapshots), tracedTwin.divergence(), focus, calls, tracedTwin.repeatProgressCheck());
    }

    private static CallTracer.Level detailToRecord(boolean isShown, boolean isLastStep) {
        if (isLastStep) {
            // The queries are the calls by which the checker inspects the design after the step.
            return CallTracer.Level.DETAILS_AND_QUERIES;
        }
        return isShown ? CallTracer.Level.DETAILS : CallTracer.Level.NOTHING;
    }

    /** Copies the current states. A failed implementation may throw when it is read; that part then stays empty. */
    private static StepSnapshot captureSnapshot(TracedTwin tracedTwin, int step) {
        Twin twin = tracedTwin.twin();
        Machine specMachine = twin.machine();
        Side spec = new Side(specMachine, Accounting.of(specMachine));
        Side impl = tracedTwin.getOrNullIfThrown(
                () -> new Side(twin.implMachine(), twin.implementation().readAccounting(specMachine)));
        if (impl != null && spec.equals(impl)) {
            // This saves much memory, because successive states of the specification share their unchanged parts.
            impl = spec;
        }
        ImplOnlyState implOnly = ImplOnlyState.read(tracedTwin, impl == null ? specMachine : impl.machine());
        return new StepSnapshot(
                step, spec, impl, implOnly, twin.implementation().events());
    }
}
