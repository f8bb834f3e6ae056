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
 * Makes a {@link ProgramJudgement}. The patch is to blame for a problem only if it shows at no start time on the base,
 * and at enough of them with the patch.
 */
final class ProgramJudge {
    /** A correct kernel never fails, so the first run and one more are enough. */
    private static final int RUNS_TO_CONFIRM_FAILURE = 2;

    private static final int RUNS_TO_CONFIRM_COMPLAINT = ProgramJudgement.START_TIMES;

    private final Runs patched;
    /** Null if there is no patch, and so no second kernel. */
    private final @Nullable Runs base;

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

    /** Maps the name of each complaint to its text. */
    private static Map<String, String> complaints(Execution execution, TestOutput expected) {
        return execution.hasEnded() ? TestOutput.of(execution).problems(expected) : Map.of();
    }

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
            case CHANCE -> Blame.UNSTEADY;
            case UNKNOWN -> Blame.UNCOMPARED;
        };
    }

    /** If the base's run does not finish, its silence proves nothing. */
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

    /** A run is made when it is first asked for, which must be in the order of the start times. */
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
