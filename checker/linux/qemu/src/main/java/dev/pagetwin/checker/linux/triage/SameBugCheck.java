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

/**
 * Decides whether the base, the kernel without the patch, has the same bug as the patched kernel. A test program has
 * failed on the patched kernel only. {@link NearbyInquiry} then asks this class about each <i>nearby</i> program, which
 * differs from the failing program by one edit, such as an added call.
 *
 * <p>Failures are first matched by their <i>title</i>, a short description such as {@code WARNING in unuse_pte}.
 */
final class SameBugCheck {
    /** The failures in which a process reads wrong data or tags. */
    private static final Set<Failure.Kind> CORRUPTIONS = EnumSet.of(
            Failure.Kind.LOST_DATA, Failure.Kind.LOST_TAGS, Failure.Kind.WRONG_DATA, Failure.Kind.WRONG_TAGS);

    /** The two kernels, and the failure that only the patched kernel has shown so far. */
    private final DisputedFailure disputed;

    /** The failure of the patched kernel. */
    private final Failure failure;

    /** The patched kernel's failure with its program, cut off after the failing call. */
    private final Finding trimmed;

    SameBugCheck(DisputedFailure disputed) {
        this.disputed = disputed;
        this.failure = disputed.finding().failure();
        this.trimmed = disputed.trimmed();
    }

    boolean baseHasBugIn(Program nearby) {
        return baseFailsForSameReason(nearby) || baseCorruptsSamePage(nearby);
    }

    /**
     * Whether the base's failure in a nearby program is the same bug as the patched kernel's.
     *
     * <p>The same title is not enough: an added call may trigger an old bug all by itself, which must not excuse a new
     * bug. So each step (a call, or a race of calls) is left out in turn. If the patched kernel needs a step in order
     * to fail, the base must need that step too.
     *
     * <p>The title of a crash names a function, and so is stronger evidence. For a crash it is enough if the kernels
     * disagree about fewer than half of the steps.
     */
    private boolean baseFailsForSameReason(Program nearby) {
        if (!failsOnBase(nearby)) {
            return false;
        }
        // If the failure is a leak, both kernels must leak the same amount in the nearby program.
        if (!disputed.patchAddsNoLeak(trimmed.withLastProgram(nearby))) {
            return false;
        }
        if (!repeatsOnBase(nearby)) {
            return false;
        }
        List<Step> steps = trimmed.program().steps();
        // Count the steps that the patched kernel needs in order to fail, but that the base does not need.
        int neededOnlyWithPatch = 0;
        for (Step step : steps) {
            boolean baseFailsWithoutStep = nearby.steps().contains(step) && failsOnBase(without(nearby, step));
            if (baseFailsWithoutStep && !failsOn(disputed.patched(), without(trimmed.program(), step))) {
                neededOnlyWithPatch++;
            }
        }
        boolean baseNeedsMostSteps = 2 * neededOnlyWithPatch < steps.size();
        boolean baseNeedsAllSteps = neededOnlyWithPatch == 0;
        boolean isCrash = failure.source().hasKernelStack();
        return isCrash ? baseNeedsMostSteps : baseNeedsAllSteps;
    }

    /** Whether the base fails on a program again. This run has the full leak check, and the first had a short one. */
    private boolean repeatsOnBase(Program program) {
        return trimmed.withLastProgram(program).reproduceOn(disputed.base()) != null;
    }

    /** Returns a program without a step, and without the calls that are undefined once that step is gone. */
    private static Program without(Program program, Step step) {
        List<Step> steps = new ArrayList<>(program.steps());
        steps.remove(step);
        return Program.of(program.setup(), steps).withoutUndefinedCalls();
    }

    /** Whether the base has a failure with the same title as the patched kernel's, at any call of a program. */
    boolean failsOnBase(Program program) {
        return failsOn(disputed.base(), program);
    }

    private boolean failsOn(Runner runner, Program program) {
        Finding variant = trimmed.withLastProgram(program);
        Outcome outcome = variant.runOn(runner, disputed.leakReadings());
        return variant.findIn(outcome) != null;
    }

    /**
     * Whether a nearby program reads wrong data or tags on the base, from the same page as on the patched kernel. A
     * program with an added call does not count.
     *
     * <p>The titles need not match here, since one bug can get different titles in two programs. For example, a bug
     * loses a page's tags, which is normally reported as lost tags. But after {@code MADV_FREE} the kernel may discard
     * the page, and then zero tags are correct. The same bug is now reported as wrong data, since a discarded page
     * should have lost its data too.
     */
    private boolean baseCorruptsSamePage(Program nearby) {
        Violation.Mismatch withPatch = failure.mismatch();
        boolean hasAddedCall = nearby.calls().size() > trimmed.program().calls().size();
        if (withPatch == null || !CORRUPTIONS.contains(failure.kind()) || hasAddedCall) {
            return false;
        }
        Outcome outcome = trimmed.withLastProgram(nearby).runOn(disputed.base(), /* leakReadings= */ 0);
        Failure onBase = outcome.failure();
        boolean endedInEarlierProgram = !outcome.program().equals(nearby);
        if (onBase == null || endedInEarlierProgram || !CORRUPTIONS.contains(onBase.kind())) {
            return false;
        }
        Violation.Mismatch withoutPatch = onBase.mismatch();
        return withoutPatch != null
                && absolutePage(nearby, onBase, withoutPatch) == absolutePage(trimmed.program(), failure, withPatch);
    }

    /** The page of a wrong value, counted from the start of the address space. */
    private static int absolutePage(Program program, Failure failure, Violation.Mismatch value) {
        // A failure counts calls from 1.
        Call read = program.calls().get(failure.call() - 1);
        // The call starts at page "va" of the address space, or at page "off" of a file. It has only one of these
        // arguments, and the other is 0. The wrong value's page is counted from that start.
        return read.va() + read.get(Arg.OFF) + value.page();
    }
}
