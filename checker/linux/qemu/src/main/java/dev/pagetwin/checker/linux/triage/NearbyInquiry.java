package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Retiming;
import dev.pagetwin.checker.linux.triage.Attempt.Question;
import dev.pagetwin.checker.linux.triage.Judgement.New;
import dev.pagetwin.checker.linux.triage.Judgement.Reason;
import dev.pagetwin.checker.linux.triage.Judgement.Unconfirmed;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Step;
import dev.pagetwin.checker.litmus.syscall.Violation;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The last attempt to find a failure on the base, in the {@link NearbyPrograms}. A harmless patch can make an old bug
 * easier to reach, so that the base needs one call more, or another order of calls.
 */
final class NearbyInquiry {
    /** An average call costs 1. */
    private static final int BUDGET_IF_SIMILAR_BUG_KNOWN = 120_000;

    /** A short sweep is useful for any failure, since the base may have an unknown bug. */
    private static final int SHORT_BUDGET = 12_000;

    private static final Set<Failure.Kind> CORRUPTIONS = EnumSet.of(
            Failure.Kind.LOST_DATA, Failure.Kind.LOST_TAGS, Failure.Kind.WRONG_DATA, Failure.Kind.WRONG_TAGS);

    private final DisputedFailure disputed;

    private final BaseSweeps sweeps;

    /** Whether another timing has shown a possible security bug of the base, other than a leak. */
    private final boolean timingHarmsBase;

    private final Runner base;
    private final Runner patched;

    private final Finding trimmed;

    NearbyInquiry(DisputedFailure disputed, BaseSweeps sweeps, boolean timingHarmsBase) {
        this.disputed = disputed;
        this.sweeps = sweeps;
        this.base = disputed.base();
        this.patched = disputed.patched();
        this.trimmed = disputed.trimmed();
        this.timingHarmsBase = timingHarmsBase;
    }

    Judgement judge() {
        Finding finding = disputed.finding();
        if (finding.failure().kind() == Failure.Kind.BROKEN_PROMISE) {
            // A call that tests a rule of the MTE ABI has its own thread and page, so no other call can change its
            // result.
            return new New(finding, /* baseCleared= */ !timingHarmsBase);
        }
        if (baseFailsNearby()) {
            return new Unconfirmed(finding, Reason.BASE_FAILS_NEARBY);
        }
        if (mayHaveMissedOldBug() && baseIsKnownToHaveThisCrash()) {
            return new Unconfirmed(finding, Reason.NEW_PATH_TO_KNOWN_CRASH);
        }
        if (needsRetimedSweep() && baseFailsNearbyWhenRetimed()) {
            return new Unconfirmed(finding, Reason.BASE_FAILS_NEARBY);
        }
        return new New(finding, /* baseCleared= */ mayBePublished());
    }

    private boolean baseFailsNearby() {
        Finding failing = sweeps.findFirstEnforcingBudget(
                Question.NEARBY_PROGRAMS, budget(), nearbyVariants(), this::baseHasBugIn);
        return failing != null;
    }

    private int budget() {
        if (disputed.deservesExhaustiveSweeps()) {
            return BaseSweeps.EXHAUSTIVE_BUDGET;
        }
        return disputed.baseBugs().hasBugResembling(disputed.finding()) ? BUDGET_IF_SIMILAR_BUG_KNOWN : SHORT_BUDGET;
    }

    private Stream<Finding> nearbyVariants() {
        // If the base has had this failure in some other program, that program's calls are the first to be added.
        List<Call> suspects =
                disputed.baseBugs().exampleCalls(disputed.finding().failure());
        return NearbyPrograms.of(trimmed.program(), suspects, disputed.kernel()).map(trimmed::withLastProgram);
    }

    /** The sweep may have been cut short, or the base needs another timing than the one that fails with the patch. */
    private boolean mayHaveMissedOldBug() {
        return Retiming.dependsOnTiming(trimmed) || sweeps.wasCutShort(Question.NEARBY_PROGRAMS);
    }

    private boolean baseIsKnownToHaveThisCrash() {
        Finding finding = disputed.finding();
        boolean isCrash = finding.failure().source().hasKernelStack();
        return disputed.baseBugs().wasSeenOnBase(finding) && isCrash;
    }

    /** Costly, so only for what resembles a security bug of the base, and would otherwise be published. */
    private boolean needsRetimedSweep() {
        return Retiming.dependsOnTiming(trimmed) && disputed.deservesExhaustiveSweeps() && mayBePublished();
    }

    private boolean baseFailsNearbyWhenRetimed() {
        Finding failing = sweeps.findFirstEnforcingBudget(
                Question.NEARBY_TIMING, BaseSweeps.EXHAUSTIVE_BUDGET, nearbyVariants(), this::baseHasBugWhenRetimed);
        return failing != null;
    }

    /**
     * A program that fails with its original timing too does not count: the first sweep has judged that another bug.
     */
    private boolean baseHasBugWhenRetimed(Finding nearby) {
        return Retiming.nearestVariants(base, nearby).stream().anyMatch(this::baseHasBugIn)
                && !failsOnBase(nearby.program());
    }

    /**
     * Says whether a failing program may be published. One that also shows a security bug of the base could work
     * against released kernels. So if the failure resembles such a bug, the program stays private unless the sweeps
     * were complete.
     */
    private boolean mayBePublished() {
        // "pagetwin linux replay" also tries other timings, which would reveal the base's security bug.
        if (timingHarmsBase) {
            return false;
        }
        if (!disputed.resemblesSecurityBugOfBase()) {
            return true;
        }
        boolean allTimingsTried = !Retiming.dependsOnTiming(trimmed) || timingSweepsWereExhaustive();
        return allTimingsTried && !sweeps.wasCutShort(Question.NEARBY_PROGRAMS);
    }

    private boolean timingSweepsWereExhaustive() {
        // Some failures need earlier programs to run first. Not every sweep varies those.
        boolean variedAllPrograms = trimmed.earlier().isEmpty();
        return disputed.deservesExhaustiveSweeps()
                && variedAllPrograms
                && !sweeps.wasCutShort(Question.OTHER_TIMING)
                && !sweeps.wasCutShort(Question.NEARBY_TIMING);
    }

    // Decides whether a nearby program shows the same bug on the base as the original does with the patch. Except in
    // baseCorruptsSamePage, a program "fails" only if its failure has the original's title.

    private boolean baseHasBugIn(Finding variant) {
        Program nearby = variant.program();
        return baseFailsForSameReason(nearby) || baseCorruptsSamePage(nearby);
    }

    /**
     * The base must need the same steps to fail. Otherwise an added call that triggers an old bug all by itself would
     * excuse a new one.
     */
    private boolean baseFailsForSameReason(Program nearby) {
        return failsOnBase(nearby)
                && disputed.patchAddsNoLeak(trimmed.withLastProgram(nearby))
                && failsOnBaseWithFullLeakCheck(nearby)
                && baseNeedsSameSteps(nearby);
    }

    private boolean failsOnBase(Program program) {
        return failsOn(base, program);
    }

    /** To save time, the first run had a short leak check at most. */
    private boolean failsOnBaseWithFullLeakCheck(Program program) {
        return trimmed.withLastProgram(program).reproduceOn(base) != null;
    }

    /** If only the patched kernel needs a fork to lose tags, for example, these are two bugs. */
    private boolean baseNeedsSameSteps(Program nearby) {
        List<Step> steps = trimmed.program().steps();
        int disagreeingSteps = 0;
        for (Step step : steps) {
            if (baseFailsWithout(step, nearby) && patchedKernelNeeds(step)) {
                disagreeingSteps++;
            }
        }
        int agreeingSteps = steps.size() - disagreeingSteps;
        // If the title names a kernel function, as that of a crash does, that is strong evidence for the same bug.
        boolean titleNamesFunction = trimmed.failure().source().hasKernelStack();
        return titleNamesFunction ? agreeingSteps > disagreeingSteps : disagreeingSteps == 0;
    }

    private boolean baseFailsWithout(Step step, Program nearby) {
        return nearby.steps().contains(step) && failsOnBase(without(nearby, step));
    }

    private boolean patchedKernelNeeds(Step step) {
        return !failsOn(patched, without(trimmed.program(), step));
    }

    private static Program without(Program program, Step step) {
        List<Step> steps = new ArrayList<>(program.steps());
        steps.remove(step);
        return Program.of(program.setup(), steps).withoutUndefinedCalls();
    }

    private boolean failsOn(Runner kernel, Program program) {
        Finding expected = trimmed.withLastProgram(program);
        Outcome outcome = expected.runOn(kernel, disputed.leakReadings());
        return expected.findIn(outcome) != null;
    }

    /**
     * A program with an added call does not count, since that call may trigger an old bug all by itself. The titles
     * need not match: a bug that zeroes tags gives "lost tags", but "wrong data" after {@code MADV_FREE}, where zero
     * tags are taken for a discarded page.
     */
    private boolean baseCorruptsSamePage(Program nearby) {
        boolean hasAddedCall = nearby.calls().size() > trimmed.program().calls().size();
        Violation.Mismatch withPatch = corruptedValue(trimmed.failure());
        if (withPatch == null || hasAddedCall) {
            return false;
        }
        Outcome outcome = trimmed.withLastProgram(nearby).runOn(base, /* leakReadings= */ 0);
        Failure baseFailure = outcome.failure();
        // The failure may need other programs to run first, and the base may already have failed in one of those.
        boolean hasReachedNearby = outcome.program().equals(nearby);
        if (baseFailure == null || !hasReachedNearby) {
            return false;
        }
        Violation.Mismatch onBase = corruptedValue(baseFailure);
        return onBase != null
                && absolutePage(nearby, baseFailure, onBase)
                        == absolutePage(trimmed.program(), trimmed.failure(), withPatch);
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
