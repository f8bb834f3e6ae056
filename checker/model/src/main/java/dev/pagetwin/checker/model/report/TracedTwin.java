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
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.impl.KernelView;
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
 * <p>What is recorded depends on the design: see {@link HookCallLog} and {@link HardwareUpdateLog}.
 */
final class TracedTwin {
    private final StepLog log;

    private final Twin twin;

    /** Takes steps on the twin, and checks each. */
    private final LiveRun checkedRun;

    /** The sizes of the machine. */
    private final Geometry geometry;

    private final KernelView view;

    TracedTwin(Bounds bounds, Design design, Compare compare) {
        // Only a design that a user wrote has a tracer.
        CallTracer tracer = design.probe().newTracer(bounds);
        Kernel kernel = tracer == null ? design.boot(bounds) : tracer.boot();
        geometry = kernel.geometry();
        view = kernel.view();
        twin = new Twin(bounds, kernel, compare, RunObserver.NONE);
        checkedRun = new LiveRun(twin);
        log = tracer == null
                ? HardwareUpdateLog.attachTo(twin.implementation())
                : HookCallLog.attachTo(twin.implementation(), tracer);
    }

    Twin twin() {
        return twin;
    }

    KernelView view() {
        return view;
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
        log.start(level);
        checkedRun.withReplayLength(stepsInRun).take(op);
        TracedStep recorded = log.stop();
        if (hasFailedProgressCheck()) {
            // A record also lists queries: the calls with which the checker reads the design's state after the step.
            // The progress check has taken further steps and read those states too. A reader would take its queries
            // for this step's, so drop them all.
            return new TracedStep(recorded.hooks(), /* queries= */ List.of());
        }
        return recorded;
    }

    /**
     * Runs one step on the design alone, and returns its record. If the design throws, the exception is ignored,
     * because the run is already known to fail.
     */
    TracedStep stepImplementationOnly(Op op, CallTracer.Level level) {
        log.start(level);
        getOrNullIfThrown(() -> twin.implementation().run(op));
        return log.stop();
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
     * design gets stuck or leaks. Returns an empty list if that check has not failed, or if hooks are not recorded.
     */
    List<RecordedRun.ProgressCheckStep> repeatProgressCheck() {
        boolean recordsHooks = log instanceof HookCallLog;
        if (!recordsHooks || !hasFailedProgressCheck()) {
            return List.of();
        }
        // A Divergence does not keep the check's steps, so search for them again. A design that behaves as it did the
        // first time gives the same stall.
        Stall stall = twin.implementation().findStall();
        if (stall == null) {
            return List.of();
        }
        return stall.steps().stream()
                .map(op -> new RecordedRun.ProgressCheckStep(op, stepImplementationOnly(op, CallTracer.Level.DETAILS)))
                .toList();
    }

    /** Runs code that calls the design. Returns null if the design makes it throw, so that a report is still made. */
    <T extends Object> @Nullable T getOrNullIfThrown(Supplier<T> code) {
        // If the design loops for ever, the hang detector makes it throw. The limit depends on the machine's size.
        HangDetector.resetBudget(geometry);
        try {
            return code.get();
        } catch (Throwable e) {
            rethrowUnlessDesignIsAtFault(e);
            return null;
        }
    }

    /** Resets the hang detector, and rethrows if the cause is a limit of pagetwin or a full heap. */
    private static void rethrowUnlessDesignIsAtFault(Throwable e) {
        CaughtExceptions.findRealFailure(e);
    }

    /** Records what happens within one step. */
    private interface StepLog {
        void start(CallTracer.Level level);

        TracedStep stop();
    }

    /** For a user's design: notes each call of its <em>hooks</em>, the methods that the kernel calls. */
    private record HookCallLog(CallTracer tracer) implements StepLog {
        static HookCallLog attachTo(Implementation implementation, CallTracer tracer) {
            implementation.setStepListener(tracer);
            // With each call, the tracer notes how many hardware events, such as TLB flushes, the step has had so far.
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

    /**
     * For any other design: notes each time that a racing access of another CPU makes a PTE young or dirty. A report
     * lists these updates like hook calls.
     */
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
