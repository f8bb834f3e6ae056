package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Retiming;
import dev.pagetwin.checker.linux.triage.Attempt.Question;
import dev.pagetwin.checker.linux.triage.Judgement.New;
import dev.pagetwin.checker.linux.triage.Judgement.Reason;
import dev.pagetwin.checker.linux.triage.Judgement.Unconfirmed;
import dev.pagetwin.checker.litmus.syscall.Call;
import java.util.List;
import java.util.stream.Stream;

/**
 * Makes the last attempt to find a patched kernel's failure on the <i>base</i>, the kernel without the patch. The
 * failing program itself does not show the bug on the base, even with another timing ({@link BaseInquiry} has tried
 * that). But a harmless patch can make an old bug easier to reach, so that the base needs one call more, or another
 * order of calls. So this class runs the {@link NearbyPrograms}, which differ from the failing program by one edit.
 *
 * <p>If the base does not show the bug, the judgement is {@link New}, unless the base is known to have this crash and
 * the runs may have missed it. A {@link PublicationCheck} says whether a new failure may be published.
 *
 * <p>A <i>sweep</i> runs a series of programs on the base, until one shows the bug or the sweep's budget is spent. A
 * program's <i>timing</i> is the delays of its races, and which of its allocations are made to fail (fail-nth).
 */
final class NearbyInquiry {
    /** The budget of a sweep if the failure resembles a known bug of the base. An average call costs 1. */
    private static final int BUDGET_IF_SIMILAR_BUG_KNOWN = 120_000;

    /** The budget for any other failure. A short sweep is still useful, since the base may have an unknown bug. */
    private static final int SHORT_BUDGET = 12_000;

    /** The patched kernel's failure. Its {@code trimmed()} form lacks the calls after the failing call. */
    private final DisputedFailure disputed;

    private final BaseSweeps sweeps;
    private final SameBugCheck sameBugCheck;
    private final PublicationCheck publication;

    NearbyInquiry(DisputedFailure disputed, BaseSweeps sweeps, boolean timingHarmsBase) {
        this.disputed = disputed;
        this.sweeps = sweeps;
        this.sameBugCheck = new SameBugCheck(disputed);
        this.publication = new PublicationCheck(disputed, sweeps, timingHarmsBase);
    }

    Judgement judge() {
        Finding finding = disputed.finding();
        if (finding.failure().kind() == Failure.Kind.BROKEN_PROMISE) {
            // A single call has found that the kernel breaks a rule of the MTE ABI. Such a call has its own thread and
            // its own page. No other call can change its result, so nearby programs would show nothing new.
            return new New(finding, /* baseCleared= */ !publication.timingHarmsBase());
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
        return new New(finding, /* baseCleared= */ publication.isAllowed());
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

    /** The nearby programs, each as a finding that expects the patched kernel's failure. */
    private Stream<Finding> nearbyVariants() {
        Finding trimmed = disputed.trimmed();
        // If the base has had this failure in some other program, that program's calls are the first to be added.
        List<Call> suspects =
                disputed.baseBugs().exampleCalls(disputed.finding().failure());
        return NearbyPrograms.of(trimmed.program(), suspects, disputed.kernel()).map(trimmed::withLastProgram);
    }

    private boolean baseHasBugIn(Finding variant) {
        return sameBugCheck.baseHasBugIn(variant.program());
    }

    /**
     * Whether the base may have the bug although no nearby program has shown it. The sweep may have been cut short. Or
     * the base needs another timing: the nearby programs keep the timing that fails on the patched kernel.
     */
    private boolean mayHaveMissedOldBug() {
        return Retiming.dependsOnTiming(disputed.trimmed()) || sweeps.wasCutShort(Question.NEARBY_PROGRAMS);
    }

    private boolean baseIsKnownToHaveThisCrash() {
        Finding finding = disputed.finding();
        boolean isCrash = finding.failure().source().hasKernelStack();
        return disputed.baseBugs().wasSeenOnBase(finding) && isCrash;
    }

    /**
     * Whether a second sweep must vary the timing of each nearby program. That is costly. It is done only for a failure
     * that resembles a security bug of the base, and only if nothing else keeps the program private anyway.
     */
    private boolean needsRetimedSweep() {
        return Retiming.dependsOnTiming(disputed.trimmed())
                && disputed.deservesExhaustiveSweeps()
                && publication.isAllowed();
    }

    private boolean baseFailsNearbyWhenRetimed() {
        Finding failing = sweeps.findFirstEnforcingBudget(
                Question.NEARBY_TIMING, BaseSweeps.EXHAUSTIVE_BUDGET, nearbyVariants(), this::baseHasBugWhenRetimed);
        return failing != null;
    }

    /**
     * Whether the base has the bug in a nearby program with a slightly shifted timing. A nearby program does not count
     * if it also fails on the base with its original timing. The first sweep has already seen that failure, and has
     * judged it to be a different bug.
     */
    private boolean baseHasBugWhenRetimed(Finding nearby) {
        return Retiming.nearestVariants(disputed.base(), nearby).stream().anyMatch(this::baseHasBugIn)
                && !sameBugCheck.failsOnBase(nearby.program());
    }
}
