package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.oracle.Execution;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.ProgramMonitor;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The problems of a user's own test program in its first run, and who is to blame for each. A problem is a
 * <i>failure</i> of the kernel, or a <i>complaint</i> of the program, such as a failed KTAP case. Both can depend on
 * timing, which any patch changes, so the program runs at several <i>start times</i>, or delays after the boot.
 *
 * @param onBase null if there is no base
 */
public record ProgramJudgement(Execution onTested, @Nullable Execution onBase, List<Problem> problems) {
    /** To be blamed on the patch, a complaint must show at all of them. */
    public static final int START_TIMES = 5;

    /** Runs the program at start time number {@code start}, as {@link ProgramMonitor#run} does. */
    @FunctionalInterface
    public interface Kernel {
        Execution run(int start, boolean checksLeaks);
    }

    public enum Blame {
        /** The patch is to blame or, if there is no base, the tested kernel. */
        NEW,
        /** The base has the problem too, at some start time. */
        KNOWN,
        /** The patched kernel has the problem at too few start times. */
        UNSTEADY,
        UNCOMPARED
    }

    /** {@code name} is the same in each run. {@code failure} is null for a complaint of the program. */
    public record Problem(
            String name, String text, @Nullable Failure failure, Blame blame) {}

    /** {@code base} is null without a patch. */
    public static ProgramJudgement of(Kernel tested, @Nullable Kernel base) {
        return ProgramJudge.judge(tested, base);
    }

    /** A failure of the kernel may be a security bug of a released kernel, unless the patch is known to cause it. */
    public boolean mustWithhold(Problem problem) {
        return problem.failure() != null && (onBase == null || problem.blame() != Blame.NEW);
    }

    public String publicText(Problem problem) {
        return mustWithhold(problem) ? problem.name() : problem.text();
    }
}
