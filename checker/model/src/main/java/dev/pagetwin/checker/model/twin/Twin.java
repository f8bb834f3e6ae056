package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.guard.CodeOrigin;
import dev.pagetwin.checker.model.guard.ThrowSites;
import dev.pagetwin.checker.model.guard.Watchdog;
import dev.pagetwin.impl.Kernel;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.apiguardian.api.API;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The specification and an implementation in lockstep. Both boot the same machine and then take the same steps.
 *
 * <p>After each step, the twin compares the results and the states of the two sides, and checks the specification's
 * rules. The first failure, called a {@link Divergence}, ends the run.
 *
 * <p>A design has some freedom: for example, it may restore a page's tags earlier than the specification does. That is
 * no failure. If the {@link Compare} mode permits such choices, the specification copies the restored tags into its own
 * state, and both sides go on from there.
 */
@API(status = API.Status.MAINTAINED, since = "1.0")
public final class Twin {
    /** Null if the caller has supplied a booted kernel instead of a design. */
    private final @Nullable Design design;

    private final Compare compare;

    private final RunObserver observer;

    private final Oracle ruleOracle = new Oracle();

    private final Implementation impl;

    private final StepChecker fullChecker;

    private final RunShortcuts quickChecker;

    /** The design's own invariants that are false before the first step, which is then not to blame. */
    private final List<String> brokenAtBoot;

    private Machine machine;

    private final List<Op> ops = new ArrayList<>();
    private final List<Result> results = new ArrayList<>();
    private @Nullable Divergence divergence;

    /** Whether the specification has ever copied a legal difference from the design into its own state. */
    private boolean hasCopiedFromDesign;

    /**
     * Boots the specification and the implementation.
     *
     * @throws UnshrunkFailure if pagetwin's own implementation crashes
     * @hidden
     */
    @API(status = API.Status.INTERNAL)
    public Twin(Bounds bounds, Design design, Compare compare, RunObserver observer) {
        this(bounds, design, boot(bounds, design, compare), compare, observer);
    }

    /**
     * Uses a kernel that has just booted.
     *
     * @hidden
     */
    @API(status = API.Status.INTERNAL)
    public Twin(Bounds bounds, Kernel kernel, Compare compare, RunObserver observer) {
        this(bounds, /* design= */ null, new Implementation(kernel, bounds), compare, observer);
    }

    private Twin(Bounds bounds, @Nullable Design design, Implementation impl, Compare compare, RunObserver observer) {
        this.design = design;
        this.compare = compare;
        this.observer = observer;
        this.machine = Machine.boot(bounds);
        this.impl = impl;
        this.fullChecker = new StepChecker(impl, compare, ruleOracle);
        this.quickChecker = new RunShortcuts(impl, compare, ruleOracle, fullChecker);
        this.brokenAtBoot = brokenAtBoot(impl, machine);
    }

    private static List<String> brokenAtBoot(Implementation impl, Machine boot) {
        try {
            return impl.ownProperties().brokenInvariants(boot);
        } catch (Throwable e) {
            // A failure needs a step. This still throws for a limit of pagetwin.
            CaughtExceptions.findRealFailure(e);
            return List.of();
        }
    }

    /** A hang, or a crash of pagetwin's own code, becomes an {@link UnshrunkFailure}: there are no steps to shrink. */
    private static Implementation boot(Bounds bounds, Design design, Compare compare) {
        Watchdog.WatchedStep reportHang = stuckFrame -> {
            throw UnshrunkFailure.atBoot(design, bounds, compare, Watchdog.errorForHangIn(stuckFrame));
        };
        Watchdog.beginStep(reportHang);
        try {
            return new Implementation(design.boot(bounds), bounds);
        } catch (RuntimeException | LinkageError | AssertionError | StackOverflowError e) {
            if (isCrashOfOwnImplementation(e)) {
                throw UnshrunkFailure.atBoot(design, bounds, compare, CaughtExceptions.findRealFailure(e));
            }
            throw e;
        }
    }

    private static boolean isCrashOfOwnImplementation(Throwable e) {
        // The implementation throws IllegalArgumentException on purpose, for a machine that it cannot model.
        StackTraceElement[] frames = e.getStackTrace();
        boolean isDeliberate =
                e instanceof IllegalArgumentException && frames.length > 0 && CodeOrigin.isInImplementation(frames[0]);
        return !isDeliberate && ThrowSites.isThrownByImplementation(e);
    }

    @Nullable
    Design design() {
        return design;
    }

    /** The specification's current state. */
    public Machine machine() {
        return machine;
    }

    /** The specification's result of the last step. */
    public Result result() {
        return results.isEmpty() ? Result.OK : results.getLast();
    }

    /** A live view of the steps so far. */
    public List<Op> ops() {
        return Collections.unmodifiableList(ops);
    }

    List<Result> results() {
        return Collections.unmodifiableList(results);
    }

    /** The failure of the last step, or null. */
    public @Nullable Divergence divergence() {
        return divergence;
    }

    /** The implementation's current state, in the specification's types. */
    public Machine implMachine() {
        return impl.readState(machine);
    }

    /**
     * The implementation under test.
     *
     * @hidden
     */
    @API(status = API.Status.INTERNAL)
    public Implementation implementation() {
        return impl;
    }

    /**
     * How the two sides are compared.
     *
     * @hidden
     */
    @API(status = API.Status.INTERNAL)
    public Compare comparison() {
        return compare;
    }

    /**
     * Tells the observer how often each rule of the specification has applied. Call once, at the end of a run.
     *
     * @hidden
     */
    @API(status = API.Status.INTERNAL)
    public void reportCoverage() {
        ruleOracle.reportCoverage(observer);
    }

    /**
     * Runs one step on specification and implementation, with every check. Returns the divergence, which ends the run,
     * or null.
     *
     * @throws IllegalStateException if an earlier step diverged
     * @throws Unsupported if the design, or the check that every call can finish, meets a limit of pagetwin
     */
    public @Nullable Divergence step(Op op) {
        Op toRun = recordStep(op);
        JudgedStep verdict = fullChecker.step(toRun, machine, stepNumber());
        finishStep(toRun, verdict);
        reportDesignCoverage();
        return divergence;
    }

    /** Skips the state invariants if both sides end in the same state, since they cannot then show a design's bug. */
    @Nullable
    Divergence stepSkippingInvariants(Op op) {
        if (hasCopiedFromDesign) {
            // The specification may have copied a bug too, so agreement no longer proves anything.
            return step(op);
        }
        Op toRun = recordStep(op);
        JudgedStep verdict = quickChecker.stepSkippingInvariants(toRun, machine, stepNumber());
        finishStep(toRun, verdict);
        reportDesignCoverage();
        return divergence;
    }

    /** Like {@link #step}, but skips the comparison of the whole states where cheaper checks can judge the step. */
    @Nullable
    Divergence stepWithoutStateComparison(Op op) {
        if (showsEffectOnlyInState(op)) {
            return stepSkippingInvariants(op);
        }
        Op toRun = recordStep(op);
        JudgedStep verdict = quickChecker.stepWithoutStateComparison(toRun, machine, stepNumber());
        finishStep(toRun, verdict);
        return divergence;
    }

    /** True for a step during which another CPU accesses memory, and for a whole system call over many pages. */
    private static boolean showsEffectOnlyInState(Op op) {
        return Raced.accessDuring(op) != null || Raced.withoutRace(op) instanceof Bulk;
    }

    /** Runs every check without taking a step. A failure is blamed on the last step. */
    @Nullable
    Divergence checkState() {
        JudgedStep verdict = fullChecker.judgeState(machine, stepNumber());
        applyVerdict(verdict);
        reportDesignCoverage();
        return divergence;
    }

    private int stepNumber() {
        return ops.size();
    }

    /** Returns the operation to run: without its race, if that is impossible now or cannot be checked. */
    private Op recordStep(Op op) {
        if (divergence != null) {
            throw new IllegalStateException("the run is over");
        }
        ops.add(op);
        return op instanceof Raced raced && canRaceNow(raced) ? op : Raced.withoutRace(op);
    }

    private boolean canRaceNow(Raced raced) {
        Op withoutRace = raced.alone();
        if (withoutRace instanceof Bulk) {
            return false;
        }
        if (compare == Compare.RESULTS) {
            // This mode compares only the results of steps, but the effect of a race shows only in the state.
            return false;
        }
        return raced.race().isPossible(machine) && isAcceptedBySpecification(raced);
    }

    private boolean isAcceptedBySpecification(Op op) {
        return op.guard(machine) == null;
    }

    private void finishStep(Op op, JudgedStep verdict) {
        Result result = verdict.outcome().result();
        results.add(result);
        observer.onStep(machine, op, result);
        if (verdict.differsFromReference()) {
            observer.onDesignChoice(op);
        }
        applyVerdict(verdict);
    }

    private void applyVerdict(JudgedStep verdict) {
        machine = verdict.outcome().machine();
        hasCopiedFromDesign |= verdict.differsFromReference();
        Divergence found = verdict.divergence();
        if (found != null
                && found.step() == 1
                && !brokenAtBoot.isEmpty()
                && found.broken().equals(brokenAtBoot)) {
            found = Divergence.of(1, List.of(new Difference(StatePath.AT_BOOT, "true", "false")), brokenAtBoot);
        }
        divergence = found;
        ruleOracle.reportReviews(observer);
    }

    /** The state after a failure does not count. */
    private void reportDesignCoverage() {
        if (divergence == null) {
            impl.ownProperties().conditionsReached(machine).forEach(observer::onConditionChecked);
        }
    }

    @Override
    public String toString() {
        return "both models after " + Phrases.count(ops.size(), "step");
    }
}
