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
 * <p>Here a program "fails" only if its failure has the original's title, such as {@code WARNING in unuse_pte}.
 */
final class SameBugCheck {
    /** The failures in which a process reads wrong data or tags. */
    private static final Set<Failure.Kind> CORRUPTIONS = EnumSet.of(
            Failure.Kind.LOST_DATA, Failure.Kind.LOST_TAGS, Failure.Kind.WRONG_DATA, Failure.Kind.WRONG_TAGS);

    private final DisputedFailure disputed;
    private final Runner base;
    private final Runner patched;

    /** The patched kernel's failure, with its program cut off after the failing call. */
    private final Finding original;

    SameBugCheck(DisputedFailure disputed) {
        this.disputed = disputed;
        this.base = disputed.base();
        this.patched = disputed.patched();
        this.original = disputed.trimmed();
    }

    boolean baseHasBugIn(Program nearby) {
        return baseFailsForSameReason(nearby) || baseCorruptsSamePage(nearby);
    }

    /**
     * The same title is not enough: an added call may trigger an old bug all by itself, which must not excuse a new
     * bug. So the base must also need the same steps in order to fail. A step is one call, or calls that race.
     */
    private boolean baseFailsForSameReason(Program nearby) {
        return failsOnBase(nearby)
                && disputed.patchAddsNoLeak(original.withLastProgram(nearby))
                && failsOnBaseWithFullLeakCheck(nearby)
                && baseNeedsSameSteps(nearby);
    }

    boolean failsOnBase(Program program) {
        return failsOn(base, program);
    }

    /** Confirms {@link #failsOnBase} with a second run. To save time, the first had a short leak check at most. */
    private boolean failsOnBaseWithFullLeakCheck(Program program) {
        return original.withLastProgram(program).reproduceOn(base) != null;
    }

    /**
     * Whether the base needs the same steps to fail as the patched kernel. Suppose that the patched kernel loses tags
     * only after a fork, and the base loses them with or without the fork. Then these are two bugs.
     */
    private boolean baseNeedsSameSteps(Program nearby) {
        List<Step> steps = original.program().steps();
        int disagreeingSteps = 0;
        for (Step step : steps) {
            if (baseFailsWithout(step, nearby) && patchedKernelNeeds(step)) {
                disagreeingSteps++;
            }
        }
        int agreeingSteps = steps.size() - disagreeingSteps;
        // If the title names a kernel function, as that of a crash does, that is strong evidence for the same bug.
        boolean titleNamesFunction = original.failure().source().hasKernelStack();
        return titleNamesFunction ? agreeingSteps > disagreeingSteps : disagreeingSteps == 0;
    }

    private boolean baseFailsWithout(Step step, Program nearby) {
        return nearby.steps().contains(step) && failsOnBase(without(nearby, step));
    }

    private boolean patchedKernelNeeds(Step step) {
        return !failsOn(patched, without(original.program(), step));
    }

    /** Returns a program without a step, and without the calls that are undefined once that step is gone. */
    private static Program without(Program program, Step step) {
        List<Step> steps = new ArrayList<>(program.steps());
        steps.remove(step);
        return Program.of(program.setup(), steps).withoutUndefinedCalls();
    }

    private boolean failsOn(Runner kernel, Program program) {
        Finding expected = original.withLastProgram(program);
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
     *   <li>After {@code MADV_FREE}, zero tags mean that the kernel has discarded the page, which it may. But then the
     *       data should be zero too. So the title is "wrong data".
     * </ul>
     */
    private boolean baseCorruptsSamePage(Program nearby) {
        boolean hasAddedCall =
                nearby.calls().size() > original.program().calls().size();
        Violation.Mismatch withPatch = corruptedValue(original.failure());
        if (withPatch == null || hasAddedCall) {
            return false;
        }
        Outcome outcome = original.withLastProgram(nearby).runOn(base, /* leakReadings= */ 0);
        Failure baseFailure = outcome.failure();
        // The failure may need other programs to run first, and the base may already have failed in one of those.
        boolean hasReachedNearby = outcome.program().equals(nearby);
        if (baseFailure == null || !hasReachedNearby) {
            return false;
        }
        Violation.Mismatch onBase = corruptedValue(baseFailure);
        return onBase != null
                && absolutePage(nearby, baseFailure, onBase)
                        == absolutePage(original.program(), original.failure(), withPatch);
    }

    /** The wrong data or tag that a process has read; null for any other kind of failure. */
    private static Violation.@Nullable Mismatch corruptedValue(Failure failure) {
        return CORRUPTIONS.contains(failure.kind()) ? failure.mismatch() : null;
    }

    /** The page of a wrong value, counted from the start of the address space or of the file that was read. */
    private static int absolutePage(Program program, Failure failure, Violation.Mismatch value) {
        // A failure counts calls from 1.
        Call read = program.calls().get(failure.call() - 1);
        // A read of memory starts at page "va", and a read of a file at page "off". The unused argument is 0.
        int firstPage = read.va() + read.get(Arg.OFF);
        return firstPage + value.page();
    }
}
