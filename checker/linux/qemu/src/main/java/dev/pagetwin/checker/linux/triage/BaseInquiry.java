package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Disturbance;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Retiming;
import dev.pagetwin.checker.linux.oracle.finding.Signature;
import dev.pagetwin.checker.linux.triage.Attempt.Answer;
import dev.pagetwin.checker.linux.triage.Attempt.Question;
import dev.pagetwin.checker.linux.triage.Judgement.Known;
import dev.pagetwin.checker.linux.triage.Judgement.New;
import dev.pagetwin.checker.linux.triage.Judgement.Reason;
import dev.pagetwin.checker.linux.triage.Judgement.Rule;
import dev.pagetwin.checker.linux.triage.Judgement.Unconfirmed;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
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

    /** With its whole program. Most questions leave out the calls after the failure. */
    private final Finding finding;

    private final Finding trimmed;

    private boolean sawSecurityBugOfBase;

    BaseInquiry(DisputedFailure disputed, Stop stop) {
        this.disputed = disputed;
        this.base = disputed.base();
        this.baseKnowledge = disputed.baseBugs();
        this.sweeps = new BaseSweeps(disputed.base(), stop);
        this.trimmed = disputed.trimmed();
        this.finding = disputed.finding();
    }

    /** The cheap questions come first. Each returns a judgement if it settles the matter. */
    TriageResult judge() {
        Judgement judgement = tryMoreRepetitions()
                .or(this::lookForOtherFailure)
                .or(this::lookInOtherSlabCaches)
                .or(this::tryOtherTimings)
                .or(this::tryOtherFrames)
                .or(this::tryOtherSettings)
                .or(this::tryLaterCalls)
                .orElseGet(() -> new NearbyInquiry(disputed, sweeps, sawSecurityBugOfBase).judge());
        return new TriageResult(judgement, sweeps.attempts());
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

    // Runs the failing calls on the base with another timing, other page frames or other settings. Each try method
    // returns a judgement if the base fails.

    private Optional<Judgement> tryOtherTimings() {
        // The budget is roughly how many calls the variants may make, in each of the two phases of Retiming.
        int budget = disputed.deservesExhaustiveSweeps() ? BaseSweeps.EXHAUSTIVE_BUDGET : Retiming.DEFAULT_BUDGET;
        Stream<Finding> variants = Retiming.variants(base, trimmed, budget);
        Finding retimed = sweeps.findFirst(Question.OTHER_TIMING, budget, variants, variant -> {
            List<Failure> failures =
                    variant.runOn(base, disputed.leakReadings()).allFailures();
            noteSecurityBugsOfBase(failures);
            return disputed.containsFailure(failures, variant.failure());
        });
        if (retimed == null) {
            return Optional.empty();
        }
        // Even if the base leaks on one error path, the patch may have added another error path that leaks.
        if (countLeakingErrorPaths(disputed.patched(), finding) > countLeakingErrorPaths(base, retimed)) {
            return Optional.of(new Unconfirmed(finding, Reason.MORE_ERROR_PATHS));
        }
        return Optional.of(new Known(finding, Rule.OTHER_TIMING));
    }

    boolean sawSecurityBugOfBase() {
        return sawSecurityBugOfBase;
    }

    private void noteSecurityBugsOfBase(List<Failure> failures) {
        sawSecurityBugOfBase |=
                failures.stream().anyMatch(found -> found.mayBeSecurityBug() && found.kind() != Failure.Kind.LEAK);
    }

    /** Makes each allocation fail in turn, in each call that has a fail-nth. Returns 0 if the failure is no leak. */
    private long countLeakingErrorPaths(Runner runner, Finding leak) {
        if (!disputed.isLeak()) {
            return 0;
        }
        Stream<Finding> withOtherFailedAllocation = Retiming.allocationVariants(runner, leak);
        return withOtherFailedAllocation
                .filter(variant -> disputed.showsAgain(runner, variant))
                .count();
    }

    private Optional<Judgement> tryOtherFrames() {
        if (disputed.isLeak()) {
            // The variants below run an extra program, which could make a cache grow. Variants get only a short leak
            // check, which would mistake that growth for the leak.
            return Optional.empty();
        }
        // Each disturbance adds a sleep, and first runs another program that changes the free page frames.
        Stream<Finding> variants = Disturbance.SWEEP.stream().map(disturbance -> disturbance.applyTo(trimmed));
        Finding disturbed = sweeps.findFirstEnforcingBudget(
                Question.OTHER_FRAMES,
                Retiming.DEFAULT_BUDGET,
                variants,
                variant -> variant.failsAlikeOn(base, disputed.leakReadings()));
        return disturbed == null ? Optional.empty() : Optional.of(disputed.excusePatch(Rule.OTHER_FRAMES));
    }

    private Optional<Judgement> tryOtherSettings() {
        if (!disputed.baseBugs().hasBugCovering(finding)) {
            return Optional.empty();
        }
        Stream<Finding> variants = otherSetups().stream()
                .map(setup -> new Program(setup, trimmed.program().calls()))
                .filter(this::canRunUnchanged)
                .map(trimmed::withLastProgram);
        Finding other = sweeps.findFirst(
                Question.OTHER_SETTINGS,
                BaseSweeps.UNLIMITED_BUDGET,
                variants,
                variant -> variant.failsAlikeOn(base) && disputed.patchAddsNoLeak(variant));
        return other == null ? Optional.empty() : Optional.of(disputed.excusePatch(Rule.OTHER_SETTINGS));
    }

    private boolean canRunUnchanged(Program program) {
        boolean hasAllFeatures = disputed.kernel().missingFeatureFor(program) == null;
        return hasAllFeatures && program.equals(program.withoutUndefinedCalls());
    }

    private List<Call> otherSetups() {
        Call setup = trimmed.program().setup();
        List<Call> setups = new ArrayList<>();
        setups.add(setup.with(Arg.ZSWAP, !setup.has(Arg.ZSWAP)));
        setups.add(setup.with(Arg.READAHEAD, setup.is(Arg.READAHEAD, "none") ? "vma" : "none"));
        setups.add(setup.with(Arg.MGLRU, !setup.has(Arg.MGLRU)));
        // The kind of device matters: the kernel frees swap slots early once one is half full, as a small one soon is.
        Arg.SWAP.words().forEach(device -> setups.add(setup.with(Arg.SWAP, device)));
        return setups;
    }
}
