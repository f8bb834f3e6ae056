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
 * One judged run, which has completed, failed, or was abandoned for a reason that is no bug.
 *
 * @param judgedCalls how many calls passed before the run failed, was abandoned or ended
 * @param failures that of a call comes first. A crash or leaks may follow
 * @param impliedLeaks those that probably follow from a leak in {@code failures}. Reports leave them out
 */
public record Outcome(
        Program program,
        Trace trace,
        int judgedCalls,
        List<Failure> failures,
        @Nullable String whyAbandoned,
        Monitoring monitoring,
        List<Failure> impliedLeaks) {
    public Outcome(
            Program program, Trace trace, int judgedCalls, List<Failure> failures, @Nullable String whyAbandoned) {
        this(program, trace, judgedCalls, failures, whyAbandoned, Monitoring.NONE, /* impliedLeaks= */ List.of());
    }

    /**
     * If both a call and an invariant fail, the call is reported, since it says more.
     *
     * @param prefixes a cache, so that a continued program is not judged from its start again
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

    /** A second CPU could be in the middle of changing the page tables. */
    public static boolean checksPageTables(Program program) {
        boolean hasSecondCpu = program.setup().has(Arg.CPUS);
        return !hasSecondCpu;
    }

    public @Nullable Failure failure() {
        return failures.isEmpty() ? null : failures.get(0);
    }

    /** Includes the implied leaks. Use this list to see whether a run shows a certain failure. */
    public List<Failure> allFailures() {
        return failuresFollowedBy(impliedLeaks);
    }

    /** Judges only the calls again, and so finds a wrong value even if another check failed before it. */
    public @Nullable Failure findWrongValue(int pageSize) {
        return new CallJudge(program, trace, pageSize, /* cache= */ new HashMap<>(), /* checksPageTables= */ false)
                .judge()
                .failure();
    }

    /** Includes console complaints and broken MMU rules. Whatever the kernel does next may be a consequence. */
    public boolean hasCrashed() {
        return failures.stream().anyMatch(Failure::includesCrashOrBreach);
    }

    public boolean isCompleted() {
        return failures.isEmpty() && whyAbandoned == null;
    }

    public boolean isPaused() {
        return isCompleted() && trace.end() == Trace.End.PAUSED;
    }

    public Outcome withOnlyFailure(Failure failure) {
        return asFailed(judgedCalls, List.of(failure), /* implied= */ List.of());
    }

    Outcome withFurtherFailures(List<Failure> later) {
        return later.isEmpty() ? this : asFailed(judgedCalls, failuresFollowedBy(later), impliedLeaks);
    }

    Outcome withLeaks(Leaks leaks) {
        List<Failure> reported = leaks.reported();
        return reported.isEmpty() ? this : asFailed(judgedCalls, failuresFollowedBy(reported), leaks.implied());
    }

    private List<Failure> failuresFollowedBy(List<Failure> later) {
        return Stream.concat(failures.stream(), later.stream()).toList();
    }

    /** A failed run does not count as abandoned. */
    private Outcome asFailed(int passedCalls, List<Failure> newFailures, List<Failure> implied) {
        return new Outcome(program, trace, passedCalls, newFailures, /* whyAbandoned= */ null, monitoring, implied);
    }
}
