package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.oracle.Execution;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.ProgramMonitor;
import java.util.List;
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
 * @param onTested the first run on the patched kernel
 * @param onBase the first run on the base; null if there is no base
 * @param problems what has gone wrong in the first run on the patched kernel
 */
public record ProgramJudgement(Execution onTested, @Nullable Execution onBase, List<Problem> problems) {
    /** How many start times are tried. To be blamed on the patch, a complaint must show at all of them. */
    public static final int START_TIMES = 5;

    /**
     * Runs the program on one kernel, at start time number {@code start}. If {@code checksLeaks} is set and nothing has
     * failed, a leak check follows, which repeats the program while watching the kernel's counters. See
     * {@link ProgramMonitor#run}.
     */
    @FunctionalInterface
    public interface Kernel {
        Execution run(int start, boolean checksLeaks);
    }

    /** Who is to blame for a problem. */
    public enum Blame {
        /** The patch is to blame or, if there is no base, the tested kernel. */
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
        return ProgramJudge.judge(tested, base);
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
}
