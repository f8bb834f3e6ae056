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
import dev.pagetwin.checker.model.twin.Implementation;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.Stall;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.checker.model.twin.state.Abstraction;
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

/** Replays steps on a {@link Twin} for a failure's report, and records what happens within each. */
final class TracedTwin {
    private final StepLog log;

    private final Twin twin;

    private final LiveRun checkedRun;

    private final Geometry geometry;

    private final Abstraction abstraction;

    TracedTwin(Bounds bounds, Design design, Compare compare) {
        // Only a design that a user wrote has a tracer.
        CallTracer tracer = design.probe().newTracer(bounds);
        Kernel kernel = tracer == null ? design.boot(bounds) : tracer.boot();
        geometry = kernel.geometry();
        abstraction = new Abstraction(kernel.view(), bounds);
        twin = new Twin(bounds, kernel, compare, RunObserver.NONE);
        checkedRun = new LiveRun(twin);
        log = tracer == null
                ? HardwareUpdateLog.attachTo(twin.implementation())
                : HookCallLog.attachTo(twin.implementation(), tracer);
    }

    Twin twin() {
        return twin;
    }

    Abstraction abstraction() {
        return abstraction;
    }

    @Nullable
    Divergence divergence() {
        return checkedRun.divergence();
    }

    /** A long run compares whole states only at intervals, so this needs {@code stepsInRun}. */
    TracedStep stepAndCheck(Op op, int stepsInRun, CallTracer.Level level) {
        log.start(level);
        checkedRun.withReplayLength(stepsInRun).take(op);
        TracedStep recorded = log.stop();
        if (hasFailedProgressCheck()) {
            // The progress check has queried further states. A reader would take its queries for this step's.
            return new TracedStep(recorded.hooks(), /* queries= */ List.of());
        }
        return recorded;
    }

    /** An exception of the design is ignored, because the run is already known to fail. */
    TracedStep stepImplementationOnly(Op op, CallTracer.Level level) {
        log.start(level);
        getOrNullIfThrown(() -> twin.implementation().run(op));
        return log.stop();
    }

    private boolean hasFailedProgressCheck() {
        Divergence divergence = checkedRun.divergence();
        return divergence != null && divergence.failure() == FailureClass.PROGRESS;
    }

    /** Empty if the progress check has not failed, or if hooks are not recorded. */
    List<RecordedRun.ProgressCheckStep> repeatProgressCheck() {
        boolean recordsHooks = log instanceof HookCallLog;
        if (!recordsHooks || !hasFailedProgressCheck()) {
            return List.of();
        }
        // A Divergence does not keep the check's steps, so search for them again.
        Stall stall = twin.implementation().findStall();
        if (stall == null) {
            return List.of();
        }
        return stall.steps().stream()
                .map(op -> new RecordedRun.ProgressCheckStep(op, stepImplementationOnly(op, CallTracer.Level.DETAILS)))
                .toList();
    }

    /** Returns null if the design makes the code throw, so that a report is still made. */
    <T extends Object> @Nullable T getOrNullIfThrown(Supplier<T> code) {
        // If the design loops for ever, the hang detector makes it throw.
        HangDetector.resetBudget(geometry);
        try {
            return code.get();
        } catch (Throwable e) {
            rethrowUnlessDesignIsAtFault(e);
            return null;
        }
    }

    private static void rethrowUnlessDesignIsAtFault(Throwable e) {
        CaughtExceptions.findRealFailure(e);
    }

    private interface StepLog {
        void start(CallTracer.Level level);

        TracedStep stop();
    }

    private record HookCallLog(CallTracer tracer) implements StepLog {
        static HookCallLog attachTo(Implementation implementation, CallTracer tracer) {
            implementation.setStepListener(tracer);
            tracer.countEventsBy(implementation::eventCount);
            return new HookCallLog(tracer);
        }

        @Override
        public void start(CallTracer.Level level) {
            tracer.start(level);
        }

        @Override
        public TracedStep stop() {
            return tracer.stop();
        }
    }

    /** For a design without a tracer: notes each time that a racing access makes a PTE young or dirty. */
    private static final class HardwareUpdateLog implements StepLog, StepListener {
        private final List<TracedCall> updates = new ArrayList<>();
        private boolean isStepWanted;

        static HardwareUpdateLog attachTo(Implementation implementation) {
            HardwareUpdateLog log = new HardwareUpdateLog();
            implementation.setStepListener(log);
            return log;
        }

        @Override
        public void start(CallTracer.Level level) {
            updates.clear();
            isStepWanted = level != CallTracer.Level.NOTHING;
        }

        @Override
        public void hardwareMarks(MmId mm, Va va, boolean dirty) {
            updates.add(TracedCall.ofHardwareUpdate(mm, va, dirty));
        }

        @Override
        public TracedStep stop() {
            return isStepWanted ? new TracedStep(List.copyOf(updates), /* queries= */ List.of()) : TracedStep.EMPTY;
        }
    }
}
