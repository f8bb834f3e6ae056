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
 * Decides which failures of a user's program are the patch's. A program's results can depend on timing, which any patch
 * changes, so a failure is tried at several start times on both kernels.
 *
 * @param run the first run on the tested kernel
 * @param onBase the first run on the base, or null without one
 */
public record ProgramJudge(Execution run, @Nullable Execution onBase, List<Problem> problems) {
    /** The number of start times. */
    public static final int STARTS = 5;

    /** A correct kernel has no crash, breach or leak at any time, so it need only repeat. */
    private static final int STARTS_OF_KERNEL_FAILURE = 2;

    /** Runs the program. See {@link ProgramMonitor#run}. */
    @FunctionalInterface
    public interface Kernel {
        Execution run(int start, boolean leaks);
    }

    /** Whose failure it is. */
    public enum Blame {
        NEW,
        /** The base has it too, at some start time. */
        KNOWN,
        /** The failure depends on the start time. */
        UNSTEADY,
        /** The program does not get to its end on the base. */
        UNCOMPARED
    }

    /**
     * One thing that has gone wrong in the first run.
     *
     * @param name the same in each run
     * @param failure the kernel's, or null if it is the program that complains
     */
    public record Problem(
            String name, String text, @Nullable Failure failure, Blame blame) {}

    /** Runs the program, and finds whose fault each of its problems is. {@code base} is null without a patch. */
    public static ProgramJudge of(Kernel tested, @Nullable Kernel base) {
        Execution run = tested.run(0, /* leaks= */ true);
        // A failure of a program that ran to its end may have needed the repetitions of the leak check.
        boolean leaks = run.hasEnded() && !run.failures().isEmpty();
        Runs patched = new Runs(tested, leaks, new ArrayList<>(List.of(run)));
        Runs unpatched = base == null ? null : new Runs(base, leaks, new ArrayList<>());
        Execution onBase = unpatched == null ? null : unpatched.at(0);
        List<Problem> problems = new ArrayList<>();
        for (Failure failure : run.failures()) {
            Predicate<Execution> shows = other -> other.failures().stream()
                    .anyMatch(found -> found.sameAs(failure) && found.amount() >= failure.amount());
            Blame blame = blame(patched, unpatched, shows, base == null ? 1 : STARTS_OF_KERNEL_FAILURE);
            problems.add(new Problem(failure.title(), failure.text(), failure, blame));
        }
        TestOutput reference = TestOutput.of(onBase == null || !onBase.hasEnded() ? run : onBase);
        Map<Execution, Map<String, String>> parsed = new IdentityHashMap<>();
        complaints(run, reference).forEach((name, text) -> {
            Predicate<Execution> shows = other -> parsed.computeIfAbsent(other, key -> complaints(other, reference))
                    .containsKey(name);
            problems.add(new Problem(name, text, null, blame(patched, unpatched, shows, STARTS)));
        });
        return new ProgramJudge(run, onBase, problems);
    }

    /** Every failure that the monitors find may be a security bug, unless the series causes it. */
    public boolean withholds(Problem problem) {
        return problem.failure() != null && (onBase == null || problem.blame() != Blame.NEW);
    }

    /** As much of a problem as a report may show. */
    public String publicText(Problem problem) {
        return withholds(problem) ? problem.name() : problem.text();
    }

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

    /** Each start time is run once, when it is first needed. */
    private record Runs(Kernel kernel, boolean leaks, List<Execution> done) {
        Execution at(int start) {
            if (start == done.size()) {
                done.add(kernel.run(start, leaks));
            }
            return done.get(start);
        }
    }
}
