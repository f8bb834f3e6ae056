package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.oracle.Execution;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.ProgramMonitor;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Decides which failures of a user's program are the patch's. A program's results can depend on timing, which any patch
 * changes, so a failure is tried at several start times on both kernels.
 *
 * @param run the first on the tested kernel
 * @param onBase the first on the base, or null without one
 */
public record ProgramJudge(Execution run, @Nullable Execution onBase, List<Problem> problems) {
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
        /** It depends on the start time. */
        UNSTEADY,
        /** The program does not get to its end on the base. */
        UNCOMPARED
    }

    /**
     * @param name the same in each run
     * @param failure the kernel's, or null if it is the program that complains
     */
    public record Problem(
            String name, String text, @Nullable Failure failure, Blame blame) {}

    public static ProgramJudge of(Kernel tested, @Nullable Kernel base) {
        Execution run = tested.run(0, true);
        // Such a failure may have needed the repetitions of the leak check.
        boolean leaks = run.waitStatus() >= 0 && !run.failures().isEmpty();
        Runs patched = new Runs(tested, leaks, new ArrayList<>(List.of(run)));
        Runs unpatched = base == null ? null : new Runs(base, leaks, new ArrayList<>());
        Execution onBase = unpatched == null ? null : unpatched.at(0);
        List<Problem> problems = new ArrayList<>();
        for (Failure failure : run.failures()) {
            Predicate<Execution> shows = other ->
                    other.failures().stream().anyMatch(one -> one.sameAs(failure) && one.amount() >= failure.amount());
            Blame blame = blame(patched, unpatched, shows, base == null ? 1 : STARTS_OF_KERNEL_FAILURE);
            problems.add(new Problem(failure.title(), failure.text(), failure, blame));
        }
        TestOutput reference = TestOutput.of(onBase == null || onBase.waitStatus() < 0 ? run : onBase);
        Map<Execution, Map<String, String>> parsed = new IdentityHashMap<>();
        Function<Execution, Map<String, String>> complaints = one -> parsed.computeIfAbsent(
                one, any -> one.waitStatus() < 0 ? Map.of() : TestOutput.of(one).problems(reference));
        complaints
                .apply(run)
                .forEach((name, text) -> problems.add(new Problem(
                        name,
                        text,
                        null,
                        blame(patched, unpatched, one -> complaints.apply(one).containsKey(name), STARTS))));
        return new ProgramJudge(run, onBase, problems);
    }

    private static Blame blame(Runs patched, @Nullable Runs base, Predicate<Execution> shows, int needed) {
        for (int start = 0; base != null && start < STARTS; start++) {
            if (shows.test(base.at(start))) {
                return Blame.KNOWN;
            }
            if (base.at(start).waitStatus() < 0) {
                return Blame.UNCOMPARED;
            }
        }
        int missing = needed;
        for (int start = 0; missing > 0 && start + missing <= STARTS; start++) {
            missing -= shows.test(patched.at(start)) ? 1 : 0;
        }
        return missing == 0 ? Blame.NEW : Blame.UNSTEADY;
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
