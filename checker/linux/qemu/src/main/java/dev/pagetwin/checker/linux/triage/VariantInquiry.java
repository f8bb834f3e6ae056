package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Disturbance;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Retiming;
import dev.pagetwin.checker.linux.triage.Attempt.Question;
import dev.pagetwin.checker.linux.triage.Judgement.Known;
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

/**
 * Runs the failing calls on the base with another timing, other page frames or other settings. Each {@code try} method
 * returns a judgement if the base fails.
 */
final class VariantInquiry {
    private final DisputedFailure disputed;

    private final Runner base;
    private final BaseSweeps sweeps;

    private final Finding finding;

    private final Finding trimmed;

    private boolean sawSecurityBugOfBase;

    VariantInquiry(DisputedFailure disputed, BaseSweeps sweeps) {
        this.disputed = disputed;
        this.base = disputed.base();
        this.sweeps = sweeps;
        this.finding = disputed.finding();
        this.trimmed = disputed.trimmed();
    }

    Optional<Judgement> tryOtherTimings() {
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

    Optional<Judgement> tryOtherFrames() {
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

    Optional<Judgement> tryOtherSettings() {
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
