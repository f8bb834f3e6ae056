package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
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
 * The last stage of a {@link Judge}: a failure repeats on the patched kernel, and its programs do not show it on the
 * base. The base may have the bug all the same, since even a harmless patch shifts timing, page frames and allocations.
 * A <i>breach</i> of the rules for page tables and TLBs is treated like a crash.
 */
final class BaseInquiry {
    private final DisputedFailure disputed;

    private final Runner base;
    private final BaseKnowledge baseKnowledge;
    private final BaseSweeps sweeps;
    private final VariantInquiry variants;

    /** With its whole program. Most questions leave out the calls after the failure. */
    private final Finding finding;

    BaseInquiry(DisputedFailure disputed, Stop stop) {
        this.disputed = disputed;
        this.base = disputed.base();
        this.baseKnowledge = disputed.baseBugs();
        this.sweeps = new BaseSweeps(disputed.base(), stop);
        this.variants = new VariantInquiry(disputed, sweeps);
        this.finding = disputed.finding();
    }

    /** The cheap questions come first. Each returns a judgement if it settles the matter. */
    TriageResult judge() {
        Judgement judgement = tryMoreRepetitions()
                .or(this::lookForOtherFailure)
                .or(this::lookInOtherSlabCaches)
                .or(variants::tryOtherTimings)
                .or(variants::tryOtherFrames)
                .or(variants::tryOtherSettings)
                .or(this::tryLaterCalls)
                .orElseGet(() -> new NearbyInquiry(disputed, sweeps, sawSecurityBugOfBase()).judge());
        return new TriageResult(judgement, sweeps.attempts());
    }

    boolean sawSecurityBugOfBase() {
        return variants.sawSecurityBugOfBase();
    }

    /**
     * If the patched kernel has crashed in its leak check, the base may simply need more repetitions to crash. If the
     * base leaks instead, the kernels cannot be compared.
     */
    private Optional<Judgement> tryMoreRepetitions() {
        if (!baseKnowledge.hasBugCovering(finding) || !crashesOnlyInLeakCheck()) {
            return Optional.empty();
        }
        Failure onBase = runUpToFailure(base).failure();
        boolean crashes = onBase != null && onBase.sameAs(finding.failure()) && onBase.includesCrashOrBreach();
        boolean leaks = onBase != null && onBase.kind() == Failure.Kind.LEAK;
        log(Question.MORE_REPETITIONS, crashes || leaks ? Answer.FAILS : Answer.NOT_SHOWN);
        if (crashes) {
            return Optional.of(disputed.excusePatch(Rule.SAME_ON_BASE));
        }
        return leaks ? unconfirmed(Reason.BASE_FAILS_OTHERWISE) : Optional.empty();
    }

    private boolean crashesOnlyInLeakCheck() {
        Failure failure = finding.failure();
        boolean crashesOutsideCalls = failure.includesCrashOrBreach() && failure.call() == Failure.NO_CALL;
        boolean needsLeakCheckToShow = disputed.leakReadings() != 0;
        return crashesOutsideCalls && needsLeakCheckToShow;
    }

    /**
     * The patch is excused if the base crashes on the same programs, or has a failure that accounts for this one. If it
     * fails in another check, the kernels cannot be compared.
     */
    private Optional<Judgement> lookForOtherFailure() {
        Failure onBase = baseFailureExceptLeak(disputed.trimmed());
        if (onBase == null) {
            log(Question.OTHER_FAILURE, Answer.NOT_SHOWN);
            return Optional.empty();
        }
        if (baseKnowledge.baseLacksAFeatureFor(base, finding)) {
            // The base fails only because it does not support one of the calls. That does not excuse the patch.
            log(Question.OTHER_FAILURE, Answer.LACKS_A_CALL);
            return Optional.of(new New(finding));
        }
        log(Question.OTHER_FAILURE, Answer.FAILS);
        if (onBase.includesCrashOrBreach() || DisputedFailure.accountsFor(onBase, finding.failure())) {
            baseKnowledge.recordBugOfBase(Signature.of(onBase));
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
        if (!finding.failure().isSlabLeak()) {
            return Optional.empty();
        }
        List<Failure> withPatch = runUpToFailure(disputed.patched()).allFailures();
        for (Failure onBase : runUpToFailure(base).allFailures()) {
            boolean leaksOnlyOnBase = onBase.isSlabLeak() && withPatch.stream().noneMatch(onBase::sameAs);
            if (leaksOnlyOnBase && onBase.amount() >= finding.failure().amount()) {
                log(Question.OTHER_SLAB_CACHE, Answer.FAILS);
                return Optional.of(disputed.excusePatch(Rule.BASE_FAILS_TOO));
            }
        }
        log(Question.OTHER_SLAB_CACHE, Answer.NOT_SHOWN);
        return Optional.empty();
    }

    /** A known bug may show on the base only in the calls after the failure. */
    private Optional<Judgement> tryLaterCalls() {
        boolean hasLaterCalls = !disputed.trimmed().equals(finding);
        if (!baseKnowledge.hasBugCovering(finding) || !hasLaterCalls) {
            return Optional.empty();
        }
        boolean failsLater = baseFailureExceptLeak(finding) != null;
        log(Question.LATER_CALLS, failsLater ? Answer.FAILS : Answer.NOT_SHOWN);
        return failsLater ? unconfirmed(Reason.BASE_FAILS_LATER) : Optional.empty();
    }

    private @Nullable Failure baseFailureExceptLeak(Finding programs) {
        Failure failure = programs.runOn(base, Runner.FEW_LEAK_READINGS).failure();
        return failure == null || failure.kind() == Failure.Kind.LEAK ? null : failure;
    }

    private Outcome runUpToFailure(Runner kernel) {
        return disputed.trimmed().runOn(kernel, Runner.LEAK_READINGS);
    }

    private void log(Question question, Answer answer) {
        sweeps.logWithoutVariants(question, answer);
    }

    private Optional<Judgement> unconfirmed(Reason reason) {
        return Optional.of(new Unconfirmed(finding, reason));
    }
}
