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
 * {@link StepChecker} makes all checks at once. Here each method makes only some of them, so that a search can skip the
 * checks whose answer it already knows. The two sides must be in the same state before each step.
 *
 * <p>This class never reports a failure itself. If a check fails, the search calls {@link #judgeLastStep}, and the
 * {@code StepChecker} decides and describes the failure. If the <em>design</em> (the code under test) throws, the check
 * fails too, and the exception is kept for {@code judgeLastStep}.
 *
 * <p>A <em>monitor</em> is a rule about the hardware events of a step, such as its PTE writes and TLB flushes. A
 * monitor <em>applies</em> to a step if the step has events of the kind that it judges. To measure coverage, a search
 * gets these monitors as a bit mask; see {@link Oracle#appliedMonitors}.
 */
public final class QuickChecks {
    /** Marks an operation that the specification accepts, in the array {@code reasons} of {@link #rejectsAlike}. */
    public static final int ENABLED = -1;

    /** Takes the place of the mask of applied monitors if a check has failed. */
    public static final int WRONG = -1;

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
    private @Nullable Throwable lastFailure;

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
     * @return the mask of applied monitors, or {@link #WRONG} if the result is wrong or a monitor is broken
     */
    public int runAndCheckEvents(Binding binding, Op op, Machine before, Result expected) {
        try {
            Result actual = ResultDecoder.decode(run(binding, op));
            if (!Objects.equals(actual, expected)) {
                return WRONG;
            }
            // Without events, no monitor applies.
            return log.isEmpty() ? NO_MONITOR_APPLIED : monitors.appliedMonitorsOrWrong(before, log);
        } catch (Throwable e) {
            lastFailure = CaughtExceptions.findRealFailure(e);
            return WRONG;
        }
    }

    /**
     * What happened in a step that raced with another CPU's access.
     *
     * @param result the implementation's result
     * @param appliedMonitors the mask of monitors that have applied to the other CPU's events, or {@link #WRONG}
     * @param hardwareUpdate the update of the young or dirty bit by hardware, or null if the access changed no PTE
     * @param overlapped whether the access really happened during the step, and not after it
     */
    public record RacedStepResult(
            Result result, int appliedMonitors, HardwareEvent.@Nullable Marked hardwareUpdate, boolean overlapped) {}

    /**
     * Runs a step with its race, and checks the hardware events. The caller checks the result, because the correct
     * result depends on whether the step or the other CPU's access came first.
     */
    public RacedStepResult runWithRace(Raced op, Machine before) {
        try {
            Result answer = ResultDecoder.decode(run(Binding.forOperation(op), op));
            // First judge the step's own events, and then the other CPU's.
            boolean monitorsHold = monitors.appliedMonitorsOrWrong(before, log) != WRONG
                    && oracle.brokenMonitors(before, log.raceEvents()).isEmpty();
            int appliedMonitors = monitorsHold ? oracle.appliedMonitors() : WRONG;
            return new RacedStepResult(answer, appliedMonitors, log.hardwareUpdate(), impl.raceOverlapped());
        } catch (Throwable e) {
            lastFailure = CaughtExceptions.findRealFailure(e);
            // WRONG makes the caller ask for the full check, so the other values are only placeholders.
            return new RacedStepResult(Result.OK, WRONG, /* hardwareUpdate= */ null, /* overlapped= */ false);
        }
    }

    /**
     * Whether the implementation rejects the operation for the expected reason. The caller checks that the state is
     * unchanged, and may do so once for many rejections.
     */
    public boolean isRejected(Op op, Rejection expected) {
        try {
            return ResultDecoder.isRejected(run(Binding.forOperation(op), op), expected);
        } catch (Throwable e) {
            lastFailure = CaughtExceptions.findRealFailure(e);
            return false;
        }
    }

    /**
     * Whether the implementation agrees with the specification's rejections. Each operation that the specification
     * rejects must be rejected by the implementation too, and for the same reason. The arguments are parallel arrays,
     * because a search asks this in every state.
     *
     * @param ops operations, grouped by kind
     * @param bindings for each operation, the object that calls the kernel's method for it
     * @param ends for each operation, the index at which its group ends. For the kinds A, A, B, this is 2, 2, 3
     * @param reasons receives the ordinal of each rejection, or {@link #ENABLED}; incomplete if the result is false
     */
    public boolean rejectsAlike(Op[] ops, Binding[] bindings, int[] ends, Machine spec, int[] reasons) {
        // Restart the count of loop iterations, by which an endless loop is detected.
        HangDetector.resetBudget(kernel.geometry());
        try {
            // Each round handles all operations of one kind.
            for (int from = 0; from < ops.length; from = ends[from]) {
                if (!bindings[from].rejectsAlike(kernel, ops, from, ends[from], spec, reasons)) {
                    return false;
                }
            }
            return true;
        } catch (Throwable e) {
            lastFailure = CaughtExceptions.findRealFailure(e);
            return false;
        }
    }

    /** Runs a step, and keeps its result code for {@link #judgeLastStep}. */
    private long run(Binding binding, Op op) {
        lastFailure = null;
        lastResultCode = impl.runWithoutDecoding(binding, op);
        return lastResultCode;
    }

    /**
     * Appends the last step's hardware events to a cache key, in as much detail as the monitors need. Steps with equal
     * keys have equal events.
     */
    public void appendLastEventsTo(LongArrayList key) {
        log.appendToCacheKey(key);
    }

    // ---- states

    /**
     * Whether the implementation is in the specification's state {@code spec}, apart from differences that no program
     * can see, and {@link #passesSelfChecks passes its self-checks}. The caller checks the specification's invariants.
     */
    public boolean passesTolerantCheck(Machine spec) {
        try {
            return (impl.matchesExactly(spec) || matchesWithTolerances(spec)) && passesSelfChecks(spec);
        } catch (Throwable e) {
            lastFailure = CaughtExceptions.findRealFailure(e);
            return false;
        }
    }

    /** The slow comparison, which permits the invisible differences that {@link Abstraction} lists. */
    private boolean matchesWithTolerances(Machine spec) {
        return impl.readState(spec).equals(spec) && impl.readAccounting(spec).equals(impl.expectedAccounting(spec));
    }

    /** Like {@link #passesTolerantCheck}, but permits no difference at all. */
    public boolean passesExactCheck(Machine spec) {
        try {
            return impl.matchesExactly(spec) && passesSelfChecks(spec);
        } catch (Throwable e) {
            lastFailure = CaughtExceptions.findRealFailure(e);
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
            lastFailure = CaughtExceptions.findRealFailure(e);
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
    public boolean hasCorrectCounters() {
        try {
            kernel.checkCounts();
            return true;
        } catch (Throwable e) {
            lastFailure = CaughtExceptions.findRealFailure(e);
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
            lastFailure = CaughtExceptions.findRealFailure(e);
            return null;
        }
    }

    /**
     * Lets the checker judge the step that has just run, from its recorded result or exception. The step is not run
     * again, because a design that is not deterministic might pass the second time.
     *
     * @param number the position of the step in its run, for the report
     */
    public JudgedStep judgeLastStep(StepChecker checker, Op op, Machine before, int number) {
        Throwable failure = lastFailure;
        if (failure != null) {
            return checker.judgeCrash(op.apply(before), failure, number);
        }
        try {
            return checker.judgeFinishedStep(op, before, impl.decode(lastResultCode), number);
        } catch (Throwable e) {
            return checker.judgeCrash(op.apply(before), e, number);
        }
    }
}
