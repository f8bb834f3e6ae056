package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.calls.CallTable;
import dev.pagetwin.checker.linux.vm.Protocol;
import dev.pagetwin.checker.linux.vm.Trace;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Compatibility;
import dev.pagetwin.spec.syscall.Content;
import dev.pagetwin.spec.syscall.Content.Field;
import dev.pagetwin.spec.syscall.Errno;
import dev.pagetwin.spec.syscall.Observation;
import dev.pagetwin.spec.syscall.Observation.Fault;
import dev.pagetwin.spec.syscall.Program;
import dev.pagetwin.spec.syscall.Violation;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The oracle that applies {@link Compatibility} to the runs of one program on a patched kernel and on its base. */
public final class Regression {
    private Regression() {}

    /** Whether the base has to be asked: from call {@code first} on, a run has an error or a read that no rule judges. */
    public static boolean possible(Outcome outcome, int first) {
        Program program = outcome.program();
        boolean unchecked = program.setup().has(Arg.UNCHECKED);
        return IntStream.rangeClosed(first, Math.min(passed(outcome), Compatibility.comparableCalls(program)))
                .anyMatch(index -> {
                    Call call = program.calls().get(index - 1);
                    Trace.Completion done = outcome.trace().completion(index);
                    return done != null
                            && (done.seen().result() < 0 && !call.has(Arg.ERROR)
                                    || unchecked && call.type().access());
                });
    }

    /** Null if there is none. A base that has failed another oracle, or reads stale memory, sets no standard. */
    public static @Nullable Failure between(Outcome base, Outcome patched) {
        Violation violation = Compatibility.regression(patched.program(), observations(base), observations(patched));
        if (violation == null) {
            return null;
        }
        Violation.Mismatch value = violation.mismatch();
        long was = value.allowed().get(0);
        if (value.kind() == Violation.Kind.WRONG_DATA && (was == Protocol.STALE_DATA || was == Content.TORN)
                || value.kind() == Violation.Kind.WRONG_TAGS && was == Protocol.STALE_TAG) {
            return null;
        }
        String title = title(patched.program().calls().get(violation.call()), value);
        return new Failure(Failure.Kind.REGRESSION, title, violation.call() + 1, violation.getMessage(), "", value, 0);
    }

    private static String title(Call call, Violation.Mismatch value) {
        return switch (value.kind()) {
            case WRONG_RESULT, WRONG_VMLCK ->
                Errno.text(value.found()) + " from " + call.type().text();
            case WRONG_DATA, LOST_DATA -> "other data";
            case WRONG_TAGS, LOST_TAGS -> "other tags";
            case WRONG_FAULT ->
                switch (Fault.values()[(int) value.found()]) {
                    case SIGBUS -> "spurious SIGBUS";
                    case SIGSEGV, TAG_CHECK -> "spurious SIGSEGV";
                    case ERROR, NONE -> "failed access";
                };
        };
    }

    /** Whether one kernel alone has the wrong value that a regression records. */
    public static boolean shownBy(Outcome outcome, Failure regression) {
        Violation.Mismatch value = regression.mismatch();
        Trace.Completion done = outcome.trace().completion(regression.call());
        if (regression.kind() != Failure.Kind.REGRESSION || value == null || done == null) {
            return false;
        }
        if (value.kind() == Violation.Kind.WRONG_RESULT) {
            return done.seen().result() == value.found();
        }
        Field field = value.kind() == Violation.Kind.WRONG_TAGS ? Field.TAG : Field.DATA;
        return done.seen().pages().stream()
                .skip(value.page())
                .limit(1)
                .anyMatch(access -> value.kind() == Violation.Kind.WRONG_FAULT
                        ? access.fault().ordinal() == value.found()
                        : access.fault() == Fault.NONE
                                && access.content().get(field, value.granule()) == value.found());
    }

    /** The number of calls before the first failure. One that names no call may have come from any. */
    private static int passed(Outcome outcome) {
        return outcome.failures().stream()
                .mapToInt(failure -> Math.max(0, failure.call() - 1))
                .reduce(outcome.program().calls().size(), Math::min);
    }

    private static List<Observation> observations(Outcome outcome) {
        List<Observation> all = new ArrayList<>();
        for (Call call : outcome.program().calls().subList(0, passed(outcome))) {
            Trace.Completion done = outcome.trace().completion(all.size() + 1);
            if (done == null) {
                break;
            }
            all.add(new Observation(
                    done.seen().result(),
                    done.seen().pages().stream().map(page -> read(call, page)).toList()));
        }
        return all;
    }

    /** The rest of the executor's message is left over from earlier ones. */
    private static Observation.Access read(Call call, Observation.Access access) {
        Content content = Content.ZERO;
        for (Field field : Field.values()) {
            if (access.fault() == Fault.NONE && CallTable.row(call.type()).reads(field)) {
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
