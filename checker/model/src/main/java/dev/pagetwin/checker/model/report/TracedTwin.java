package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.code.CallTracer;
import dev.pagetwin.checker.model.code.TracedCall;
import dev.pagetwin.checker.model.code.TracedStep;
import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.checker.model.guard.StepListener;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.Stall;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Replays steps for a failure's report, and records what happens within each step. A {@link Twin} runs the
 * specification side by side with the implementation under test, which is called the <em>design</em>.
 *
 * <p>If a user wrote the design, a {@link CallTracer} records each call of its <em>hooks</em>, the methods that the
 * kernel calls. For any other design, a {@link HardwareUpdateLog} records only the hardware's updates of PTEs. Either
 * way, the record of a step is a {@link TracedStep}.
 */
final class TracedTwin {
    /** Null if the design's calls cannot be traced. Then {@link #hardwareUpdates} is used instead. */
    private final @Nullable CallTracer tracer;

    private final HardwareUpdateLog hardwareUpdates = new HardwareUpdateLog();

    private final Twin twin;

    /** Takes steps on the twin, and checks each. */
    private final LiveRun checkedRun;

    /** The sizes of the machine. */
    private final Geometry geometry;

    TracedTwin(Bounds bounds, Design design, Compare compare) {
        tracer = design.probe().newTracer(bounds);
        Kernel kernel = tracer == null ? design.boot(bounds) : tracer.boot();
        geometry = kernel.geometry();
        twin = new Twin(bounds, kernel, compare, RunObserver.NONE);
        checkedRun = new LiveRun(twin);
        if (tracer != null) {
            twin.implementation().setStepListener(tracer);
            // With each call, the tracer notes how many hardware events, such as TLB flushes, the step has had so far.
            tracer.countEventsBy(twin.implementation()::eventCount);
        } else {
            twin.implementation().setStepListener(hardwareUpdates);
        }
    }

    Twin twin() {
        return twin;
    }

    /** The failure of the last checked step, or null. */
    @Nullable
    Divergence divergence() {
        return checkedRun.divergence();
    }

    /**
     * Runs one step on the specification and the design, checks it, and returns its record.
     *
     * @param stepsInRun the length of the whole run. A long run compares whole states only at intervals
     * @param level how much detail to record
     */
    TracedStep stepAndCheck(Op op, int stepsInRun, CallTracer.Level level) {
        startRecording(level);
        checkedRun.preparedForReplay(stepsInRun).take(op);
        TracedStep recorded = stopRecording(level);
        if (hasFailedProgressCheck()) {
            // The queries are the calls with which the checker reads the design's state after the step. Here they
            // include reads of the later states that the progress check has visited, and would mislead.
            return new TracedStep(recorded.hooks(), /* queries= */ List.of());
        }
        return recorded;
    }

    /**
     * Runs one step on the design alone, and returns its record. If the design throws, the exception is ignored,
     * because the run is already known to fail.
     */
    TracedStep stepImplementationOnly(Op op, CallTracer.Level level) {
        startRecording(level);
        getOrNullIfThrown(() -> twin.implementation().run(op));
        return stopRecording(level);
    }

    /**
     * Whether the last step has failed the <em>progress check</em>. That check runs further steps, to see whether every
     * system call can finish and all memory can be freed.
     */
    private boolean hasFailedProgressCheck() {
        Divergence divergence = checkedRun.divergence();
        return divergence != null && divergence.failure() == FailureClass.PROGRESS;
    }

    /**
     * Runs the steps of a failed progress check again, and records their hook calls. These steps show how a user's
     * design gets stuck or leaks. Returns an empty list if that check has not failed, or if there is no tracer.
     */
    List<RecordedRun.ProgressCheckStep> repeatProgressCheck() {
        if (tracer == null || !hasFailedProgressCheck()) {
            return List.of();
        }
        Stall stall = twin.implementation().findStall();
        if (stall == null) {
            return List.of();
        }
        return stall.steps().stream()
                .map(op -> new RecordedRun.ProgressCheckStep(op, stepImplementationOnly(op, CallTracer.Level.DETAILS)))
                .toList();
    }

    private void startRecording(CallTracer.Level level) {
        if (tracer != null) {
            tracer.start(level);
        } else {
            hardwareUpdates.clear();
        }
    }

    private TracedStep stopRecording(CallTracer.Level level) {
        if (tracer != null) {
            return tracer.stop();
        }
        return level == CallTracer.Level.NOTHING ? TracedStep.EMPTY : hardwareUpdates.toTracedStep();
    }

    /** Runs code that calls the design. Returns null if it throws, so that the failure's report can still be made. */
    <T extends Object> @Nullable T getOrNullIfThrown(Supplier<T> code) {
        // If the design loops for ever, the hang detector makes it throw. The limit depends on the machine's size.
        HangDetector.resetBudget(geometry);
        try {
            return code.get();
        } catch (Throwable e) {
            // Called only for its effects: it resets the hang detector, and rethrows what is not the design's fault.
            CaughtExceptions.findRealFailure(e);
            return null;
        }
    }

    /** Notes each time that hardware makes a PTE young or dirty. A report lists these updates like hook calls. */
    private static final class HardwareUpdateLog implements StepListener {
        private final List<TracedCall> updates = new ArrayList<>();

        @Override
        public void hardwareMarks(MmId mm, Va va, boolean dirty) {
            updates.add(TracedCall.ofHardwareUpdate(mm, va, dirty));
        }

        void clear() {
            updates.clear();
        }

        TracedStep toTracedStep() {
            return new TracedStep(List.copyOf(updates), /* queries= */ List.of());
        }
    }
}
