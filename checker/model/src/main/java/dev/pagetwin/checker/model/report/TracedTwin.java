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
 * kernel calls. For any other design, only the hardware's updates of PTEs are recorded.
 */
final class TracedTwin {
    /** Null if the design's calls cannot be traced. */
    private final @Nullable CallTracer tracer;

    private final Twin twin;

    /** The sizes of the machine. The hang detector derives its limit for one step from them. */
    private final Geometry geometry;

    /** Takes steps on the twin, and checks each. */
    private final LiveRun run;

    /** The hardware's updates of PTEs in the current step. Used only if there is no tracer. */
    private final List<TracedCall> hardwareUpdates = new ArrayList<>();

    TracedTwin(Bounds bounds, Design design, Compare compare) {
        tracer = design.probe().newTracer(bounds);
        Kernel kernel = tracer == null ? design.boot(bounds) : tracer.boot();
        geometry = kernel.geometry();
        twin = new Twin(bounds, kernel, compare, RunObserver.NONE);
        run = new LiveRun(twin);
        if (tracer != null) {
            twin.implementation().setStepListener(tracer);
            tracer.countEventsBy(twin.implementation()::eventCount);
        } else {
            List<TracedCall> updates = hardwareUpdates;
            twin.implementation().setStepListener(new StepListener() {
                @Override
                public void hardwareMarks(MmId mm, Va va, boolean dirty) {
                    updates.add(TracedCall.ofHardwareUpdate(mm, va, dirty));
                }
            });
        }
    }

    Twin twin() {
        return twin;
    }

    /** The failure of the last checked step, or null. */
    @Nullable
    Divergence divergence() {
        return run.divergence();
    }

    /**
     * Runs and checks one step, and returns the design's calls in it.
     *
     * @param length the number of steps in the whole run. A long run compares whole states only at intervals
     * @param level how much detail to record
     */
    TracedStep step(Op op, int length, CallTracer.Level level) {
        TracedStep calls = trace(level, () -> run.preparedForReplay(length).take(op));
        // Besides the hook calls, the trace has the queries with which the checker then read the design's state. A
        // failed progress check has made such queries in later states too. Those would mislead, so drop all queries.
        return hasFailedProgressCheck() ? new TracedStep(calls.hooks(), /* queries= */ List.of()) : calls;
    }

    /**
     * Whether the last step has failed the <em>progress check</em>. That check runs further steps, to see whether every
     * call in progress can finish and all memory can be freed.
     */
    private boolean hasFailedProgressCheck() {
        Divergence divergence = run.divergence();
        return divergence != null && divergence.failure() == FailureClass.PROGRESS;
    }

    /**
     * Runs the steps of a failed progress check again, and records their hook calls. These steps show how a user's
     * design gets stuck or leaks. Returns an empty list if that check has not failed, or if there is no tracer.
     */
    List<RecordedRun.LaterStep> repeatProgressCheck() {
        Stall stall = tracer != null && hasFailedProgressCheck()
                ? twin.implementation().findStall()
                : null;
        if (stall == null) {
            return List.of();
        }
        return stall.steps().stream()
                .map(op -> new RecordedRun.LaterStep(op, stepUnchecked(op, CallTracer.Level.DETAILS)))
                .toList();
    }

    /**
     * Runs a step on the implementation alone, and returns the design's calls in it. If the design throws, the
     * exception is ignored, because the run is already known to fail.
     */
    TracedStep stepUnchecked(Op op, CallTracer.Level level) {
        return trace(level, () -> unlessItThrows(() -> twin.implementation().run(op)));
    }

    /** Runs a step, and returns the design's calls in it. */
    private TracedStep trace(CallTracer.Level level, Runnable step) {
        if (tracer == null) {
            hardwareUpdates.clear();
            step.run();
            return level == CallTracer.Level.NOTHING
                    ? TracedStep.EMPTY
                    : new TracedStep(List.copyOf(hardwareUpdates), /* queries= */ List.of());
        }
        tracer.start(level);
        step.run();
        return tracer.stop();
    }

    /** Runs code that calls the design. Returns null if it throws, so that the failure's report can still be made. */
    <T extends Object> @Nullable T unlessItThrows(Supplier<T> code) {
        HangDetector.resetBudget(geometry);
        try {
            return code.get();
        } catch (Throwable e) {
            // This resets the hang detector, and rethrows errors that are not the design's fault.
            CaughtExceptions.findRealFailure(e);
            return null;
        }
    }
}
