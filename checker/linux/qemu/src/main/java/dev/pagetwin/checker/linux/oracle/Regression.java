package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.vm.Protocol;
import dev.pagetwin.checker.linux.guest.vm.Trace;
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
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds what works on the base but not with the patch, which the specification alone cannot: a call that does worse by
 * {@link Compatibility}, an early end that is not due to chance, or broken {@link PagingRules}. A run on the base costs
 * time, so most callers ask {@link #needsRunOnBase} first.
 */
public final class Regression {
    private static final int SETUP_CALL = 0;

    private Regression() {}

    /** {@code first} is the first call to look at, counted from 1. */
    public static boolean needsRunOnBase(Outcome outcome, int first) {
        Program program = outcome.program();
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

    /** For example, the specification lets a call fail, but that is a regression if it succeeds on the base. */
    private static boolean needsComparison(Program program, Call call, Observation seen) {
        boolean isMeantToFail = call.has(Arg.ERROR);
        boolean failsUnexpectedly = seen.result() < 0 && !isMeantToFail;
        // A program with the setting UNCHECKED may read values that the specification does not predict.
        boolean hasUnpredictedValue =
                program.setup().has(Arg.UNCHECKED) && call.type().isMemoryAccess();
        boolean readsTooLittleOfPagemap = Compatibility.readsPagemap(call) && seen.result() < call.len();
        // A kernel may accept or refuse an address with a tag. The base tells which is right.
        boolean passesTaggedAddress = call.tagsAddress();
        return failsUnexpectedly || readsTooLittleOfPagemap || hasUnpredictedValue || passesTaggedAddress;
    }

    /** Calls from the first failure on are not compared. */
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

    private static @Nullable Failure worseCallFailure(Outcome patched, Violation violation) {
        Violation.Mismatch mismatch = violation.mismatch();
        if (baseReadsStaleMemory(mismatch)) {
            return null;
        }
        int callIndex = violation.call();
        String subject = titleOf(patched.program().calls().get(callIndex), mismatch);
        int callNumber = callIndex + 1;
        return failure(subject, callNumber, violation.getMessage(), mismatch);
    }

    /**
     * {@code STALE_DATA} and {@code STALE_TAG} reveal uninitialised memory. {@code TORN} is a mix that no program
     * writes.
     */
    private static boolean baseReadsStaleMemory(Violation.Mismatch mismatch) {
        long onBase = valueOnBase(mismatch);
        return switch (mismatch.kind()) {
            case WRONG_DATA -> onBase == Protocol.STALE_DATA || onBase == Content.TORN;
            case WRONG_TAGS -> onBase == Protocol.STALE_TAG;
            default -> false;
        };
    }

    /** A mismatch between two kernels lists just one allowed value: the one that the base has observed. */
    private static long valueOnBase(Violation.Mismatch mismatch) {
        return mismatch.allowed().get(0);
    }

    private static boolean endsEarly(Outcome outcome) {
        return outcome.whyAbandoned() != null && !hasStartedUnpredictableCall(outcome) && !lacksHugePages(outcome);
    }

    /** A call is unpredictable if its effect can differ between two correct kernels. */
    private static boolean hasStartedUnpredictableCall(Outcome abandoned) {
        Program program = abandoned.program();
        // The calls that have passed, and the call at which the run has stopped.
        int startedCalls = Math.min(abandoned.judgedCalls() + 1, program.calls().size());
        if (startedCalls > Compatibility.comparableCalls(program)) {
            // The run has reached a race, a SIGKILL or an injected failure, or it has a memory limit.
            return true;
        }
        // Some types of call pick pages that vary from boot to boot.
        return program.calls().subList(0, startedCalls).stream()
                .anyMatch(call -> CallTable.row(call.type()).has(CallRow.Flag.NOT_COMPARED));
    }

    /** Whether the setup can fill the hugetlb pool depends on which frames happen to be free. */
    private static boolean lacksHugePages(Outcome outcome) {
        Trace.Completion setup = outcome.trace().completion(SETUP_CALL);
        return outcome.program().setup().has(Arg.HUGETLB)
                && setup != null
                && Errno.text(setup.seen().result()).equals("ENOMEM");
    }

    private static Failure earlyEndFailure(Outcome patched) {
        String reason = String.valueOf(patched.whyAbandoned());
        return failure(reason, Failure.NO_CALL, "the program completes only on the base", /* mismatch= */ null);
    }

    private static @Nullable Failure pagingFailureOf(Outcome outcome) {
        Failure failure = outcome.failure();
        return failure != null && PagingRules.isPagingFailure(failure) ? failure : null;
    }

    private static Failure failure(String subject, int call, String message, Violation.@Nullable Mismatch mismatch) {
        return new Failure(
                Failure.Kind.REGRESSION, subject, call, message, /* detail= */ "", mismatch, /* amount= */ 0);
    }

    /** The subject of an early end is the reason why the patched run was abandoned. */
    public static boolean isEarlyEnd(Failure failure) {
        return failure.kind() == Failure.Kind.REGRESSION && failure.call() == Failure.NO_CALL;
    }

    /** Whether a run shows the same wrong value or early end again. This needs no run on the base. */
    public static boolean isShownBy(Outcome outcome, Failure regression) {
        if (isEarlyEnd(regression)) {
            return outcome.whyAbandoned() != null && regression.sameAs(earlyEndFailure(outcome));
        }
        Violation.Mismatch mismatch = regression.mismatch();
        Trace.Completion completion = outcome.trace().completion(regression.call());
        if (regression.kind() != Failure.Kind.REGRESSION || mismatch == null || completion == null) {
            return false;
        }
        return hasSameWrongValue(completion.seen(), mismatch);
    }

    private static boolean hasSameWrongValue(Observation seen, Violation.Mismatch mismatch) {
        if (mismatch.kind() == Violation.Kind.WRONG_RESULT) {
            return seen.result() == mismatch.found();
        }
        // The other kinds of mismatch are about one of the pages that the call accesses.
        if (mismatch.page() >= seen.pages().size()) {
            return false;
        }
        Observation.Access access = seen.pages().get(mismatch.page());
        if (mismatch.kind() == Violation.Kind.WRONG_FAULT) {
            return access.fault() == mismatch.foundFault();
        }
        Field field = mismatch.kind() == Violation.Kind.WRONG_TAGS ? Field.TAG : Field.DATA;
        return access.fault() == Fault.NONE && access.content().get(field, mismatch.granule()) == mismatch.found();
    }

    public static boolean allCallsSucceed(Outcome outcome) {
        List<Observation> observations = comparableObservations(outcome);
        return observations.size() == outcome.program().calls().size()
                && observations.stream().allMatch(Regression::succeeded);
    }

    private static boolean succeeded(Observation call) {
        return call.result() >= 0 && call.pages().stream().allMatch(page -> page.fault() == Fault.NONE);
    }

    /** A failure that names no call may have come from any call, so the number is then 0. */
    private static int callsBeforeFailure(Outcome outcome) {
        int calls = outcome.program().calls().size();
        for (Failure failure : outcome.failures()) {
            calls = Math.min(calls, Math.max(0, failure.call() - 1));
        }
        return calls;
    }

    private static List<Observation> comparableObservations(Outcome outcome) {
        List<Call> calls = outcome.program().calls().subList(0, callsBeforeFailure(outcome));
        return observationsIn(calls, outcome.trace());
    }

    /**
     * Takes from a trace what each call of a test program has observed, in a form for comparing two kernels. The list
     * ends before the first call without a result.
     */
    private static List<Observation> observationsIn(List<Call> firstCalls, Trace trace) {
        List<Observation> observations = new ArrayList<>();
        for (Call call : firstCalls) {
            Trace.Completion completion = trace.completion(observations.size() + 1);
            if (completion == null) {
                break;
            }
            observations.add(new Observation(
                    completion.seen().result(),
                    completion.seen().pages().stream()
                            .map(page -> onlyWhatWasRead(call, page))
                            .toList()));
        }
        return observations;
    }

    /** The executor reuses its buffer, so the rest is left over from earlier calls. */
    private static Observation.Access onlyWhatWasRead(Call call, Observation.Access access) {
        Content content = Content.ZERO;
        for (Field field : Field.values()) {
            if (access.fault() == Fault.NONE && call.type().reads(field)) {
                // A call reads the granule that it names, or else the whole page, and then Arg.GRANULE is 0.
                int count = call.type().takes(Arg.GRANULE) ? 1 : Content.GRANULES;
                content = content.with(
                        field,
                        call.get(Arg.GRANULE),
                        count,
                        granule -> access.content().get(field, granule));
            }
        }
        return new Observation.Access(access.fault(), content);
    }

    /** A title such as {@code EINVAL from mremap}. The mismatch's {@code found()} is the patched kernel's value. */
    private static String titleOf(Call call, Violation.Mismatch mismatch) {
        if (Compatibility.isShortRead(call, mismatch)) {
            return "short read of pagemap";
        }
        if (Compatibility.newlyAcceptsTaggedAddress(call, mismatch)) {
            return "dropped refusal of a tagged address in " + call.type().text();
        }
        return switch (mismatch.kind()) {
            case WRONG_RESULT, WRONG_VMLCK ->
                Errno.text(mismatch.found()) + " from " + call.type().text();
            case WRONG_DATA, LOST_DATA -> "other data";
            case WRONG_TAGS, LOST_TAGS -> "other tags";
            case WRONG_FAULT -> titleOfWrongFault(Fault.values()[(int) mismatch.found()]);
        };
    }

    private static String titleOfWrongFault(Fault onPatchedKernel) {
        return switch (onPatchedKernel) {
            case SIGBUS -> "spurious SIGBUS";
            case SIGSEGV, TAG_CHECK -> "spurious SIGSEGV";
            case ERROR -> "failed access";
            // Only the base has faulted, which counts only if a memory failure has hit the page.
            case NONE -> "read of a poisoned page";
        };
    }
}
