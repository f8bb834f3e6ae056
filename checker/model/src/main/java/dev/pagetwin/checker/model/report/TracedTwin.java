package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.code.CallTracer;
import dev.pagetwin.checker.model.code.TracedCall;
import dev.pagetwin.checker.model.code.TracedStep;
import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.checker.model.guard.StepListener;
import dev.pagetwin.checker.model.harm.RunPastDivergence;
import dev.pagetwin.checker.model.report.RecordedStep.Phase;
import dev.pagetwin.checker.model.report.StepSnapshot.Actual;
import dev.pagetwin.checker.model.report.StepSnapshot.Side;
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
import dev.pagetwin.checker.model.twin.steps.StepGroups;
import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Replays steps on a {@link Twin} for a failure's report, and records what happens within each. */
final class TracedTwin {
    private final StepLog log;

    private final Twin twin;

    private final LiveRun checkedRun;

    private final Geometry geometry;

    private final Abstraction abstraction;

    private final Machine boot;

    private final StepGroups.Builder groups = new StepGroups.Builder();

    private int stepsTaken;

    /** Null while the twin has it, which is up to the failing step. */
    private @Nullable Side specAfterFailure;

    /** With the record of what the programs have stored. Null once the design has thrown, or cannot be read. */
    private @Nullable Machine designState;

    TracedTwin(Bounds bounds, Design design, Compare compare) {
        // Only a design that a user wrote has a tracer.
        CallTracer tracer = design.probe().newTracer(bounds);
        Kernel kernel = tracer == null ? design.boot(bounds) : tracer.boot();
        geometry = kernel.geometry();
        abstraction = new Abstraction(kernel.view(), bounds);
        twin = new Twin(bounds, kernel, compare, RunObserver.NONE);
        boot = twin.machine();
        designState = boot;
        checkedRun = new LiveRun(twin);
        log = tracer == null
                ? HardwareUpdateLog.attachTo(twin.implementation())
                : HookCallLog.attachTo(twin.implementation(), tracer);
    }

    @Nullable
    Divergence divergence() {
        return checkedRun.divergence();
    }

    /** A long run compares whole states only at intervals, so this needs {@code stepsInRun}. */
    RecordedStep stepAndCheck(Op op, int stepsInRun, CallTracer.Level level) {
        Machine before = twin.machine();
        log.start(level);
        checkedRun.withReplayLength(stepsInRun).take(op);
        TracedStep calls = log.stop();
        if (hasFailedProgressCheck()) {
            // The progress check has queried further states. A reader would take its queries for this step's.
            calls = new TracedStep(calls.hooks(), /* queries= */ List.of());
        }
        Result found = twin.implementation().takeLastResult();
        Outcome specified = new Outcome(twin.result(), twin.machine());
        designState = divergence() == null ? twin.machine() : readDesignState(op, before, specified, found);
        boolean isTraced = level != CallTracer.Level.NOTHING;
        return record(op, Phase.CHECKED, before, specified, found, isTraced ? calls : null);
    }

    /** Both sides start from the design's state. Null if that is too corrupt to go on. */
    @Nullable
    RecordedStep stepAfterFailure(Op op, Phase phase) {
        Machine before = designState;
        if (before == null) {
            return null;
        }
        Outcome specified = getOrNullIfThrown(() -> op.apply(before));
        Accounting counts = specified == null ? null : getOrNullIfThrown(() -> Accounting.of(specified.machine()));
        if (specified == null || counts == null) {
            return null;
        }
        specAfterFailure = new Side(specified.machine(), counts);
        TracedStep calls = stepImplementationOnly(op, CallTracer.Level.DETAILS);
        Result found = twin.implementation().takeLastResult();
        designState = readDesignState(op, before, specified, found);
        return record(op, phase, before, specified, found, calls);
    }

    private @Nullable Machine readDesignState(Op op, Machine before, Outcome specified, @Nullable Result found) {
        if (found == null) {
            return null;
        }
        Machine stores = RunPastDivergence.stateWithStores(op, before, specified, found);
        return getOrNullIfThrown(() -> twin.implementation().readState(stores == null ? before : stores));
    }

    private RecordedStep record(
            Op op, Phase phase, Machine before, Outcome specified, @Nullable Result found, @Nullable TracedStep calls) {
        Machine after = designState == null ? specified.machine() : designState;
        int firstOfCall = groups.add(op, before, after) + 1;
        int number = ++stepsTaken;
        // Such a step does not belong to the call that its process is in.
        boolean isOfAnotherCall =
                found instanceof Result.Rejected rejected && rejected.reason() == Rejection.NO_SUCH_CALL;
        return new RecordedStep(
                number, op, phase, found, specified.result(), isOfAnotherCall ? number : firstOfCall, calls);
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

    /** A {@link Divergence} does not keep these steps, so this searches for them again. */
    List<Op> stepsOfFailedProgressCheck() {
        Stall stall = hasFailedProgressCheck() ? twin.implementation().findStall() : null;
        return stall == null ? List.of() : stall.steps();
    }

    /** A failed implementation may throw when it is read. That part then stays empty. */
    StepSnapshot snapshot() {
        Side spec =
                specAfterFailure == null ? new Side(twin.machine(), Accounting.of(twin.machine())) : specAfterFailure;
        Implementation implementation = twin.implementation();
        Side impl = getOrNullIfThrown(() ->
                new Side(implementation.readState(spec.machine()), implementation.readAccounting(spec.machine())));
        Map<String, Long> rawPtes = getOrNullIfThrown(() -> implementation.rawPtesByAddress(boot));
        return new StepSnapshot(
                stepsTaken,
                spec,
                // This saves much memory, because successive states of the specification share their unchanged parts.
                impl != null && impl.equals(spec) ? spec : impl,
                getOrNullIfThrown(this::readActualState),
                designState == null ? spec.machine() : designState,
                rawPtes == null ? Map.of() : rawPtes,
                implementation.events());
    }

    private Actual readActualState() {
        // Nothing is in use at boot, so the reader can take no tolerated value from there.
        Machine actual = abstraction.machineWithActualTags(boot);
        return new Actual(
                actual, abstraction.savedTagsAsText(actual), abstraction.slotData(actual), abstraction.holdings());
    }

    /** Returns null if the design makes the code throw, so that a report is still made. */
    private <T extends Object> @Nullable T getOrNullIfThrown(Supplier<T> code) {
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
