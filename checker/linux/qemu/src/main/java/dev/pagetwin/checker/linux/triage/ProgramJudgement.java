package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.oracle.Execution;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.ProgramMonitor;
import dev.pagetwin.checker.linux.oracle.finding.Noise;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Lists the problems that a user's own test program shows on a patched kernel, and says for each whether the patch is
 * to blame. {@link #of} runs the program on the patched kernel and on the base, the kernel without the patch.
 *
 * <p>A problem is either a <i>failure</i> of the kernel, such as a crash or a leak, or a <i>complaint</i> that the
 * program itself makes, such as a failed KTAP case. Both can depend on timing, which any patch changes. So the program
 * is run several times, each time with another delay after the boot: its <i>start time</i>. The patch is to blame only
 * if the problem repeats with the patch and never shows on the base.
 *
 * @param run the first run on the patched kernel
 * @param onBase the first run on the base; null if there is no base
 * @param problems what has gone wrong in the first run on the patched kernel
 */
public record ProgramJudgement(Execution run, @Nullable Execution onBase, List<Problem> problems) {
    /** How many start times are tried. To be blamed on the patch, a complaint must show at all of them. */
    public static final int STARTS = 5;

    /**
     * At how many start times a failure of the kernel must show, to be blamed on the patch. A correct kernel never
     * fails, so one repetition is enough.
     */
    private static final int STARTS_OF_KERNEL_FAILURE = 2;

    /**
     * Runs the program on one kernel, at start time number {@code start}. If {@code checksLeaks} is set, a leak check
     * follows, which repeats the program while watching the kernel's counters. See {@link ProgramMonitor#run}.
     */
    @FunctionalInterface
    public interface Kernel {
        Execution run(int start, boolean checksLeaks);
    }

    /** Who is to blame for a problem. */
    public enum Blame {
        /** The patch is to blame. */
        NEW,
        /** The base has the problem too, at some start time. */
        KNOWN,
        /** The patched kernel has the problem at too few start times. */
        UNSTEADY,
        /** The program does not finish on the base, so the kernels cannot be compared. */
        UNCOMPARED
    }

    /**
     * One thing that has gone wrong in the first run.
     *
     * @param name identifies the problem, and is the same in each run
     * @param text the full description
     * @param failure the kernel's failure, or null if the problem is a complaint of the program
     */
    public record Problem(
            String name, String text, @Nullable Failure failure, Blame blame) {}

    /** Runs the program, and decides who is to blame for each of its problems. {@code base} is null without a patch. */
    public static ProgramJudgement of(Kernel tested, @Nullable Kernel base) {
        Execution run = tested.run(/* start= */ 0, /* checksLeaks= */ true);
        // A failure in a run that reached its end may have come from the leak check. Only then do later runs need it.
        boolean checksLeaks = run.hasEnded() && !run.failures().isEmpty();
        Runs patched = new Runs(tested, checksLeaks, new ArrayList<>(List.of(run)));
        Runs unpatched = base == null ? null : new Runs(base, checksLeaks, new ArrayList<>());
        Execution onBase = unpatched == null ? null : unpatched.at(0);

        List<Problem> problems = new ArrayList<>(judgeKernelFailures(run, patched, unpatched));
        // The reference is the output that tells which test cases should pass: the output on the base if the program
        // has finished there, and else the first output on the patched kernel.
        TestOutput reference = TestOutput.of(onBase != null && onBase.hasEnded() ? onBase : run);
        problems.addAll(judgeComplaints(run, reference, patched, unpatched));
        return new ProgramJudgement(run, onBase, problems);
    }

    private static List<Problem> judgeKernelFailures(Execution run, Runs patched, @Nullable Runs unpatched) {
        List<Problem> problems = new ArrayList<>();
        int requiredStarts = unpatched == null ? 1 : STARTS_OF_KERNEL_FAILURE;
        for (Failure failure : run.failures()) {
            Blame blame = blame(patched, unpatched, other -> hasFailure(other, failure), requiredStarts);
            problems.add(new Problem(failure.title(), failure.text(), failure, blame));
        }
        return problems;
    }

    /** Whether a run has the same failure and, for a leak, leaks at least as much. */
    private static boolean hasFailure(Execution run, Failure failure) {
        return run.failures().stream().anyMatch(found -> found.sameAs(failure) && found.amount() >= failure.amount());
    }

    private static List<Problem> judgeComplaints(
            Execution run, TestOutput reference, Runs patched, @Nullable Runs unpatched) {
        List<Problem> problems = new ArrayList<>();
        // A cache, so that the output of each run is parsed only once.
        Map<Execution, Map<String, String>> complaintsByRun = new IdentityHashMap<>();
        complaints(run, reference).forEach((name, text) -> {
            Predicate<Execution> shows = other -> complaintsByRun
                    .computeIfAbsent(other, key -> complaints(other, reference))
                    .containsKey(name);
            problems.add(new Problem(name, text, /* failure= */ null, blame(patched, unpatched, shows, STARTS)));
        });
        return problems;
    }

    /**
     * Whether a report must hide the details of a problem. A failure of the kernel may be a security bug of a released
     * kernel, unless the patch is known to cause it.
     */
    public boolean mustWithhold(Problem problem) {
        return problem.failure() != null && (onBase == null || problem.blame() != Blame.NEW);
    }

    /** As much of a problem as a report may show. */
    public String publicText(Problem problem) {
        return mustWithhold(problem) ? problem.name() : problem.text();
    }

    /**
     * Decides whether the patch, the base or chance is to blame for a problem.
     *
     * @param shows whether a run has the problem
     * @param requiredStarts at how many start times the patched kernel must have the problem
     */
    private static Blame blame(Runs patched, @Nullable Runs base, Predicate<Execution> shows, int requiredStarts) {
        // This tries each start time on the base. If the problem never shows there, it tries the patched kernel.
        Noise.Decision<Integer> decision = Noise.decide(
                IntStream.range(0, STARTS).boxed(),
                /* onBase= */ start -> base == null ? Noise.Sighting.ABSENT : sighting(base.at(start), shows),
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

    /** Whether a run on the base shows the problem. If the run did not finish, its silence proves nothing. */
    private static Noise.Sighting sighting(Execution onBase, Predicate<Execution> shows) {
        if (shows.test(onBase)) {
            return Noise.Sighting.SHOWN;
        }
        return onBase.hasEnded() ? Noise.Sighting.ABSENT : Noise.Sighting.UNKNOWN;
    }

    /** The complaints of a run, as a map from the name of each to its text. */
    private static Map<String, String> complaints(Execution execution, TestOutput reference) {
        return execution.hasEnded() ? TestOutput.of(execution).problems(reference) : Map.of();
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
