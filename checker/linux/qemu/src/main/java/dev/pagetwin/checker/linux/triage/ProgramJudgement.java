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
 * The problems of a user's own test program, each with whether the patch is to blame for it. {@link #of} finds them by
 * running the program on the tested kernel and on the base, the kernel without the patch.
 *
 * <p>A problem is either a failure of the kernel that {@link ProgramMonitor} has found, or a <i>complaint</i> of the
 * program itself, such as a failed KTAP case. Both can depend on timing, which any patch changes. So the program is
 * started at several times after the boot, and a problem is new only if it repeats with the patch and never shows on
 * the base.
 *
 * @param run the first run on the tested kernel
 * @param onBase the first run on the base, or null without one
 * @param problems what has gone wrong in the first run on the tested kernel
 */
public record ProgramJudgement(Execution run, @Nullable Execution onBase, List<Problem> problems) {
    /** How many different start times are tried. A complaint of the program must show at all of them. */
    public static final int STARTS = 5;

    /**
     * At how many start times a failure of the kernel must show. A correct kernel never fails, so it is enough that the
     * failure repeats once.
     */
    private static final int STARTS_OF_KERNEL_FAILURE = 2;

    /**
     * Runs the program at start time number {@code start}, with a leak check if {@code checksLeaks} is set. See
     * {@link ProgramMonitor#run}.
     */
    @FunctionalInterface
    public interface Kernel {
        Execution run(int start, boolean checksLeaks);
    }

    /** Whose failure it is. */
    public enum Blame {
        /** The patch is to blame. */
        NEW,
        /** The base has it too, at some start time. */
        KNOWN,
        /** The failure depends on the start time. */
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
        // If the program ended and the kernel failed, the failure may have needed the repetitions of the leak check.
        boolean checksLeaks = run.hasEnded() && !run.failures().isEmpty();
        Runs patched = new Runs(tested, checksLeaks, new ArrayList<>(List.of(run)));
        Runs unpatched = base == null ? null : new Runs(base, checksLeaks, new ArrayList<>());
        Execution onBase = unpatched == null ? null : unpatched.at(0);

        List<Problem> problems = new ArrayList<>(judgeKernelFailures(run, patched, unpatched));
        // The reference tells which test cases should pass. It is the output on the base, if the program has finished
        // there.
        TestOutput reference = TestOutput.of(onBase == null || !onBase.hasEnded() ? run : onBase);
        problems.addAll(judgeComplaints(run, reference, patched, unpatched));
        return new ProgramJudgement(run, onBase, problems);
    }

    private static List<Problem> judgeKernelFailures(Execution run, Runs patched, @Nullable Runs unpatched) {
        List<Problem> problems = new ArrayList<>();
        int requiredRepeats = unpatched == null ? 1 : STARTS_OF_KERNEL_FAILURE;
        for (Failure failure : run.failures()) {
            Blame blame = blame(patched, unpatched, other -> hasFailure(other, failure), requiredRepeats);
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
     * @param repeats at how many start times the patched kernel must have it
     */
    private static Blame blame(Runs patched, @Nullable Runs base, Predicate<Execution> shows, int repeats) {
        Noise.Decision<Integer> decision = Noise.decide(
                IntStream.range(0, STARTS).boxed(),
                start -> base == null ? Noise.Sighting.ABSENT : sighting(base.at(start), shows),
                start -> shows.test(patched.at(start)),
                repeats,
                Stop.NEVER);
        return switch (decision.cause()) {
            case PATCH -> Blame.NEW;
            case BASE -> Blame.KNOWN;
            case CHANCE -> Blame.UNSTEADY;
            case UNKNOWN -> Blame.UNCOMPARED;
        };
    }

    private static Noise.Sighting sighting(Execution onBase, Predicate<Execution> shows) {
        if (shows.test(onBase)) {
            return Noise.Sighting.SHOWN;
        }
        return onBase.hasEnded() ? Noise.Sighting.ABSENT : Noise.Sighting.UNKNOWN;
    }

    /** The problems that a program reports itself, by name. */
    private static Map<String, String> complaints(Execution execution, TestOutput reference) {
        return execution.hasEnded() ? TestOutput.of(execution).problems(reference) : Map.of();
    }

    /**
     * The runs of one kernel, by start time. Each is made when it is first needed, and they must be asked for in order.
     */
    private record Runs(Kernel kernel, boolean checksLeaks, List<Execution> done) {
        Execution at(int start) {
            if (start == done.size()) {
                done.add(kernel.run(start, checksLeaks));
            }
            return done.get(start);
        }
    }
}
