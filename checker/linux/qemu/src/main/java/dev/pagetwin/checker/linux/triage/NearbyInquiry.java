package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Timing;
import dev.pagetwin.checker.linux.triage.Attempt.Question;
import dev.pagetwin.checker.linux.triage.Judgement.New;
import dev.pagetwin.checker.linux.triage.Judgement.Reason;
import dev.pagetwin.checker.linux.triage.Judgement.Unconfirmed;
import dev.pagetwin.checker.litmus.syscall.Call;
import java.util.List;
import java.util.stream.Stream;

/**
 * The last question of a {@link BaseInquiry}: does the base, the kernel without the patch, show the bug in one of the
 * {@link NearbyPrograms}? A harmless patch can make an old bug easier to reach, so that the base needs one call more,
 * or another order of calls.
 *
 * <p>If the base does not show the bug, the patch is to blame, and this class also decides whether the failure is safe
 * to publish. A program that might show a security bug of the base could work against released kernels.
 *
 * <p>A program's <i>timing</i> is the delays of its races, and which of its allocations are made to fail.
 */
final class NearbyInquiry {
    /** The budget of the sweep if the failure resembles a known bug of the base. */
    private static final int BUDGET_IF_SIMILAR_BUG_KNOWN = 120_000;

    /** The budget of the sweep for any other failure. The base may have a bug that the search has not met yet. */
    private static final int SHORT_BUDGET = 12_000;

    private final DisputedFailure disputed;
    private final BaseSweeps sweeps;
    private final SameBugCheck sameBugCheck;

    /** Whether an earlier sweep has found a timing with which the programs show a security bug of the base. */
    private final boolean timingHarmsBase;

    NearbyInquiry(DisputedFailure disputed, BaseSweeps sweeps, boolean timingHarmsBase) {
        this.disputed = disputed;
        this.sweeps = sweeps;
        this.sameBugCheck = new SameBugCheck(disputed);
        this.timingHarmsBase = timingHarmsBase;
    }

    Judgement judge() {
        Finding finding = disputed.finding();
        if (finding.failure().kind() == Failure.Kind.BROKEN_PROMISE) {
            // A promise is a guarantee of the kernel's ABI. The call that tests a promise runs in a thread and on a
            // page of its own. No other call can change its result, so nearby programs would show nothing new.
            return new New(finding, /* baseCleared= */ !timingHarmsBase);
        }
        if (baseFailsNearby()) {
            return new Unconfirmed(finding, Reason.BASE_FAILS_NEARBY);
        }
        // Nearby programs keep the timing that fails on the patched kernel, and the base may need another timing. So
        // the sweep rules out a bug of the base only if the programs have no race and no fail-nth.
        boolean dependsOnTiming = Timing.dependsOnTiming(disputed.trimmed());
        boolean mayBeOldBug = sweeps.wasCutShort(Question.NEARBY_PROGRAMS) || dependsOnTiming;
        if (mayBeOldBug && baseHasCrashedWithSameTitle()) {
            return new Unconfirmed(finding, Reason.NEW_PATH_TO_KNOWN_CRASH);
        }
        // Before a failure that depends on timing is published, the timing of each nearby program must be varied too.
        // That costly sweep is skipped if the failure has to stay private anyway.
        boolean needsRetimedSweep = dependsOnTiming && disputed.deservesExhaustiveSweeps() && isSafeToPublish();
        if (needsRetimedSweep && baseFailsNearbyWhenRetimed()) {
            return new Unconfirmed(finding, Reason.BASE_FAILS_NEARBY);
        }
        return new New(finding, /* baseCleared= */ isSafeToPublish());
    }

    private boolean baseFailsNearby() {
        Finding failing =
                sweeps.findWithinBudget(Question.NEARBY_PROGRAMS, budget(), nearbyVariants(), this::baseHasBugIn);
        return failing != null;
    }

    private int budget() {
        if (disputed.deservesExhaustiveSweeps()) {
            return BaseSweeps.EXHAUSTIVE_BUDGET;
        }
        return disputed.baseBugs().hasBugResembling(disputed.finding()) ? BUDGET_IF_SIMILAR_BUG_KNOWN : SHORT_BUDGET;
    }

    /** The nearby programs, each as a variant of the finding. They may borrow calls from the base's known failures. */
    private Stream<Finding> nearbyVariants() {
        Finding trimmed = disputed.trimmed();
        List<Call> suspects =
                disputed.baseBugs().exampleCalls(disputed.finding().failure());
        return NearbyPrograms.of(trimmed.program(), suspects, disputed.kernel()).map(trimmed::withLastProgram);
    }

    private boolean baseHasBugIn(Finding variant) {
        return sameBugCheck.baseHasBugIn(variant.program());
    }

    private boolean baseHasCrashedWithSameTitle() {
        Finding finding = disputed.finding();
        return disputed.baseBugs().wasSeenOnBase(finding)
                && finding.failure().source().hasKernelStack();
    }

    private boolean baseFailsNearbyWhenRetimed() {
        Finding failing = sweeps.findWithinBudget(
                Question.NEARBY_TIMING, BaseSweeps.EXHAUSTIVE_BUDGET, nearbyVariants(), this::baseHasBugWhenRetimed);
        return failing != null;
    }

    /**
     * Whether the base has the bug in a nearby program with a slightly shifted timing. A nearby program does not count
     * if it also fails on the base with its original timing: the previous sweep has seen that failure, and has judged
     * it to be a different bug.
     */
    private boolean baseHasBugWhenRetimed(Finding nearby) {
        return Timing.nearestVariants(disputed.base(), nearby).stream().anyMatch(this::baseHasBugIn)
                && !sameBugCheck.failsOnBase(nearby.program());
    }

    /** Whether the sweeps so far leave no reason to keep the failure private. */
    private boolean isSafeToPublish() {
        // The command "linux replay" tries other timings of a published program. It would then show the base's security
        // bug, even if the failure of the patched kernel is harmless.
        if (timingHarmsBase) {
            return false;
        }
        if (!disputed.resemblesSecurityBugOfBase()) {
            return true;
        }
        boolean timingIsRuledOut = !Timing.dependsOnTiming(disputed.trimmed()) || timingSweepsWereExhaustive();
        return timingIsRuledOut && !sweeps.wasCutShort(Question.NEARBY_PROGRAMS);
    }

    private boolean timingSweepsWereExhaustive() {
        // The sweeps vary only the failing program, and not the programs that must run before it.
        boolean variedAllPrograms = disputed.trimmed().earlier().isEmpty();
        return disputed.deservesExhaustiveSweeps()
                && variedAllPrograms
                && !sweeps.wasCutShort(Question.OTHER_TIMING)
                && !sweeps.wasCutShort(Question.NEARBY_TIMING);
    }
}
