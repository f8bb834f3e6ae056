package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.guard.HangDetector;
import dev.pagetwin.checker.model.twin.state.Abstraction;
import dev.pagetwin.checker.model.twin.state.EventLog;
import dev.pagetwin.checker.model.twin.state.ResultDecoder;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;
import org.eclipse.collections.impl.list.mutable.primitive.LongArrayList;

/**
 * Fast checks that the implementation follows the specification, for searches that try many steps from one state. The
 * {@link StepChecker} makes all checks at once. Here they are separate, so that a search can skip those whose answer it
 * already knows. With both sides in the same state, a search does this:
 *
 * <ol>
 *   <li>It runs a step with {@link #runAndCheckEvents}. That checks the result, and the <em>monitors</em>: the rules
 *       about the step's hardware events, such as PTE writes and TLB flushes.
 *   <li>It checks the new state, for example with {@link #passesTolerantCheck}.
 *   <li>If a check has failed, it lets the {@code StepChecker} decide whether the step is really wrong, and describe
 *       the failure. It either runs the step again, or calls {@link #judgeLastStep}.
 * </ol>
 *
 * <p>If the <em>design</em> (the code under test) throws, the check fails, and the exception is kept for {@code
 * judgeLastStep}.
 */
public final class QuickChecks {
    /** Stands in place of the ordinal of a {@link Rejection} if the specification accepts the operation. */
    public static final int NOT_REJECTED = -1;

    /**
     * The answer for a step that has failed its check. For a step that passes, the answer is the bit mask {@link
     * Oracle#appliedMonitors}, with which a search counts how often each monitor was put to the test.
     */
    public static final int CHECK_FAILED = -1;

    private static final int NO_MONITOR_APPLIED = 0;

    private final Implementation impl;
    private final Kernel kernel;
    private final EventLog log;

    /** Judges the events of a step, and remembers the verdict for each distinct log. */
    private final MonitorCache monitors;

    /** Evaluates the invariants. In a race with another CPU, it also runs the monitors on that CPU's events. */
    private final Oracle oracle = new Oracle();

    /** The {@code ResultCode} of the last step. */
    private long lastResultCode;

    /** The exception of the last step, or of a check after it. */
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

    /**
     * Runs a step, and checks its result and hardware events.
     *
     * @param binding calls the kernel's method for this kind of operation
     * @return {@link #CHECK_FAILED} if the result is wrong or a monitor is broken; otherwise the applied monitors
     */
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
     * @param result the implementation's result
     * @param appliedMonitors {@link #CHECK_FAILED} if the step {@link #hasFailed}; otherwise the monitors that
     *     have applied to the other CPU's events. For the step's own events, {@link #runAndCheckEvents} gives the mask
     * @param hardwareUpdate the update of the young or dirty bit by hardware, or null if the access changed no PTE
     * @param overlapped whether the access really happened during the step, and not after it
     */
    public record RacedStepResult(
            Result result, int appliedMonitors, HardwareEvent.@Nullable Marked hardwareUpdate, boolean overlapped) {
        /** Whether a monitor is broken, or the design has thrown. */
        public boolean hasFailed() {
            return appliedMonitors == CHECK_FAILED;
        }
    }

    /**
     * Runs a step with its race, and checks the hardware events. The caller checks the result, because the correct
     * result depends on whether the step or the other CPU's access came first.
     */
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

    /**
     * Whether the implementation rejects the operation for the expected reason. Does not check that the state is
     * unchanged.
     */
    public boolean isRejected(Op op, Rejection expected) {
        try {
            return ResultDecoder.isRejected(run(Binding.forOperation(op), op), expected);
        } catch (Throwable e) {
            keepException(e);
            return false;
        }
    }

    /**
     * Does {@link #isRejected} for all the operations that the specification rejects in the state {@code spec}. A
     * search asks this in every state, so the operations come in arrays that it has prepared once. An example:
     *
     * <pre>
     * ops       fault v0   fault v1   exit A     sorted by kind
     * bindings  fault      fault      exit       calls the kernel's method for that kind
     * kindEnds  2          2          3          the index at which the next kind begins
     * </pre>
     *
     * @param reasons receives the specification's answer to each operation: the ordinal of its {@link Rejection}, or
     *     {@link #NOT_REJECTED}. Incomplete if the result is false
     */
    public boolean rejectsAlike(Op[] ops, Binding[] bindings, int[] kindEnds, Machine spec, int[] reasons) {
        // Restart the count of loop iterations, by which an endless loop is detected.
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

    /** Runs a step, and keeps its result code for {@link #judgeLastStep}. */
    private long run(Binding binding, Op op) {
        lastException = null;
        lastResultCode = impl.runWithoutDecoding(binding, op);
        return lastResultCode;
    }

    /**
     * Appends the last step's hardware events to a key, so that a search can cache a verdict about these events. The
     * key has as much detail as the monitors need.
     */
    public void appendLastEventsToCacheKey(LongArrayList key) {
        log.appendToCacheKey(key);
    }

    // ---- states

    /**
     * Whether the implementation is in the state {@code spec}, apart from differences that no program can see. Like the
     * two stricter checks below, this also requires that the kernel's data structures are consistent, and that the
     * design's own invariants hold. The caller checks the specification's invariants.
     */
    public boolean passesTolerantCheck(Machine spec) {
        try {
            return (impl.matchesExactly(spec) || matchesWithTolerances(spec)) && passesSelfChecks(spec);
        } catch (Throwable e) {
            keepException(e);
            return false;
        }
    }

    /** The slow comparison, which permits the invisible differences that {@link Abstraction} lists. */
    private boolean matchesWithTolerances(Machine spec) {
        return impl.readState(spec).equals(spec) && impl.readAccounting(spec).equals(impl.expectedAccounting(spec));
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

    /** Like {@link #passesExactCheck}, and the specification's invariants hold too. */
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

    /**
     * Whether the invariants that the design's author has added hold. Throws if the kernel's data structures are
     * inconsistent.
     */
    private boolean passesSelfChecks(Machine spec) {
        kernel.checkRep();
        return impl.ownProperties().brokenInvariants(spec).isEmpty();
    }

    /**
     * Whether the counters that the kernel keeps for speed, such as its number of PMD mappings, are correct. A search
     * needs this even in a state that it has checked before: it recognises states by their snapshots, and a snapshot
     * omits these counters.
     */
    public boolean hasCorrectKernelCounters() {
        try {
            kernel.checkCounts();
            return true;
        } catch (Throwable e) {
            keepException(e);
            return false;
        }
    }

    /**
     * Returns the specification's state with the implementation's extra dirty bits. The PTEs of a contpte block share a
     * TLB entry, so a write to one page may make the others dirty too. Returns null if the design throws.
     */
    public @Nullable Machine withSpreadDirtyBits(Machine spec) {
        try {
            return impl.withSpreadDirtyBits(spec);
        } catch (Throwable e) {
            keepException(e);
            return null;
        }
    }

    // ---- after a check has failed

    /** Keeps what the design has thrown for {@link #judgeLastStep}. */
    private void keepException(Throwable e) {
        lastException = CaughtExceptions.findRealFailure(e);
    }

    /**
     * Lets the checker judge the step that has just run, from its recorded result or exception. The step is not run
     * again, because a design that is not deterministic might pass the second time.
     *
     * @param number the position of the step in its run, for the report
     */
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
