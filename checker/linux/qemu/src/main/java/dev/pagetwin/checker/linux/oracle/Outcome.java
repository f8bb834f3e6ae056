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
 * The result of one run of a test program on a kernel: the program, the trace that the guest reported, and the
 * judgement of that trace.
 *
 * <p>A run has either {@linkplain #isCompleted completed}, or failed, or was abandoned. An abandoned run ended early
 * for a reason that is no bug, such as a lack of memory.
 *
 * @param judgedCalls how many calls passed before the run failed, was abandoned or ended
 * @param failures what went wrong. The failure of a call comes first, if there is one. A crash or leaks may follow
 * @param whyAbandoned the reason why the run was abandoned, or null if it was not
 * @param monitoring the results of the checks on page tables, TLBs and the state of the kernel
 * @param impliedLeaks further leaks, which probably follow from a leak in {@code failures}. Reports leave them out
 */
public record Outcome(
        Program program,
        Trace trace,
        int judgedCalls,
        List<Failure> failures,
        @Nullable String whyAbandoned,
        Monitoring monitoring,
        List<Failure> impliedLeaks) {
    /** Creates an outcome with no {@code monitoring} results and no implied leaks. */
    public Outcome(
            Program program, Trace trace, int judgedCalls, List<Failure> failures, @Nullable String whyAbandoned) {
        this(program, trace, judgedCalls, failures, whyAbandoned, Monitoring.NONE, /* impliedLeaks= */ List.of());
    }

    /**
     * Judges what the calls have observed, and then the invariants on the kernel's state. If both fail, the failure of
     * the call is reported, since it says more.
     *
     * @param prefixes a cache, so that a program that pauses and continues is not judged from its start again
     */
    static Outcome judge(Program program, Trace trace, int pageSize, Map<Trace, CallJudge.Prefix> prefixes) {
        CallJudge judge = new CallJudge(program, trace, pageSize, prefixes, checksPageTables(program));
        Outcome ofCalls = judge.judge();
        Monitoring monitoring = Monitoring.of(program.calls(), trace).plusCheckCounts(judge.checksMade());
        Failure brokenInvariant = monitoring.invariants().failure();
        Outcome outcome = new Outcome(
                program,
                trace,
                ofCalls.judgedCalls,
                ofCalls.failures,
                ofCalls.whyAbandoned,
                monitoring,
                /* impliedLeaks= */ List.of());
        if (brokenInvariant == null || ofCalls.failure() != null) {
            return outcome;
        }
        // Only the calls before the broken invariant count as judged.
        int passedCalls = Math.min(ofCalls.judgedCalls, brokenInvariant.call() - 1);
        return outcome.asFailed(passedCalls, List.of(brokenInvariant), /* implied= */ List.of());
    }

    /**
     * Whether a program's page tables are checked. They are not checked if the program asks for a second CPU, which
     * could be in the middle of changing them.
     */
    public static boolean checksPageTables(Program program) {
        boolean hasSecondCpu = program.setup().has(Arg.CPUS);
        return !hasSecondCpu;
    }

    /** The first failure, or null. */
    public @Nullable Failure failure() {
        return failures.isEmpty() ? null : failures.get(0);
    }

    /** The failures and the implied leaks. Use this list to see whether a run shows a certain failure. */
    public List<Failure> allFailures() {
        return failuresFollowedBy(impliedLeaks);
    }

    /**
     * Judges the calls again, without the checks of page tables, TLBs and invariants, and returns the first failure or
     * null. So this finds a wrong value even if one of those checks failed before it.
     */
    public @Nullable Failure findWrongValue(int pageSize) {
        return new CallJudge(program, trace, pageSize, /* cache= */ new HashMap<>(), /* checksPageTables= */ false)
                .judge()
                .failure();
    }

    /**
     * Whether the kernel has crashed, complained on its console, or broken a rule for page tables and TLBs. Whatever it
     * does next may be a consequence.
     */
    public boolean hasCrashed() {
        return failures.stream().anyMatch(Failure::includesCrashOrBreach);
    }

    /** Whether every call was made and judged, and nothing has failed. */
    public boolean isCompleted() {
        return failures.isEmpty() && whyAbandoned == null;
    }

    /** Whether the program has passed so far, and is paused between two calls, so that more calls can be added. */
    public boolean isPaused() {
        return isCompleted() && trace.end() == Trace.End.PAUSED;
    }

    /** Returns this outcome with one failure in place of its own. */
    public Outcome withOnlyFailure(Failure failure) {
        return asFailed(judgedCalls, List.of(failure), /* implied= */ List.of());
    }

    /** Returns this outcome with further failures after its own. */
    Outcome withFurtherFailures(List<Failure> later) {
        return later.isEmpty() ? this : asFailed(judgedCalls, failuresFollowedBy(later), impliedLeaks);
    }

    /** Returns this outcome with the results of a leak check added. */
    Outcome withLeaks(Leaks leaks) {
        List<Failure> reported = leaks.reported();
        return reported.isEmpty() ? this : asFailed(judgedCalls, failuresFollowedBy(reported), leaks.implied());
    }

    private List<Failure> failuresFollowedBy(List<Failure> later) {
        return Stream.concat(failures.stream(), later.stream()).toList();
    }

    /** Returns this run with these failures in place of its own. A failed run does not count as abandoned. */
    private Outcome asFailed(int passedCalls, List<Failure> newFailures, List<Failure> implied) {
        return new Outcome(program, trace, passedCalls, newFailures, /* whyAbandoned= */ null, monitoring, implied);
    }
}
