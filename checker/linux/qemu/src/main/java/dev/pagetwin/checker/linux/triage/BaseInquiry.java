package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Disturbance;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Signature;
import dev.pagetwin.checker.linux.oracle.finding.Timing;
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
 * Looks for a failure on the base, the kernel without the patch, as the last stage of a {@link Judge}'s work. The
 * failure repeats on the patched kernel, and the same programs do not show it on the base.
 *
 * <p>The base may have the bug all the same, since even a harmless patch shifts timing, page frames and allocations. So
 * the inquiry varies the programs in the ways that {@link #judge} lists. The result is {@link Known} if the base has
 * the bug, {@link New} if the patch is to blame, and {@link Unconfirmed} if the runs prove neither.
 */
final class BaseInquiry {
    private final DisputedFailure disputed;
    private final Runner patched;
    private final Runner base;
    private final BaseKnowledge baseBugs;
    private final BaseSweeps sweeps;

    /** The failure of the patched kernel, with its programs. */
    private final Finding finding;

    /** The finding without the calls after its failure. */
    private final Finding trimmed;

    /** Whether another timing of the programs has shown a possible security bug of the base. */
    private boolean timingHarmsBase;

    BaseInquiry(DisputedFailure disputed, Stop stop) {
        this.disputed = disputed;
        this.patched = disputed.patched();
        this.base = disputed.base();
        this.baseBugs = disputed.baseBugs();
        this.sweeps = new BaseSweeps(disputed.base(), stop);
        this.finding = disputed.finding();
        this.trimmed = disputed.trimmed();
    }

    /**
     * Asks the questions in order, the cheap ones first. Each returns a judgement if it settles the matter, and is
     * empty otherwise.
     */
    TriageResult judge() {
        Judgement judgement = tryMoreRepetitions()
                .or(this::lookForOtherFailure)
                .or(this::lookInOtherSlabCaches)
                .or(this::tryOtherTimings)
                .or(this::tryOtherFrames)
                .or(this::tryOtherSettings)
                .or(this::tryLaterCalls)
                .orElseGet(() -> new NearbyInquiry(disputed, sweeps, timingHarmsBase).judge());
        return new TriageResult(judgement, sweeps.attempts());
    }

    /** Whether {@link #judge} has found a timing with which the programs show a possible security bug of the base. */
    boolean timingHarmsBase() {
        return timingHarmsBase;
    }

    /**
     * The leak check repeats a program's calls many times, and a known crash of the base may need those repetitions.
     * If the patched kernel has crashed in the leak check, this gives the base the full number of repetitions too.
     */
    private Optional<Judgement> tryMoreRepetitions() {
        Failure failure = finding.failure();
        // Calls count from 1. A failure at call 0 belongs to no call of the program.
        boolean crashedInLeakCheck = failure.includesCrash() && failure.call() == 0 && disputed.leakReadings() != 0;
        if (!baseBugs.hasBugCovering(finding) || !crashedInLeakCheck) {
            return Optional.empty();
        }
        Failure onBase = trimmed.runOn(base, Runner.LEAK_READINGS).failure();
        boolean crashes = onBase != null && onBase.sameAs(failure) && onBase.includesCrash();
        boolean leaks = onBase != null && onBase.kind() == Failure.Kind.LEAK;
        sweeps.logWithoutVariants(Question.MORE_REPETITIONS, crashes || leaks ? Answer.FAILS : Answer.NOT_SHOWN);
        if (crashes) {
            return confirmedOnBase(Rule.SAME_ON_BASE);
        }
        return leaks ? unconfirmed(Reason.BASE_FAILS_OTHERWISE) : Optional.empty();
    }

    /**
     * Looks whether the base fails on the same programs in another way. The patch is not blamed if the base crashes, or
     * if the base's failure accounts for that of the patched kernel. Otherwise, if different checks have found the two
     * failures, the kernels cannot be compared. If the same check has found them, the inquiry goes on.
     */
    private Optional<Judgement> lookForOtherFailure() {
        Failure onBase = baseFailureExceptLeak(trimmed);
        if (onBase == null) {
            sweeps.logWithoutVariants(Question.OTHER_FAILURE, Answer.NOT_SHOWN);
            return Optional.empty();
        }
        if (baseBugs.lacksCallOf(base, finding)) {
            // The base fails only because it does not have one of the calls, which excuses nothing.
            sweeps.logWithoutVariants(Question.OTHER_FAILURE, Answer.LACKS_A_CALL);
            return Optional.of(new New(finding));
        }
        sweeps.logWithoutVariants(Question.OTHER_FAILURE, Answer.FAILS);
        if (onBase.includesCrash() || DisputedFailure.accountsFor(onBase, finding.failure())) {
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
                return confirmedOnBase(Rule.BASE_FAILS_TOO);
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

    /** Varies the delays of the races, and which allocation is made to fail (the argument fail-nth). */
    private Optional<Judgement> tryOtherTimings() {
        int budget = disputed.deservesExhaustiveSweeps() ? BaseSweeps.EXHAUSTIVE_BUDGET : Timing.DEFAULT_BUDGET;
        Stream<Finding> variants = Timing.variants(base, trimmed, budget);
        Finding retimed = sweeps.findInAll(Question.OTHER_TIMING, budget, variants, this::baseShowsRetimed);
        if (retimed == null) {
            return Optional.empty();
        }
        if (countLeakingErrorPaths(patched, finding) > countLeakingErrorPaths(base, retimed)) {
            return unconfirmed(Reason.MORE_ERROR_PATHS);
        }
        return Optional.of(new Known(finding, Rule.OTHER_TIMING));
    }

    /**
     * Whether the base shows the failure in a variant. Also notes if the variant shows any possible security bug there.
     */
    private boolean baseShowsRetimed(Finding variant) {
        List<Failure> failures = variant.runOn(base, disputed.leakReadings()).allFailures();
        timingHarmsBase |=
                failures.stream().anyMatch(found -> found.mayBeSecurityBug() && found.kind() != Failure.Kind.LEAK);
        return disputed.containsFailure(failures, variant.failure());
    }

    /**
     * Counts the values of fail-nth with which a kernel has the leak; 0 for any other failure. A patch that adds a
     * leaking error path is to blame even if the base already has another leaking error path.
     */
    private long countLeakingErrorPaths(Runner runner, Finding leak) {
        if (!disputed.isLeak()) {
            return 0;
        }
        Stream<Finding> withOtherFailedAllocation = Timing.allocationVariants(runner, leak);
        return withOtherFailedAllocation
                .filter(variant -> disputed.showsAgain(runner, variant))
                .count();
    }

    /** Starts the program later, and so with other page frames. */
    private Optional<Judgement> tryOtherFrames() {
        if (disputed.isLeak()) {
            // The variants below run an extra program, which could fill a cache. The short leak check of a variant
            // would mistake that for the leak.
            return Optional.empty();
        }
        // Each disturbance runs another program first, which shifts the time and the free page frames.
        Stream<Finding> variants = Disturbance.SWEEP.stream().map(disturbance -> disturbance.applyTo(trimmed));
        Finding disturbed = sweeps.findWithinBudget(
                Question.OTHER_FRAMES,
                Timing.DEFAULT_BUDGET,
                variants,
                variant -> variant.failsAlikeOn(base, disputed.leakReadings()));
        return disturbed == null ? Optional.empty() : confirmedOnBase(Rule.OTHER_FRAMES);
    }

    /** Varies the settings for swap and reclaim, but only if the failure matches a known bug of the base. */
    private Optional<Judgement> tryOtherSettings() {
        if (!baseBugs.hasBugCovering(finding)) {
            return Optional.empty();
        }
        Stream<Finding> variants = otherSetups().stream()
                .map(setup -> new Program(setup, trimmed.program().calls()))
                .filter(this::canRunUnchanged)
                .map(trimmed::withLastProgram);
        Finding other = sweeps.findInAll(
                Question.OTHER_SETTINGS,
                BaseSweeps.UNLIMITED_BUDGET,
                variants,
                variant -> variant.failsAlikeOn(base) && disputed.patchAddsNoLeak(variant));
        return other == null ? Optional.empty() : confirmedOnBase(Rule.OTHER_SETTINGS);
    }

    /** Whether the kernel has all features that a program needs, and the specification defines all its calls. */
    private boolean canRunUnchanged(Program program) {
        boolean hasAllFeatures = disputed.kernel().missingFeatureFor(program) == null;
        return hasAllFeatures && program.equals(program.withoutUndefinedCalls());
    }

    /** Variants of the program's setup, each with one setting for swap or reclaim changed. */
    private List<Call> otherSetups() {
        Call setup = trimmed.program().setup();
        List<Call> setups = new ArrayList<>();
        setups.add(setup.with(Arg.ZSWAP, !setup.has(Arg.ZSWAP)));
        setups.add(setup.with(Arg.READAHEAD, setup.is(Arg.READAHEAD, "none") ? "vma" : "none"));
        setups.add(setup.with(Arg.MGLRU, !setup.has(Arg.MGLRU)));
        // Try each kind of swap device. The kind matters, since the kernel frees swap slots early once a device is half
        // full, and a small device is soon half full.
        Arg.SWAP.words().forEach(device -> setups.add(setup.with(Arg.SWAP, device)));
        return setups;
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

    /** Runs programs on the base, and returns their first failure unless that is a leak; else null. */
    private @Nullable Failure baseFailureExceptLeak(Finding programs) {
        Failure failure = programs.runOn(base, Runner.FEW_LEAK_READINGS).failure();
        return failure == null || failure.kind() == Failure.Kind.LEAK ? null : failure;
    }

    /** Records that the base has the bug, and returns the judgement that excuses the patch. */
    private Optional<Judgement> confirmedOnBase(Rule rule) {
        baseBugs.noteSeenOnBase(Signature.of(finding.failure()));
        return Optional.of(new Known(finding, rule));
    }

    private Optional<Judgement> unconfirmed(Reason reason) {
        return Optional.of(new Unconfirmed(finding, reason));
    }
}
