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
 * Decides whether a nearby program shows the same bug on the base as the original does with the patch. Except in
 * {@link #baseCorruptsSamePage}, a program "fails" only if its failure has the original's title.
 */
final class SameBugCheck {
    private static final Set<Failure.Kind> CORRUPTIONS = EnumSet.of(
            Failure.Kind.LOST_DATA, Failure.Kind.LOST_TAGS, Failure.Kind.WRONG_DATA, Failure.Kind.WRONG_TAGS);

    private final DisputedFailure disputed;
    private final Runner base;
    private final Runner patched;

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
     * The base must need the same steps to fail. Otherwise an added call that triggers an old bug all by itself would
     * excuse a new one.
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

    /** To save time, the first run had a short leak check at most. */
    private boolean failsOnBaseWithFullLeakCheck(Program program) {
        return finding.withLastProgram(program).reproduceOn(base) != null;
    }

    /** If only the patched kernel needs a fork to lose tags, for example, these are two bugs. */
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
     * A program with an added call does not count, since that call may trigger an old bug all by itself. The titles
     * need not match: a bug that zeroes tags gives "lost tags", but "wrong data" after {@code MADV_FREE}, where zero
     * tags are taken for a discarded page.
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
