package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.vm.Protocol;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.abstraction.ComparableObservations;
import dev.pagetwin.checker.linux.oracle.wording.RegressionTitles;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Errno;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Observation.Fault;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Violation;
import dev.pagetwin.checker.litmus.syscall.compat.Compatibility;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Content.Field;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds regressions: things that work on the base, which is the kernel without the patch, and no longer work on the
 * patched kernel. The specification allows many results, so checking one kernel alone cannot find these. This class
 * therefore compares the runs of one test program on both kernels. A regression is one of these:
 *
 * <ul>
 *   <li>a call does worse than on the base: for example, it fails or reads other data. {@link Compatibility} decides
 *       which differences are acceptable;
 *   <li>the program completes on the base, and <i>ends early</i> with the patch: it stops without a failure, for
 *       example because the kernel refuses its settings, and no bad luck can be the reason;
 *   <li>the base keeps the {@link PagingRules}, and the patched kernel breaks one of them. These rules say that a full
 *       reclaim evicts every page, and that a page in a locked VMA is mlocked.
 * </ul>
 *
 * <p>A run on the base costs time, so callers first ask {@link #needsRunOnBase}, and only then {@link #findBetween}.
 */
public final class Regression {
    /** The setup, which applies a program's settings, is call 0 in a trace. The other calls count from 1. */
    private static final int SETUP_CALL = 0;

    private Regression() {}

    /**
     * Whether a run on the patched kernel may show a regression, so that it is worth running the program on the base.
     * That is so if it ends early, breaks a paging rule, or has a result that only a comparison can judge.
     *
     * @param first the first call to look at, counted from 1
     */
    public static boolean needsRunOnBase(Outcome outcome, int first) {
        Program program = outcome.program();
        // Calls can be compared only up to the first failure, race or injected failure.
        int last = Math.min(callsBeforeFailure(outcome), Compatibility.comparableCalls(program));
        for (int number = first; number <= last; number++) {
            Trace.Completion completion = outcome.trace().completion(number);
            if (completion == null) {
                continue;
            }
            if (needsComparison(program, program.calls().get(number - 1), completion.seen())) {
                return true;
            }
        }
        return endsEarly(outcome) || pagingFailureOf(outcome) != null;
    }

    /**
     * Whether only a comparison with the base can judge what a call has observed. For example, the specification allows
     * a call to fail, but it is a regression if the same call succeeds on the base.
     */
    private static boolean needsComparison(Program program, Call call, Observation seen) {
        // Arg.ERROR marks a call that is meant to fail.
        boolean unexpectedError = seen.result() < 0 && !call.has(Arg.ERROR);
        // A program with the setting UNCHECKED may read values that the specification does not predict.
        boolean uncheckedAccess =
                program.setup().has(Arg.UNCHECKED) && call.type().isMemoryAccess();
        // A read of /proc/PID/pagemap has returned less than the call asked for.
        boolean shortRead = Compatibility.readsPagemap(call) && seen.result() < call.len();
        // If a call passes an address with a tag, only the base tells whether the kernel should refuse it.
        return unexpectedError || shortRead || uncheckedAccess || call.tagsAddress();
    }

    /**
     * Compares the runs of one program, and returns the first regression or null. Calls from the first failure on are
     * not compared. A difference is also ignored if the base has read stale memory, since then the base is wrong.
     */
    public static @Nullable Failure findBetween(Outcome base, Outcome patched) {
        Violation worseCall = Compatibility.regression(
                patched.program(), comparableObservations(base), comparableObservations(patched));
        if (worseCall != null) {
            return worseCallFailure(patched, worseCall);
        }
        // The other two kinds of regression count only if the program completes on the base.
        if (!base.isCompleted()) {
            return null;
        }
        return endsEarly(patched) ? earlyEndFailure(patched) : pagingFailureOf(patched);
    }

    /** The failure for a call that does worse than on the base; null if the base itself is wrong. */
    private static @Nullable Failure worseCallFailure(Outcome patched, Violation violation) {
        Violation.Mismatch mismatch = violation.mismatch();
        if (baseReadsStaleMemory(mismatch)) {
            return null;
        }
        String title = RegressionTitles.of(patched.program().calls().get(violation.call()), mismatch);
        // A violation counts calls from 0, and a failure from 1.
        return failure(title, violation.call() + 1, violation.getMessage(), mismatch);
    }

    /**
     * Whether the base itself has read garbage. pagetwin fills free pages with {@code STALE_DATA} and {@code
     * STALE_TAG}, so these values reveal uninitialised memory. {@code TORN} stands for a mix of bytes that no program
     * writes.
     *
     * <p>In a mismatch between two kernels, {@code found()} is the patched kernel's value, and the only allowed value
     * is the base's.
     */
    private static boolean baseReadsStaleMemory(Violation.Mismatch mismatch) {
        long onBase = mismatch.allowed().get(0);
        return switch (mismatch.kind()) {
            case WRONG_DATA -> onBase == Protocol.STALE_DATA || onBase == Content.TORN;
            case WRONG_TAGS -> onBase == Protocol.STALE_TAG;
            default -> false;
        };
    }

    /**
     * Whether a run was abandoned (it has stopped, but not failed), and no race, injected failure or shortage of memory
     * can be the reason.
     */
    private static boolean endsEarly(Outcome outcome) {
        if (outcome.whyAbandoned() == null) {
            return false;
        }
        Program program = outcome.program();
        // The calls that were judged, and the call at which the run was abandoned.
        List<Call> startedCalls = program.calls()
                .subList(0, Math.min(outcome.judgedCalls() + 1, program.calls().size()));
        Trace.Completion setup = outcome.trace().completion(SETUP_CALL);
        // The hugetlb pool may fail to get its pages by chance, since that depends on which frames are free.
        boolean lacksHugePages = program.setup().has(Arg.HUGETLB)
                && setup != null
                && Errno.text(setup.seen().result()).equals("ENOMEM");
        // Some types of call pick pages that vary from boot to boot, so two kernels cannot be compared on them.
        boolean hasIncomparableCall = startedCalls.stream()
                .anyMatch(call -> CallTable.row(call.type()).has(CallRow.Flag.NOT_COMPARED));
        // The comparable part ends before the first race, SIGKILL or injected failure.
        boolean endsInComparablePart = startedCalls.size() <= Compatibility.comparableCalls(program);
        return endsInComparablePart && !lacksHugePages && !hasIncomparableCall;
    }

    /** The failure for a program that ends early on the patched kernel alone. */
    private static Failure earlyEndFailure(Outcome patched) {
        String reason = String.valueOf(patched.whyAbandoned());
        return failure(reason, Failure.NO_CALL, "the program completes only on the base", /* mismatch= */ null);
    }

    /** The run's failure if that is a broken paging rule, and else null. */
    private static @Nullable Failure pagingFailureOf(Outcome outcome) {
        Failure failure = outcome.failure();
        return failure != null && PagingRules.isPagingFailure(failure) ? failure : null;
    }

    private static Failure failure(String title, int call, String message, Violation.@Nullable Mismatch mismatch) {
        return new Failure(Failure.Kind.REGRESSION, title, call, message, /* detail= */ "", mismatch, /* amount= */ 0);
    }

    /**
     * Whether a failure says that a program completes only on the base. The title of such a failure is the reason why
     * the patched run was abandoned.
     */
    public static boolean isEarlyEnd(Failure failure) {
        return failure.kind() == Failure.Kind.REGRESSION && failure.call() == Failure.NO_CALL;
    }

    /**
     * Whether a run shows a regression that was found earlier: the same wrong value, or the same early end. This needs
     * no run on the base.
     */
    public static boolean isShownBy(Outcome outcome, Failure regression) {
        if (isEarlyEnd(regression)) {
            return regression.subject().equals(outcome.whyAbandoned());
        }
        Violation.Mismatch mismatch = regression.mismatch();
        Trace.Completion completion = outcome.trace().completion(regression.call());
        if (regression.kind() != Failure.Kind.REGRESSION || mismatch == null || completion == null) {
            return false;
        }
        if (mismatch.kind() == Violation.Kind.WRONG_RESULT) {
            return completion.seen().result() == mismatch.found();
        }
        if (mismatch.page() >= completion.seen().pages().size()) {
            return false;
        }
        Observation.Access access = completion.seen().pages().get(mismatch.page());
        if (mismatch.kind() == Violation.Kind.WRONG_FAULT) {
            return access.fault().ordinal() == mismatch.found();
        }
        Field field = mismatch.kind() == Violation.Kind.WRONG_TAGS ? Field.TAG : Field.DATA;
        // The run must have read the same wrong data or tag from the same 16-byte granule.
        return access.fault() == Fault.NONE && access.content().get(field, mismatch.granule()) == mismatch.found();
    }

    /** Whether each call of a run has returned without an error or a signal. */
    public static boolean allCallsSucceed(Outcome outcome) {
        List<Observation> observations = comparableObservations(outcome);
        return observations.size() == outcome.program().calls().size()
                && observations.stream().allMatch(Regression::succeeded);
    }

    private static boolean succeeded(Observation call) {
        return call.result() >= 0 && call.pages().stream().allMatch(page -> page.fault() == Fault.NONE);
    }

    /**
     * The number of calls before the first failure. A failure that names no call may have come from any call, so the
     * number is then 0.
     */
    private static int callsBeforeFailure(Outcome outcome) {
        int calls = outcome.program().calls().size();
        for (Failure failure : outcome.failures()) {
            calls = Math.min(calls, Math.max(0, failure.call() - 1));
        }
        return calls;
    }

    /** Returns what each call before the first failure has observed, in a form that can be compared between kernels. */
    private static List<Observation> comparableObservations(Outcome outcome) {
        List<Call> calls = outcome.program().calls().subList(0, callsBeforeFailure(outcome));
        return ComparableObservations.of(calls, outcome.trace());
    }
}
