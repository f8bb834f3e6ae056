package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.calls.CallRow;
import dev.pagetwin.checker.linux.guest.calls.CallTable;
import dev.pagetwin.checker.linux.guest.vm.Protocol;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.compat.Compatibility;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Content.Field;
import dev.pagetwin.checker.litmus.syscall.Errno;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Observation.Fault;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Violation;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The oracle that applies {@link Compatibility} to the runs of one program on a patched kernel and on its base. */
public final class Regression {
    private Regression() {}

    /**
     * Whether the base has to be asked: from call {@code first} on, a run ends early, or has a result or a read that no
     * rule judges.
     */
    public static boolean possible(Outcome outcome, int first) {
        Program program = outcome.program();
        int last = Math.min(passed(outcome), Compatibility.comparableCalls(program));
        for (int number = first; number <= last; number++) {
            Trace.Completion completion = outcome.trace().completion(number);
            if (completion == null) {
                continue;
            }
            Call call = program.calls().get(number - 1);
            boolean unexpectedError = completion.seen().result() < 0 && !call.has(Arg.ERROR);
            boolean uncheckedAccess =
                    program.setup().has(Arg.UNCHECKED) && call.type().access();
            boolean shortRead =
                    Compatibility.readsPagemap(call) && completion.seen().result() < call.len();
            if (unexpectedError || shortRead || uncheckedAccess || call.tagsAddress()) {
                return true;
            }
        }
        return endsEarly(outcome) || brokenPagingRule(outcome) != null;
    }

    private static @Nullable Failure brokenPagingRule(Outcome outcome) {
        Failure failure = outcome.failure();
        return failure != null && PagingRules.isBroken(failure) ? failure : null;
    }

    /** Whether a run was abandoned, and no race, injected failure or shortage of memory can be the reason. */
    private static boolean endsEarly(Outcome outcome) {
        if (outcome.abandoned() == null) {
            return false;
        }
        Program program = outcome.program();
        List<Call> startedCalls = program.calls()
                .subList(0, Math.min(outcome.judged() + 1, program.calls().size()));
        Trace.Completion setup = outcome.trace().completion(0);
        // Whether the pool gets its huge pages depends on the frames that are free.
        boolean lacksHugePages = program.setup().has(Arg.HUGETLB)
                && setup != null
                && Errno.text(setup.seen().result()).equals("ENOMEM");
        boolean underPressure = startedCalls.stream()
                .anyMatch(call -> CallTable.row(call.type()).has(CallRow.Flag.NOT_COMPARED));
        return startedCalls.size() <= Compatibility.comparableCalls(program) && !lacksHugePages && !underPressure;
    }

    /** Whether a failure says that a program completes only on the base. Its title is the reason for the early end. */
    public static boolean isEarlyEnd(Failure failure) {
        return failure.kind() == Failure.Kind.REGRESSION && failure.call() == 0;
    }

    private static Failure earlyEnd(Outcome patched) {
        String reason = String.valueOf(patched.abandoned());
        return new Failure(Failure.Kind.REGRESSION, reason, 0, "the program completes only on the base", "", null, 0);
    }

    /** Whether each call of a run has returned without an error or a signal. */
    public static boolean allCallsSucceed(Outcome outcome) {
        List<Observation> observations = observations(outcome);
        return observations.size() == outcome.program().calls().size()
                && observations.stream().allMatch(Regression::succeeded);
    }

    private static boolean succeeded(Observation call) {
        return call.result() >= 0 && call.pages().stream().allMatch(page -> page.fault() == Fault.NONE);
    }

    /**
     * Returns the regression, or null. A base that has failed another oracle, or reads stale memory, sets no standard.
     */
    public static @Nullable Failure between(Outcome base, Outcome patched) {
        Violation violation = Compatibility.regression(patched.program(), observations(base), observations(patched));
        if (violation == null) {
            if (!base.completed()) {
                return null;
            }
            return endsEarly(patched) ? earlyEnd(patched) : brokenPagingRule(patched);
        }
        Violation.Mismatch value = violation.mismatch();
        if (baseReadsStaleMemory(value)) {
            return null;
        }
        String title = title(patched.program().calls().get(violation.call()), value);
        return new Failure(Failure.Kind.REGRESSION, title, violation.call() + 1, violation.getMessage(), "", value, 0);
    }

    private static boolean baseReadsStaleMemory(Violation.Mismatch value) {
        long onBase = value.allowed().get(0);
        return switch (value.kind()) {
            case WRONG_DATA -> onBase == Protocol.STALE_DATA || onBase == Content.TORN;
            case WRONG_TAGS -> onBase == Protocol.STALE_TAG;
            default -> false;
        };
    }

    private static String title(Call call, Violation.Mismatch value) {
        if (Compatibility.isShortRead(call, value)) {
            return "short read of pagemap";
        }
        if (Compatibility.dropsRefusal(call, value)) {
            return "dropped refusal of a tagged address in " + call.type().text();
        }
        return switch (value.kind()) {
            case WRONG_RESULT, WRONG_VMLCK ->
                Errno.text(value.found()) + " from " + call.type().text();
            case WRONG_DATA, LOST_DATA -> "other data";
            case WRONG_TAGS, LOST_TAGS -> "other tags";
            case WRONG_FAULT ->
                switch (Fault.values()[(int) value.found()]) {
                    case SIGBUS -> "spurious SIGBUS";
                    case SIGSEGV, TAG_CHECK -> "spurious SIGSEGV";
                    case ERROR -> "failed access";
                    case NONE -> "read of a poisoned page";
                };
        };
    }

    /** Whether one kernel alone has the wrong value that a regression records. */
    public static boolean shownBy(Outcome outcome, Failure regression) {
        if (isEarlyEnd(regression)) {
            return regression.subject().equals(outcome.abandoned());
        }
        Violation.Mismatch value = regression.mismatch();
        Trace.Completion completion = outcome.trace().completion(regression.call());
        if (regression.kind() != Failure.Kind.REGRESSION || value == null || completion == null) {
            return false;
        }
        if (value.kind() == Violation.Kind.WRONG_RESULT) {
            return completion.seen().result() == value.found();
        }
        if (value.page() >= completion.seen().pages().size()) {
            return false;
        }
        Observation.Access access = completion.seen().pages().get(value.page());
        if (value.kind() == Violation.Kind.WRONG_FAULT) {
            return access.fault().ordinal() == value.found();
        }
        Field field = value.kind() == Violation.Kind.WRONG_TAGS ? Field.TAG : Field.DATA;
        return access.fault() == Fault.NONE && access.content().get(field, value.granule()) == value.found();
    }

    /** The number of calls before the first failure. A failure that names no call may have come from any. */
    private static int passed(Outcome outcome) {
        return outcome.failures().stream()
                .mapToInt(failure -> Math.max(0, failure.call() - 1))
                .reduce(outcome.program().calls().size(), Math::min);
    }

    private static List<Observation> observations(Outcome outcome) {
        List<Observation> observations = new ArrayList<>();
        for (Call call : outcome.program().calls().subList(0, passed(outcome))) {
            Trace.Completion completion = outcome.trace().completion(observations.size() + 1);
            if (completion == null) {
                break;
            }
            observations.add(new Observation(
                    completion.seen().result(),
                    completion.seen().pages().stream()
                            .map(page -> read(call, page))
                            .toList()));
        }
        return observations;
    }

    /** Keeps only what a call has read. The rest of the executor's message is left over from earlier ones. */
    private static Observation.Access read(Call call, Observation.Access access) {
        Content content = Content.ZERO;
        for (Field field : Field.values()) {
            if (access.fault() == Fault.NONE && call.type().reads(field)) {
                int count = call.type().takes(Arg.GRANULE) ? 1 : Content.GRANULES;
                content = content.with(
                        field,
                        call.get(Arg.GRANULE),
                        count,
                        at -> access.content().get(field, at));
            }
        }
        return new Observation.Access(access.fault(), content);
    }
}
