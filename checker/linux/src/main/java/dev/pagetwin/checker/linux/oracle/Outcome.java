package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.vm.Signals;
import dev.pagetwin.checker.linux.vm.Trace;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Observation;
import dev.pagetwin.spec.syscall.Oracle;
import dev.pagetwin.spec.syscall.Program;
import dev.pagetwin.spec.syscall.Step;
import dev.pagetwin.spec.syscall.Violation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A program, what the guest reported, and the specification's judgement.
 *
 * @param judged the number of calls that were judged
 * @param failures at most one of a call, and then a crash or a leak for each leak counter that grew
 * @param abandoned why the rest was not judged although nothing failed, or null
 */
public record Outcome(
        Program program,
        Trace trace,
        int judged,
        List<Failure> failures,
        @Nullable String abandoned,
        Monitoring monitoring) {
    private static final int SIGKILL = 9;
    private static final long ENOMEM = 12;
    private static final Set<Long> SHORTAGES = Set.of(-5L /* EIO */, -ENOMEM, -14L /* EFAULT */);

    public Outcome(Program program, Trace trace, int judged, List<Failure> failures, @Nullable String abandoned) {
        this(program, trace, judged, failures, abandoned, Monitoring.NONE);
    }

    private static Outcome of(
            Program program, Trace trace, int judged, @Nullable Failure failure, @Nullable String abandoned) {
        return new Outcome(program, trace, judged, failure == null ? List.of() : List.of(failure), abandoned);
    }

    /** The first failure, or null. */
    public @Nullable Failure failure() {
        return failures.isEmpty() ? null : failures.get(0);
    }

    /** The first failure of a call's results or page tables, even if a broken rule came before it; or null. */
    public @Nullable Failure observed(int pageSize) {
        return judgeCalls(program, trace, pageSize, new HashMap<>(), name -> {}).failure();
    }

    /** Whether the kernel has reported a bug, so that whatever it does next may be a consequence. */
    public boolean crashed() {
        return failures.stream().anyMatch(Failure::crashed);
    }

    /** Whether the program has passed so far, and can go on. */
    public boolean paused() {
        return failures.isEmpty() && abandoned == null && trace.end() == Trace.End.PAUSED;
    }

    /** Where the judgement of a paused program stands, after so many steps and calls have passed. */
    record Prefix(
            int steps, int calls, Oracle oracle, @Nullable PageTables tables) {}

    /**
     * Judges observations, page tables and states. What a process has seen says more than a broken invariant.
     *
     * @param prefixes it goes on from that of {@link Trace#earlier}, and adds that of this trace
     */
    static Outcome judge(Program program, Trace trace, int pageSize, Map<Trace, Prefix> prefixes) {
        Map<String, Long> reached = new HashMap<>();
        Outcome seen = judgeCalls(program, trace, pageSize, prefixes, name -> reached.merge(name, 1L, Long::sum));
        Monitoring monitoring = Monitoring.of(program.calls(), trace).plus(reached);
        Failure broken = monitoring.invariants().failure();
        return broken == null || seen.failure() != null
                ? new Outcome(program, trace, seen.judged, seen.failures, seen.abandoned, monitoring)
                : new Outcome(
                        program, trace, Math.min(seen.judged, broken.call() - 1), List.of(broken), null, monitoring);
    }

    private static Outcome judgeCalls(
            Program program, Trace trace, int pageSize, Map<Trace, Prefix> prefixes, Consumer<String> counter) {
        Trace.Completion setup = trace.completion(0);
        if (setup == null || setup.seen().result() != 0) {
            return of(
                    program,
                    trace,
                    0,
                    null,
                    "the kernel refused the setup"
                            + (program.setup().get(Arg.HUGETLB) == Arg.HUGETLB.max() && !program.uses(Arg.RAM)
                                    ? "; it needs ram=gigantic"
                                    : ""));
        }
        Trace earlier = trace.earlier();
        Prefix prefix = earlier == null ? null : prefixes.get(earlier);
        if (prefix == null || !prefix.oracle.memory().setup().equals(program.setup())) {
            prefix = new Prefix(0, 0, Oracle.initial(program.setup()), null);
        }
        Oracle oracle = prefix.oracle;
        PageTables tables = prefix.tables;
        int judged = prefix.calls;
        List<Step> steps = program.steps();
        for (Step step : steps.subList(prefix.steps, steps.size())) {
            int first = judged + 1;
            Consumer<String> reached = first < trace.firstCall() ? name -> {} : counter;
            if (program.setup().has(Arg.UNCHECKED) && forkFailed(step, trace, first)) {
                return of(program, trace, judged, null, "fork failed");
            }
            List<Observation> seen = new ArrayList<>();
            for (Call call : step.calls()) {
                Trace.Completion completion = trace.completion(first + seen.size());
                if (completion == null) {
                    return unfinished(program, trace, judged);
                }
                if (call.type().access()
                        && !call.has(Arg.KILL)
                        && completion.seen().pages().size() != call.len()) {
                    return of(
                            program,
                            trace,
                            judged,
                            null,
                            "the executor could not prepare " + call.type().text());
                }

                seen.add(completion.seen());
            }
            try {
                oracle = oracle.after(step, seen);
            } catch (Violation violation) {
                String shortage = shortage(program, step.calls().get(violation.call()), violation.mismatch());
                String remark = tables == null ? "" : tables.explain(step.first(), violation.mismatch());
                Failure wrong = shortage == null ? Failure.of(violation, first + violation.call(), remark) : null;
                return of(program, trace, judged, wrong, shortage);
            }
            if (tables != null) {
                tables.count(step.first(), reached);
            }
            long[] descriptors = checksPageTables(program) ? trace.pageTables(first) : null;
            tables = descriptors == null
                    ? null
                    : new PageTables(descriptors, oracle.memory(), step.first().mm(), pageSize);
            Failure failure = tables == null ? null : tables.check(first, reached);
            if (failure != null) {
                return of(program, trace, judged, failure, null);
            }
            tables = program.setup().has(Arg.UNCHECKED) ? null : tables;
            judged += seen.size();
        }
        if (trace.end() == Trace.End.PAUSED) {
            prefixes.put(trace, new Prefix(steps.size(), judged, oracle, tables));
        }
        return of(program, trace, judged, null, null);
    }

    /** That ends the process, even while another of its threads is in an earlier call. */
    private static boolean forkFailed(Step step, Trace trace, int first) {
        return IntStream.range(0, step.calls().size()).anyMatch(i -> {
            Trace.Completion done = trace.completion(first + i);
            return step.calls().get(i).type() == CallType.FORK
                    && done != null
                    && done.seen().result() < 0;
        });
    }

    /** Another CPU could be in the middle of changing them. */
    public static boolean checksPageTables(Program program) {
        return !program.setup().has(Arg.CPUS);
    }

    /** Why a call was entitled to fail, or null. */
    private static @Nullable String shortage(Program program, Call call, Violation.Mismatch mismatch) {
        if (mismatch.kind() != Violation.Kind.WRONG_RESULT || !SHORTAGES.contains(mismatch.found())) {
            return null;
        }
        // Released kernels leak reservations, which the leak counters report.
        if (program.uses(Arg.HUGETLB) && call.type() == CallType.MMAP && mismatch.found() == -ENOMEM) {
            return "the hugetlb pool ran out";
        }
        return program.uses(Arg.LIMIT) || program.uses(Arg.IO_ERRORS)
                ? "a call failed for good after an injected failure"
                : null;
    }

    private static Outcome unfinished(Program program, Trace trace, int judged) {
        if (trace.end() != Trace.End.DIED) {
            return of(program, trace, judged, null, "the program did not run to its end");
        }
        if (trace.waitStatus() == SIGKILL
                && (program.uses(Arg.LIMIT) || trace.console().contains("Out of memory"))) {
            return of(program, trace, judged, null, "the OOM killer ended a process");
        }
        String message = "a process " + Signals.ending(trace.waitStatus());
        return of(program, trace, judged, Failure.of(Failure.Kind.PROCESS_DIED, judged + 1, message), null);
    }

    public Outcome failing(Failure failure) {
        return new Outcome(program, trace, judged, List.of(failure), null, monitoring);
    }

    Outcome alsoFailing(List<Failure> more) {
        List<Failure> all = Stream.concat(failures.stream(), more.stream()).toList();
        return more.isEmpty() ? this : new Outcome(program, trace, judged, all, null, monitoring);
    }
}
