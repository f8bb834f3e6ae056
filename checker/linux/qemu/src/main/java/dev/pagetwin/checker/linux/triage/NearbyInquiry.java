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
 * The last attempt to find a failure on the base, in the {@link NearbyPrograms}. A harmless patch can make an old bug
 * easier to reach, so that the base needs one call more, or another order of calls.
 */
final class NearbyInquiry {
    /** An average call costs 1. */
    private static final int BUDGET_IF_SIMILAR_BUG_KNOWN = 120_000;

    /** A short sweep is useful for any failure, since the base may have an unknown bug. */
    private static final int SHORT_BUDGET = 12_000;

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
            // A call that tests a rule of the MTE ABI has its own thread and page, so no other call can change its
            // result.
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

    /** The sweep may have been cut short, or the base needs another timing than the one that fails with the patch. */
    private boolean mayHaveMissedOldBug() {
        return Retiming.dependsOnTiming(disputed.trimmed()) || sweeps.wasCutShort(Question.NEARBY_PROGRAMS);
    }

    private boolean baseIsKnownToHaveThisCrash() {
        Finding finding = disputed.finding();
        boolean isCrash = finding.failure().source().hasKernelStack();
        return disputed.baseBugs().wasSeenOnBase(finding) && isCrash;
    }

    /** Costly, so only for what resembles a security bug of the base, and would otherwise be published. */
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
     * A program that fails with its original timing too does not count: the first sweep has judged that another bug.
     */
    private boolean baseHasBugWhenRetimed(Finding nearby) {
        return Retiming.nearestVariants(disputed.base(), nearby).stream().anyMatch(this::baseHasBugIn)
                && !sameBugCheck.failsOnBase(nearby.program());
    }
}
