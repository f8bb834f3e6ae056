package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The result of one run: the program, the trace that the guest reported, and the judgement of that trace.
 *
 * <p>A run has either {@linkplain #isCompleted completed}, or failed, or was abandoned. An abandoned run ended early
 * for a reason that is no bug, such as a lack of memory.
 *
 * @param judgedCalls the number of calls that were judged
 * @param failures at most one failure of a call, and then a crash or leaks
 * @param whyAbandoned the reason why the run was abandoned, or null if it was not
 * @param monitoring the results of the checks on page tables, TLBs and the state of the kernel
 * @param impliedLeaks further leak counters that have kept moving. Reports leave them out, since a leak in
 *     {@code failures} explains them.
 */
public record Outcome(
        Program program,
        Trace trace,
        int judgedCalls,
        List<Failure> failures,
        @Nullable String whyAbandoned,
        Monitoring monitoring,
        List<Failure> impliedLeaks) {
    /** Creates an outcome without the results of monitors. */
    public Outcome(
            Program program, Trace trace, int judgedCalls, List<Failure> failures, @Nullable String whyAbandoned) {
        this(program, trace, judgedCalls, failures, whyAbandoned, Monitoring.NONE, /* impliedLeaks= */ List.of());
    }

    /**
     * Judges the calls, and then the invariants on the kernel's state. If both fail, the failure of the call is
     * reported, since it says more.
     *
     * @param prefixes the cached judgements of paused traces; see {@link CallJudge}
     */
    static Outcome judge(Program program, Trace trace, int pageSize, Map<Trace, CallJudge.Prefix> prefixes) {
        CallJudge judge = new CallJudge(program, trace, pageSize, prefixes, checksPageTables(program));
        Outcome ofCalls = judge.judge();
        Monitoring monitoring = Monitoring.of(program.calls(), trace).plus(judge.checksMade());
        Failure invariant = monitoring.invariants().failure();
        if (invariant == null || ofCalls.failure() != null) {
            return new Outcome(
                    program,
                    trace,
                    ofCalls.judgedCalls,
                    ofCalls.failures,
                    ofCalls.whyAbandoned,
                    monitoring,
                    /* impliedLeaks= */ List.of());
        }
        // Only the calls before the broken invariant count as judged.
        int passed = Math.min(ofCalls.judgedCalls, invariant.call() - 1);
        return new Outcome(
                program,
                trace,
                passed,
                List.of(invariant),
                /* whyAbandoned= */ null,
                monitoring,
                /* impliedLeaks= */ List.of());
    }

    /**
     * Whether a program's page tables are checked. With two CPUs, the second CPU could be in the middle of changing
     * them.
     */
    public static boolean checksPageTables(Program program) {
        return !program.setup().has(Arg.CPUS);
    }

    /** The first failure, or null. */
    public @Nullable Failure failure() {
        return failures.isEmpty() ? null : failures.get(0);
    }

    /** The failures with the implied leaks. To see whether a run shows a certain failure, look among these. */
    public List<Failure> allFailures() {
        return Stream.concat(failures.stream(), impliedLeaks.stream()).toList();
    }

    /**
     * Judges only the results and values that the calls have observed, and returns the first failure or null. So this
     * finds a wrong value even if a broken rule or a wrong PTE came before it.
     */
    public @Nullable Failure findWrongValue(int pageSize) {
        return new CallJudge(program, trace, pageSize, new HashMap<>(), /* checksPageTables= */ false)
                .judge()
                .failure();
    }

    /** Whether the kernel has reported a bug, so that whatever it does next may be a consequence. */
    public boolean hasCrashed() {
        return failures.stream().anyMatch(Failure::includesCrash);
    }

    /** Whether every call was made and judged, and nothing has failed. */
    public boolean isCompleted() {
        return failures.isEmpty() && whyAbandoned == null;
    }

    /** Whether the program has passed so far, and can go on. */
    public boolean isPaused() {
        return isCompleted() && trace.end() == Trace.End.PAUSED;
    }

    /** Returns this outcome with one failure in place of its own. */
    public Outcome withOnlyFailure(Failure failure) {
        return new Outcome(
                program,
                trace,
                judgedCalls,
                List.of(failure),
                /* whyAbandoned= */ null,
                monitoring,
                /* impliedLeaks= */ List.of());
    }

    /** Returns this outcome with further failures after its own. */
    Outcome withFurtherFailures(List<Failure> later) {
        return with(later, impliedLeaks);
    }

    /** Returns this outcome with the results of a leak check added. */
    Outcome withLeaks(Leaks leaks) {
        return with(leaks.reported(), leaks.implied());
    }

    private Outcome with(List<Failure> later, List<Failure> implied) {
        if (later.isEmpty()) {
            return this;
        }
        List<Failure> combined =
                Stream.concat(failures.stream(), later.stream()).toList();
        return new Outcome(program, trace, judgedCalls, combined, /* whyAbandoned= */ null, monitoring, implied);
    }
}
