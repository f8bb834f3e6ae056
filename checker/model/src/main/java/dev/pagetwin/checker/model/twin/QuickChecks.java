package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.checker.model.twin.state.EventLog;
import dev.pagetwin.checker.model.twin.state.ResultDecoder;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.eclipse.collections.impl.list.mutable.primitive.LongArrayList;

/**
 * The {@link StepChecker}'s checks in separate, fast parts, so that a search can skip those whose answer it knows. A
 * failed check proves nothing: the {@code StepChecker} then decides. If the design throws, the check fails, and the
 * exception is kept for {@link #judgeLastStep}.
 */
public final class QuickChecks {
    /** Stands in place of the ordinal of a {@link Rejection} if the specification accepts the operation. */
    public static final int NOT_REJECTED = -1;

    /** For a step that passes, the answer is instead the mask of {@link Oracle#appliedMonitors}. */
    public static final int CHECK_FAILED = -1;

    private static final int NO_MONITOR_APPLIED = 0;

    private final Implementation impl;
    private final Kernel kernel;
    private final EventLog log;

    private final MonitorCache monitors;

    private final Oracle oracle = new Oracle();

    private long lastResultCode;

    private @Nullable Throwable lastException;

    public QuickChecks(Implementation impl) {
        this(impl, new MonitorCache());
    }

    QuickChecks(Implementation impl, MonitorCache monitors) {
        this.impl = impl;
        this.kernel = impl.kernel();
        this.log = impl.eventLog();
        this.monitors = monitors;
    }

    // ---- results and hardware events

    /** Returns {@link #CHECK_FAILED} if the result is wrong or a monitor is broken, and else the applied monitors. */
    public int runAndCheckEvents(Binding binding, Op op, Machine before, Result expected) {
        try {
            Result actual = ResultDecoder.decode(run(binding, op));
            if (!Objects.equals(actual, expected)) {
                return CHECK_FAILED;
            }
            // Without events, no monitor applies.
            return log.isEmpty() ? NO_MONITOR_APPLIED : monitors.judgeEvents(before, log);
        } catch (Throwable e) {
            keepException(e);
            return CHECK_FAILED;
        }
    }

    /**
     * What happened in a step that raced with another CPU's access.
     *
     * @param appliedMonitors those that applied to the other CPU's events, or {@link #CHECK_FAILED}
     * @param hardwareUpdate null if the access changed no PTE
     * @param overlapped whether the access really happened during the step, and not after it
     */
    public record RacedStepResult(
            Result result, int appliedMonitors, HardwareEvent.@Nullable Marked hardwareUpdate, boolean overlapped) {
        public boolean hasFailed() {
            return appliedMonitors == CHECK_FAILED;
        }
    }

    /** The caller checks the result, because it depends on whether the step or the other CPU's access came first. */
    public RacedStepResult runWithRace(Raced op, Machine before) {
        try {
            Result result = ResultDecoder.decode(run(Binding.forOperation(op), op));
            boolean ownEventsPass = monitors.judgeEvents(before, log) != CHECK_FAILED;
            boolean allEventsPass = ownEventsPass
                    && oracle.brokenMonitors(before, log.raceEvents()).isEmpty();
            int appliedMonitors = allEventsPass ? oracle.appliedMonitors() : CHECK_FAILED;
            return new RacedStepResult(result, appliedMonitors, log.hardwareUpdate(), impl.raceOverlapped());
        } catch (Throwable e) {
            keepException(e);
            // CHECK_FAILED makes the caller ask for the full check, so the other values are only placeholders.
            return new RacedStepResult(Result.OK, CHECK_FAILED, /* hardwareUpdate= */ null, /* overlapped= */ false);
        }
    }

    /** Does not check that the state is unchanged. */
    public boolean isRejected(Op op, Rejection expected) {
        try {
            return ResultDecoder.isRejected(run(Binding.forOperation(op), op), expected);
        } catch (Throwable e) {
            keepException(e);
            return false;
        }
    }

    /**
     * Does {@link #isRejected} for all that the specification rejects. A search asks this in every state, so it
     * prepares the arrays once: {@code ops} are sorted by kind, and {@code kindEnds} has for each the index at which
     * the next kind begins.
     *
     * @param reasons receives the specification's answer to each operation: the ordinal of its {@link Rejection}, or
     *     {@link #NOT_REJECTED}. Incomplete if the result is false
     */
    public boolean rejectsAlike(Op[] ops, Binding[] bindings, int[] kindEnds, Machine spec, int[] reasons) {
        HangDetector.resetBudget(kernel.geometry());
        try {
            int kindStart = 0;
            while (kindStart < ops.length) {
                int kindEnd = kindEnds[kindStart];
                if (!bindings[kindStart].rejectsAlike(kernel, ops, kindStart, kindEnd, spec, reasons)) {
                    return false;
                }
                kindStart = kindEnd;
            }
            return true;
        } catch (Throwable e) {
            keepException(e);
            return false;
        }
    }

    private long run(Binding binding, Op op) {
        lastException = null;
        lastResultCode = impl.runWithoutDecoding(binding, op);
        return lastResultCode;
    }

    /** The key has as much detail of the events as the monitors need. */
    public void appendLastEventsToCacheKey(LongArrayList key) {
        log.appendToCacheKey(key);
    }

    // ---- states

    /**
     * Ignores differences that no program can see. Like the stricter checks, it also requires consistent data
     * structures and the design's own invariants. The caller checks the specification's.
     */
    public boolean passesTolerantCheck(Machine spec) {
        try {
            return (impl.matchesExactly(spec) || matchesWithTolerances(spec)) && passesSelfChecks(spec);
        } catch (Throwable e) {
            keepException(e);
            return false;
        }
    }

    private boolean matchesWithTolerances(Machine spec) {
        return impl.readState(spec).equals(spec) && impl.readAccounting(spec).equals(impl.expectedAccounting(spec));
    }

    /** Runs a bulk call. False also if it throws. */
    public boolean runsWithResult(Bulk call, Result expected) {
        try {
            return impl.run(call).equals(expected);
        } catch (Throwable _) {
            // The full check runs the call again.
            return false;
        }
    }

    /** Like {@link #passesTolerantCheck}, but makes only the fast comparison, {@link Implementation#matchesExactly}. */
    public boolean passesExactCheck(Machine spec) {
        try {
            return impl.matchesExactly(spec) && passesSelfChecks(spec);
        } catch (Throwable e) {
            keepException(e);
            return false;
        }
    }

    public boolean passesExactCheckAndInvariants(Machine spec) {
        try {
            return passesExactCheck(spec)
                    && oracle.brokenStateInvariants(spec, impl.expectedAccounting(spec))
                            .isEmpty();
        } catch (Throwable e) {
            keepException(e);
            return false;
        }
    }

    /** Throws if the kernel's data structures are inconsistent. */
    private boolean passesSelfChecks(Machine spec) {
        kernel.checkRep();
        return impl.ownProperties().brokenInvariants(spec).isEmpty();
    }

    /** A search needs this even in a known state, because snapshots omit the counters that the kernel keeps. */
    public boolean hasCorrectKernelCounters() {
        try {
            kernel.checkCounts();
            return true;
        } catch (Throwable e) {
            keepException(e);
            return false;
        }
    }

    /** Returns null if the design throws. */
    public @Nullable Machine withSpreadDirtyBits(Machine spec) {
        try {
            return impl.withSpreadDirtyBits(spec);
        } catch (Throwable e) {
            keepException(e);
            return null;
        }
    }

    // ---- after a check has failed

    private void keepException(Throwable e) {
        lastException = CaughtExceptions.findRealFailure(e);
    }

    /** Does not run the step again, because a design that is not deterministic might pass the second time. */
    public JudgedStep judgeLastStep(StepChecker checker, Op op, Machine before, int number) {
        Throwable thrown = lastException;
        if (thrown != null) {
            return checker.judgeCrash(op.apply(before), thrown, number);
        }
        try {
            return checker.judgeFinishedStep(op, before, impl.decode(lastResultCode), number);
        } catch (Throwable e) {
            return checker.judgeCrash(op.apply(before), e, number);
        }
    }
}
