package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Signature;
import dev.pagetwin.checker.linux.triage.Attempt.Answer;
import dev.pagetwin.checker.linux.triage.Attempt.Question;
import dev.pagetwin.checker.linux.triage.Judgement.Known;
import dev.pagetwin.checker.linux.triage.Judgement.New;
import dev.pagetwin.checker.linux.triage.Judgement.Reason;
import dev.pagetwin.checker.linux.triage.Judgement.Rule;
import dev.pagetwin.checker.linux.triage.Judgement.Unconfirmed;
import java.util.List;
import java.util.Optional;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Decides whether a patch is to blame for a failure, as the last stage of a {@link Judge}'s work. At this stage, the
 * failure repeats on the patched kernel. The same test programs do not show it on the <i>base</i>, the kernel without
 * the patch.
 *
 * <p>The base may have the bug all the same, since even a harmless patch shifts timing, page frames and allocations. So
 * {@link #judge} asks a series of questions about the base. The result is {@link Known} if the base has the bug,
 * {@link New} if the patch is to blame, and {@link Unconfirmed} if the runs prove neither.
 *
 * <p>Leaks are found by the <i>leak check</i>. It repeats a program many times, and reads the kernel's counters in
 * between. More <i>leak readings</i> therefore mean more repetitions.
 */
final class BaseInquiry {
    /** The failure with the two kernels. It tells whether another run has shown the same failure. */
    private final DisputedFailure disputed;

    private final Runner patched;
    private final Runner base;
    /** The bugs that the base is already known to have, and its features. */
    private final BaseKnowledge baseBugs;
    /** Logs each question with its answer, for the report. */
    private final BaseSweeps sweeps;
    /** Asks the questions that need slightly changed copies of the programs. */
    private final VariantInquiry variants;

    /** The failure of the patched kernel, with the programs that cause it. */
    private final Finding finding;

    /** The same finding, with the program cut off after the failing call. */
    private final Finding trimmed;

    BaseInquiry(DisputedFailure disputed, Stop stop) {
        this.disputed = disputed;
        this.patched = disputed.patched();
        this.base = disputed.base();
        this.baseBugs = disputed.baseBugs();
        this.sweeps = new BaseSweeps(disputed.base(), stop);
        this.variants = new VariantInquiry(disputed, sweeps);
        this.finding = disputed.finding();
        this.trimmed = disputed.trimmed();
    }

    /**
     * Asks the questions in order, the cheap ones first. Each returns a judgement if it settles the matter, and is
     * empty otherwise. The last question, {@link NearbyInquiry}, tries programs with one call added, dropped or moved.
     */
    TriageResult judge() {
        Judgement judgement = tryMoreRepetitions()
                .or(this::lookForOtherFailure)
                .or(this::lookInOtherSlabCaches)
                .or(variants::tryOtherTimings)
                .or(variants::tryOtherFrames)
                .or(variants::tryOtherSettings)
                .or(this::tryLaterCalls)
                .orElseGet(() -> new NearbyInquiry(disputed, sweeps, timingHarmsBase()).judge());
        return new TriageResult(judgement, sweeps.attempts());
    }

    /** Whether {@link #judge} has seen a possible security bug of the base while it tried other timings. */
    boolean timingHarmsBase() {
        return variants.timingHarmsBase();
    }

    /**
     * Runs the full leak check on the base, if the patched kernel has crashed during its leak check and the base is
     * known to have such a crash. The base may simply need more repetitions to crash.
     */
    private Optional<Judgement> tryMoreRepetitions() {
        Failure failure = finding.failure();
        boolean crashedInLeakCheck =
                failure.includesCrashOrBreach() && failure.call() == Failure.NO_CALL && disputed.leakReadings() != 0;
        if (!baseBugs.hasBugCovering(finding) || !crashedInLeakCheck) {
            return Optional.empty();
        }
        Failure onBase = trimmed.runOn(base, Runner.LEAK_READINGS).failure();
        boolean crashes = onBase != null && onBase.sameAs(failure) && onBase.includesCrashOrBreach();
        boolean leaks = onBase != null && onBase.kind() == Failure.Kind.LEAK;
        sweeps.logWithoutVariants(Question.MORE_REPETITIONS, crashes || leaks ? Answer.FAILS : Answer.NOT_SHOWN);
        if (crashes) {
            return Optional.of(disputed.excusePatch(Rule.SAME_ON_BASE));
        }
        return leaks ? unconfirmed(Reason.BASE_FAILS_OTHERWISE) : Optional.empty();
    }

    /**
     * Looks whether the base fails on the same programs in another way. Each failure has a source, the check that has
     * noticed it, such as the check of observed values or of page tables. If the base does fail:
     *
     * <ul>
     *   <li>The patch is excused if the base crashes. It is also excused if the base's failure accounts for the patched
     *       kernel's: it has the same source, comes no later, and is no milder.
     *   <li>Otherwise, if the sources differ, the kernels cannot be compared, and the failure is unconfirmed.
     *   <li>Otherwise the inquiry goes on.
     * </ul>
     */
    private Optional<Judgement> lookForOtherFailure() {
        Failure onBase = baseFailureExceptLeak(trimmed);
        if (onBase == null) {
            sweeps.logWithoutVariants(Question.OTHER_FAILURE, Answer.NOT_SHOWN);
            return Optional.empty();
        }
        if (baseBugs.baseLacksAFeatureFor(base, finding)) {
            // The base fails only because it does not support one of the calls. That does not excuse the patch.
            sweeps.logWithoutVariants(Question.OTHER_FAILURE, Answer.LACKS_A_CALL);
            return Optional.of(new New(finding));
        }
        sweeps.logWithoutVariants(Question.OTHER_FAILURE, Answer.FAILS);
        if (onBase.includesCrashOrBreach() || DisputedFailure.accountsFor(onBase, finding.failure())) {
            baseBugs.noteSeenOnBase(Signature.of(onBase));
            return Optional.of(new Known(finding, Rule.BASE_FAILS_TOO));
        }
        boolean isFromSameCheck = onBase.source() == finding.failure().source();
        return isFromSameCheck ? Optional.empty() : unconfirmed(Reason.BASE_FAILS_OTHERWISE);
    }

    /**
     * The base may leak the same objects from another slab cache: a patch can rename a cache, add one, or resize an
     * object.
     */
    private Optional<Judgement> lookInOtherSlabCaches() {
        if (!isSlabLeak(finding.failure())) {
            return Optional.empty();
        }
        List<Failure> withPatch = trimmed.runOn(patched, Runner.LEAK_READINGS).allFailures();
        for (Failure onBase : trimmed.runOn(base, Runner.LEAK_READINGS).allFailures()) {
            boolean leaksOnlyOnBase = isSlabLeak(onBase) && withPatch.stream().noneMatch(onBase::sameAs);
            if (leaksOnlyOnBase && onBase.amount() >= finding.failure().amount()) {
                sweeps.logWithoutVariants(Question.OTHER_SLAB_CACHE, Answer.FAILS);
                return Optional.of(disputed.excusePatch(Rule.BASE_FAILS_TOO));
            }
        }
        sweeps.logWithoutVariants(Question.OTHER_SLAB_CACHE, Answer.NOT_SHOWN);
        return Optional.empty();
    }

    private boolean isSlabLeak(Failure failure) {
        return failure.kind() == Failure.Kind.LEAK
                && LeakCounter.named(failure.subject(), disputed.kernel().pageSize())
                        .filter(LeakCounter::isSlab)
                        .isPresent();
    }

    /**
     * Runs the whole program on the base, including the calls after the failure, which the other questions leave out. A
     * known bug may show on the base only in those later calls.
     */
    private Optional<Judgement> tryLaterCalls() {
        if (!baseBugs.hasBugCovering(finding) || trimmed.equals(finding)) {
            return Optional.empty();
        }
        boolean failsLater = baseFailureExceptLeak(finding) != null;
        sweeps.logWithoutVariants(Question.LATER_CALLS, failsLater ? Answer.FAILS : Answer.NOT_SHOWN);
        return failsLater ? unconfirmed(Reason.BASE_FAILS_LATER) : Optional.empty();
    }

    /**
     * Runs programs on the base, and returns their first failure. Returns null if they pass, or if that failure is a
     * leak.
     */
    private @Nullable Failure baseFailureExceptLeak(Finding programs) {
        Failure failure = programs.runOn(base, Runner.FEW_LEAK_READINGS).failure();
        return failure == null || failure.kind() == Failure.Kind.LEAK ? null : failure;
    }

    private Optional<Judgement> unconfirmed(Reason reason) {
        return Optional.of(new Unconfirmed(finding, reason));
    }
}
