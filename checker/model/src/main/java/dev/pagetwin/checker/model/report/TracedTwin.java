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
 * Runs specification and implementation in lockstep, as a {@link Twin} does, and records the hook calls of a user's
 * design in each step. For any other design, it records only what hardware does to PTEs during the step.
 */
final class TracedTwin {
    /** Null if the design's calls cannot be traced. */
    private final @Nullable CallTracer tracer;

    private final Twin twin;
    private final Geometry geometry;
    private final LiveRun run;

    /** Without a tracer, the hardware's updates of PTEs in the running step. */
    private final List<TracedCall> hardwareUpdates = new ArrayList<>();

    TracedTwin(Bounds bounds, Design design, Compare compare) {
        // The design's probe gives access to its internals, if it is a user's design.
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
     * @param length the number of steps in the whole run
     * @param level how much detail to record
     */
    TracedStep step(Op op, int length, CallTracer.Level level) {
        TracedStep calls = trace(level, () -> run.preparedForReplay(length).take(op));
        // A TracedStep has the step's hook calls and the checker's queries after it. A failed progress check has
        // queried the design in later states too. These queries would mislead, so they are dropped.
        return hasFailedProgressCheck() ? new TracedStep(calls.hooks(), /* queries= */ List.of()) : calls;
    }

    private boolean hasFailedProgressCheck() {
        Divergence divergence = run.divergence();
        return divergence != null && divergence.failure() == FailureClass.PROGRESS;
    }

    /**
     * If a user's design gets stuck or leaks after the last step, runs the further steps that show it, and records
     * them.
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

    /** Runs a step on the implementation alone. The step is part of a failure that is already known, and may throw. */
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

    /** Runs code of a failed design for the report. Returns null if it throws, since the verdict stands either way. */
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
