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
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs a user's own test program on a patched kernel and on the <i>base</i>, the kernel without the patch, to make a
 * {@link ProgramJudgement}. Each problem of the first run on the patched kernel is looked for in further runs.
 *
 * <p>A problem is either a <i>failure</i> of the kernel, such as a crash or a leak, or a <i>complaint</i> that the
 * program itself makes, such as a failed KTAP case. Both can depend on timing, which any patch changes. So the program
 * is run several times, each time with another delay after the boot: its <i>start time</i>. The patch is to blame only
 * if the problem repeats with the patch and never shows on the base.
 */
final class ProgramJudge {
    /**
     * At how many start times a failure of the kernel must show, to be blamed on the patch. A correct kernel never
     * fails, so one repetition is enough.
     */
    private static final int STARTS_OF_KERNEL_FAILURE = 2;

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
        // A failure in a run that reached its end may have come from the leak check. Only then do later runs need it.
        boolean checksLeaks = first.hasEnded() && !first.failures().isEmpty();
        Runs patched = new Runs(patchedKernel, checksLeaks, new ArrayList<>(List.of(first)));
        Runs base = baseKernel == null ? null : new Runs(baseKernel, checksLeaks, new ArrayList<>());
        Execution firstOnBase = base == null ? null : base.at(0);

        ProgramJudge judge = new ProgramJudge(patched, base);
        List<Problem> problems = new ArrayList<>(judge.judgeKernelFailures(first));
        // The reference is the output that tells which test cases should pass: the output on the base if the program
        // has finished there, and else the first output on the patched kernel.
        TestOutput reference = TestOutput.of(firstOnBase != null && firstOnBase.hasEnded() ? firstOnBase : first);
        problems.addAll(judge.judgeComplaints(first, reference));
        return new ProgramJudgement(first, firstOnBase, problems);
    }

    private List<Problem> judgeKernelFailures(Execution first) {
        List<Problem> problems = new ArrayList<>();
        int requiredStarts = base == null ? 1 : STARTS_OF_KERNEL_FAILURE;
        for (Failure failure : first.failures()) {
            Blame blame = blame(run -> hasFailure(run, failure), requiredStarts);
            problems.add(new Problem(failure.title(), failure.text(), failure, blame));
        }
        return problems;
    }

    /** Whether a run has the same failure and, for a leak, leaks at least as much. */
    private static boolean hasFailure(Execution run, Failure failure) {
        return run.failures().stream().anyMatch(found -> found.sameAs(failure) && found.amount() >= failure.amount());
    }

    private List<Problem> judgeComplaints(Execution first, TestOutput reference) {
        List<Problem> problems = new ArrayList<>();
        for (Map.Entry<String, String> complaint : complaints(first, reference).entrySet()) {
            String name = complaint.getKey();
            Blame blame = blame(run -> hasComplaint(run, name, reference), ProgramJudgement.STARTS);
            problems.add(new Problem(name, complaint.getValue(), /* failure= */ null, blame));
        }
        return problems;
    }

    private boolean hasComplaint(Execution run, String name, TestOutput reference) {
        return complaintsByRun
                .computeIfAbsent(run, key -> complaints(run, reference))
                .containsKey(name);
    }

    /** The complaints of a run, as a map from the name of each to its text. */
    private static Map<String, String> complaints(Execution execution, TestOutput reference) {
        return execution.hasEnded() ? TestOutput.of(execution).problems(reference) : Map.of();
    }

    /**
     * Decides whether the patch, the base or chance is to blame for a problem.
     *
     * @param shows whether a run has the problem
     * @param requiredStarts at how many start times the patched kernel must have the problem
     */
    private Blame blame(Predicate<Execution> shows, int requiredStarts) {
        // This tries each start time on the base. If the problem never shows there, it tries the patched kernel.
        Noise.Decision<Integer> decision = Noise.decide(
                IntStream.range(0, ProgramJudgement.STARTS).boxed(),
                /* onBase= */ start -> lookOnBase(start, shows),
                /* onPatched= */ start -> shows.test(patched.at(start)),
                requiredStarts,
                Stop.NEVER);
        return switch (decision.cause()) {
            case PATCH -> Blame.NEW;
            case BASE -> Blame.KNOWN;
            case CHANCE -> Blame.UNSTEADY;
            case UNKNOWN -> Blame.UNCOMPARED;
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
    private record Runs(Kernel kernel, boolean checksLeaks, List<Execution> done) {
        Execution at(int start) {
            if (start == done.size()) {
                done.add(kernel.run(start, checksLeaks));
            }
            return done.get(start);
        }
    }
}
