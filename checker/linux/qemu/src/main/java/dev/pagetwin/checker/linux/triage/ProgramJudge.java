package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.oracle.Execution;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.finding.Noise;
import dev.pagetwin.checker.linux.triage.ProgramJudgement.Blame;
import dev.pagetwin.checker.linux.triage.ProgramJudgement.Kernel;
import dev.pagetwin.checker.linux.triage.ProgramJudgement.Problem;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs a user's own test program on a patched kernel and on the <i>base</i>, the kernel without the patch, to make a
 * {@link ProgramJudgement}. Each problem of the first run on the patched kernel is looked for in further runs.
 *
 * <p>A problem is either a <i>failure</i> of the kernel, such as a crash or a leak, or a <i>complaint</i> that the
 * program itself makes, such as a failed KTAP case. Both can depend on timing, which any patch changes. So the program
 * is run several times, each time with another delay after the boot: its <i>start time</i>. The patch is to blame only
 * if the problem shows at no start time on the base, and at enough of them with the patch.
 */
final class ProgramJudge {
    /** A correct kernel never fails. So the first run and one more are enough to blame the patch for a failure. */
    private static final int RUNS_TO_CONFIRM_FAILURE = 2;

    /** The patch is blamed for a complaint only if the program makes it at every start time. */
    private static final int RUNS_TO_CONFIRM_COMPLAINT = ProgramJudgement.START_TIMES;

    private final Runs patched;
    /** Null if there is no patch, and so no second kernel. */
    private final @Nullable Runs base;

    /** A cache, so that the output of each run is parsed only once. */
    private final Map<Execution, Map<String, String>> complaintsByRun = new IdentityHashMap<>();

    private ProgramJudge(Runs patched, @Nullable Runs base) {
        this.patched = patched;
        this.base = base;
    }

    static ProgramJudgement judge(Kernel patchedKernel, @Nullable Kernel baseKernel) {
        Execution first = patchedKernel.run(/* start= */ 0, /* checksLeaks= */ true);
        // The leak check comes after the program's end. Later runs skip it if the first has not ended, or has had no
        // failure.
        boolean checksLeaks = first.hasEnded() && !first.failures().isEmpty();
        Runs patched = new Runs(patchedKernel, checksLeaks);
        patched.add(first);
        Runs base = baseKernel == null ? null : new Runs(baseKernel, checksLeaks);
        Execution firstOnBase = base == null ? null : base.at(0);

        ProgramJudge judge = new ProgramJudge(patched, base);
        List<Problem> problems = new ArrayList<>(judge.judgeKernelFailures(first));
        // The base's output tells which test cases should pass. If the program has not finished there, the first run
        // with the patch has to serve instead.
        TestOutput expected = TestOutput.of(firstOnBase != null && firstOnBase.hasEnded() ? firstOnBase : first);
        problems.addAll(judge.judgeComplaints(first, expected));
        return new ProgramJudgement(first, firstOnBase, problems);
    }

    private List<Problem> judgeKernelFailures(Execution first) {
        List<Problem> problems = new ArrayList<>();
        int requiredRuns = base == null ? 1 : RUNS_TO_CONFIRM_FAILURE;
        for (Failure failure : first.failures()) {
            Blame blame = blame(run -> hasFailure(run, failure), requiredRuns);
            problems.add(new Problem(failure.title(), failure.text(), failure, blame));
        }
        return problems;
    }

    /** Whether a run has the same failure and, for a leak, leaks at least as much. */
    private static boolean hasFailure(Execution run, Failure failure) {
        return run.failures().stream().anyMatch(found -> found.sameAs(failure) && found.amount() >= failure.amount());
    }

    private List<Problem> judgeComplaints(Execution first, TestOutput expected) {
        List<Problem> problems = new ArrayList<>();
        for (Map.Entry<String, String> complaint : complaints(first, expected).entrySet()) {
            String name = complaint.getKey();
            Blame blame = blame(run -> hasComplaint(run, name, expected), RUNS_TO_CONFIRM_COMPLAINT);
            problems.add(new Problem(name, complaint.getValue(), /* failure= */ null, blame));
        }
        return problems;
    }

    private boolean hasComplaint(Execution run, String name, TestOutput expected) {
        return complaintsByRun
                .computeIfAbsent(run, _ -> complaints(run, expected))
                .containsKey(name);
    }

    /** The complaints of a run, as a map from the name of each to its text. */
    private static Map<String, String> complaints(Execution execution, TestOutput expected) {
        return execution.hasEnded() ? TestOutput.of(execution).problems(expected) : Map.of();
    }

    /**
     * Decides who is to blame for a problem. Each start time is tried on the base, and then, if the problem has never
     * shown there, on the patched kernel.
     *
     * @param shows whether a run has the problem
     * @param requiredRuns at how many start times the patched kernel must have the problem
     */
    private Blame blame(Predicate<Execution> shows, int requiredRuns) {
        Stream<Integer> startTimes =
                IntStream.range(0, ProgramJudgement.START_TIMES).boxed();
        Function<Integer, Noise.Sighting> showsOnBase = start -> lookOnBase(start, shows);
        Predicate<Integer> showsWithPatch = start -> shows.test(patched.at(start));
        Noise.Decision<Integer> decision =
                Noise.decide(startTimes, showsOnBase, showsWithPatch, requiredRuns, Stop.NEVER);
        return switch (decision.cause()) {
            case PATCH -> Blame.NEW;
            case BASE -> Blame.KNOWN;
            case CHANCE -> Blame.UNSTEADY; // It shows too rarely with the patch.
            case UNKNOWN -> Blame.UNCOMPARED; // A run on the base has not finished.
        };
    }

    /** Whether the base shows the problem at a start time. If that run does not finish, its silence proves nothing. */
    private Noise.Sighting lookOnBase(int start, Predicate<Execution> shows) {
        if (base == null) {
            return Noise.Sighting.ABSENT;
        }
        Execution onBase = base.at(start);
        if (shows.test(onBase)) {
            return Noise.Sighting.SHOWN;
        }
        return onBase.hasEnded() ? Noise.Sighting.ABSENT : Noise.Sighting.UNKNOWN;
    }

    /** The runs of one kernel, by start time. A run is made when it is first asked for, which must be in order. */
    private static final class Runs {
        private final Kernel kernel;
        private final boolean checksLeaks;
        private final List<Execution> done = new ArrayList<>();

        Runs(Kernel kernel, boolean checksLeaks) {
            this.kernel = kernel;
            this.checksLeaks = checksLeaks;
        }

        void add(Execution run) {
            done.add(run);
        }

        Execution at(int start) {
            if (start == done.size()) {
                add(kernel.run(start, checksLeaks));
            }
            return done.get(start);
        }
    }
}
