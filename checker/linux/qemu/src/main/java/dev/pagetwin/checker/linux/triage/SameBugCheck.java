package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.litmus.syscall.Violation;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Decides whether the base, the kernel without the patch, has the same bug as the patched kernel.
 *
 * <p>A test program, the <i>original</i>, has failed on the patched kernel only. But the bug may be old, and the patch
 * may merely have exposed it. So {@link NearbyInquiry} asks this class whether the base shows the bug in a
 * <i>nearby</i> program: the original with one edit, such as an added call.
 *
 * <p>Except in {@link #baseCorruptsSamePage}, a program "fails" only if its failure has the same title as the
 * original's, such as {@code WARNING in unuse_pte}.
 *
 * <p>A {@link Finding} holds a failure and the programs that lead to it: the failing program comes last, after any
 * programs that must run first. So {@code withLastProgram} replaces just the failing program.
 */
final class SameBugCheck {
    /** The failures in which a process reads wrong data or tags. */
    private static final Set<Failure.Kind> CORRUPTIONS = EnumSet.of(
            Failure.Kind.LOST_DATA, Failure.Kind.LOST_TAGS, Failure.Kind.WRONG_DATA, Failure.Kind.WRONG_TAGS);

    private final DisputedFailure disputed;
    private final Runner base;
    private final Runner patched;

    /**
     * The patched kernel's failure, with the original program. Unless the kernel has crashed, the program is cut off
     * after the failing call.
     */
    private final Finding finding;

    SameBugCheck(DisputedFailure disputed) {
        this.disputed = disputed;
        this.base = disputed.base();
        this.patched = disputed.patched();
        this.finding = disputed.trimmed();
    }

    boolean baseHasBugIn(Program nearby) {
        return baseFailsForSameReason(nearby) || baseCorruptsSamePage(nearby);
    }

    /**
     * Whether the nearby program fails on the base for the same reason as the original on the patched kernel.
     *
     * <ol>
     *   <li>The base must fail with the same title.
     *   <li>For a memory leak, both kernels must leak as much in the nearby program as in the original failure.
     *   <li>The base must fail again in a second run.
     *   <li>The base must need the same steps in order to fail. A step is one call, or calls that race. Otherwise, an
     *       added call that triggers an old bug all by itself would excuse a new bug.
     * </ol>
     */
    private boolean baseFailsForSameReason(Program nearby) {
        return failsOnBase(nearby)
                && disputed.patchAddsNoLeak(finding.withLastProgram(nearby))
                && failsOnBaseWithFullLeakCheck(nearby)
                && baseNeedsSameSteps(nearby);
    }

    boolean failsOnBase(Program program) {
        return failsOn(base, program);
    }

    /**
     * Confirms {@link #failsOnBase} with a second run, in which {@code reproduceOn} does the full check for memory
     * leaks if the failure names no call. To save time, the first run had a short leak check at most.
     */
    private boolean failsOnBaseWithFullLeakCheck(Program program) {
        return finding.withLastProgram(program).reproduceOn(base) != null;
    }

    /**
     * Whether the base needs the same steps to fail as the patched kernel. Suppose that the patched kernel loses tags
     * only after a fork, and the base loses them with or without the fork. Then these are two bugs. If the title names
     * a kernel function, most steps must agree, but not all.
     */
    private boolean baseNeedsSameSteps(Program nearby) {
        List<Step> steps = finding.program().steps();
        int disagreeingSteps = 0;
        for (Step step : steps) {
            if (baseFailsWithout(step, nearby) && patchedKernelNeeds(step)) {
                disagreeingSteps++;
            }
        }
        int agreeingSteps = steps.size() - disagreeingSteps;
        // If the title names a kernel function, as that of a crash does, that is strong evidence for the same bug.
        boolean titleNamesFunction = finding.failure().source().hasKernelStack();
        return titleNamesFunction ? agreeingSteps > disagreeingSteps : disagreeingSteps == 0;
    }

    private boolean baseFailsWithout(Step step, Program nearby) {
        return nearby.steps().contains(step) && failsOnBase(without(nearby, step));
    }

    private boolean patchedKernelNeeds(Step step) {
        return !failsOn(patched, without(finding.program(), step));
    }

    /** Returns a program without a step, and without the calls that are undefined once that step is gone. */
    private static Program without(Program program, Step step) {
        List<Step> steps = new ArrayList<>(program.steps());
        steps.remove(step);
        return Program.of(program.setup(), steps).withoutUndefinedCalls();
    }

    private boolean failsOn(Runner kernel, Program program) {
        Finding expected = finding.withLastProgram(program);
        Outcome outcome = expected.runOn(kernel, disputed.leakReadings());
        return expected.findIn(outcome) != null;
    }

    /**
     * Whether a nearby program reads wrong data or tags on the base, from the same page as on the patched kernel. A
     * program with an added call does not count, since that call may trigger an old bug all by itself.
     *
     * <p>The titles need not match here, since one bug can have two. Take a bug that zeroes a page's tags:
     *
     * <ul>
     *   <li>Normally the title is "lost tags".
     *   <li>After {@code MADV_FREE}, the kernel may discard the page, which zeroes both tags and data. So the zero tags
     *       are accepted, and zero data is expected. The page still has its old data, so the title is "wrong data".
     * </ul>
     */
    private boolean baseCorruptsSamePage(Program nearby) {
        boolean hasAddedCall = nearby.calls().size() > finding.program().calls().size();
        Violation.Mismatch withPatch = corruptedValue(finding.failure());
        if (withPatch == null || hasAddedCall) {
            return false;
        }
        Outcome outcome = finding.withLastProgram(nearby).runOn(base, /* leakReadings= */ 0);
        Failure baseFailure = outcome.failure();
        // The failure may need other programs to run first, and the base may already have failed in one of those.
        boolean hasReachedNearby = outcome.program().equals(nearby);
        if (baseFailure == null || !hasReachedNearby) {
            return false;
        }
        Violation.Mismatch onBase = corruptedValue(baseFailure);
        return onBase != null
                && absolutePage(nearby, baseFailure, onBase)
                        == absolutePage(finding.program(), finding.failure(), withPatch);
    }

    /** The wrong data or tag that a process has read; null for any other kind of failure. */
    private static Violation.@Nullable Mismatch corruptedValue(Failure failure) {
        return CORRUPTIONS.contains(failure.kind()) ? failure.mismatch() : null;
    }

    /** The page of a wrong value, counted from the start of the address space or of the file that was read. */
    private static int absolutePage(Program program, Failure failure, Violation.Mismatch value) {
        // A failure counts calls from 1.
        Call read = program.calls().get(failure.call() - 1);
        // Both "va" (for a read of memory) and "off" (for a read of a file) count pages. The unused one is 0.
        int firstPage = read.va() + read.get(Arg.OFF);
        return firstPage + value.page();
    }
}
