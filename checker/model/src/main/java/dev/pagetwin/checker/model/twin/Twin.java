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
 * <p>After each step the {@code StepChecker} compares the results and the states of the two sides. It also checks the
 * invariants, the monitors (rules about PTE writes, TLB flushes and other hardware events) and the implementation's
 * internal consistency. The first failure, called a {@link Divergence}, ends the run.
 *
 * <p>The <em>design</em> is the part of the implementation that manages memory tags, and may be a user's code. With
 * pagetwin's default design, the implementation is called the <em>reference</em>. Another design may legally differ
 * from the reference, for example in when it restores tags. The specification then <em>adopts</em> the design's choice:
 * the next step starts from the design's state.
 *
 * <p>A step is an {@link Op}. It may be wrapped in a {@code Raced}, which adds a <em>race</em>: an action of another
 * CPU in the middle of the step.
 */
@API(status = API.Status.MAINTAINED, since = "1.0")
public final class Twin {
    /** The design under test; null if the caller has supplied a booted kernel instead of a design. */
    private final @Nullable Design design;

    /** What is compared after each step. */
    private final Compare compare;

    /** Is told about each step, to measure coverage. */
    private final RunObserver observer;

    /** Checks the invariants and the monitors. */
    private final Oracle oracle = new Oracle();

    private final Implementation impl;

    /** Runs a step with every check. */
    private final StepChecker checker;

    /** Runs a step with fewer checks, for long runs. */
    private final RunShortcuts shortcuts;

    /** The specification's current state. */
    private Machine machine;

    private final List<Op> ops = new ArrayList<>();
    private final List<Result> results = new ArrayList<>();
    private @Nullable Divergence divergence;

    /**
     * Whether the specification has adopted a choice of the design, and so may be in a state that it cannot reach
     * alone.
     */
    private boolean hasAdoptedDesignChoice;

    /**
     * Boots the specification and the implementation.
     *
     * @throws UnshrunkFailure if the reference implementation crashes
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
        this.checker = new StepChecker(impl, compare, oracle);
        this.shortcuts = new RunShortcuts(impl, compare, oracle, checker);
    }

    /**
     * Boots a design. A hang, or a crash in the reference implementation, becomes an {@link UnshrunkFailure}: a failure
     * that is reported as it is, without a search for a shorter example.
     */
    private static Implementation boot(Bounds bounds, Design design, Compare compare) {
        // Tell the watchdog what to throw if the boot never returns. "loop" is the method in which the boot is stuck.
        Watchdog.beginStep(loop -> {
            throw UnshrunkFailure.atBoot(design, bounds, compare, Watchdog.errorForHangIn(loop));
        });
        try {
            return new Implementation(design.boot(bounds), bounds);
        } catch (RuntimeException | LinkageError | AssertionError | StackOverflowError e) {
            // Only a crash in pagetwin's own implementation is wrapped. The caller handles the other exceptions.
            if (isRefusal(e) || !ThrowSites.isThrownByImplementation(e)) {
                throw e;
            }
            throw UnshrunkFailure.atBoot(design, bounds, compare, CaughtExceptions.findRealFailure(e));
        }
    }

    /**
     * Whether the implementation has refused to boot a machine that it cannot model. It does so by throwing an
     * {@code IllegalArgumentException} from its own code. The same exception from a library is a crash.
     */
    private static boolean isRefusal(Throwable e) {
        StackTraceElement[] frames = e.getStackTrace();
        return e instanceof IllegalArgumentException && frames.length > 0 && CodeOrigin.isInImplementation(frames[0]);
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
        return results.isEmpty() ? Result.OK : results.get(results.size() - 1);
    }

    /** A live view of the steps so far. */
    public List<Op> ops() {
        return Collections.unmodifiableList(ops);
    }

    /** A live view of the specification's result of each step. */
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
     * Tells the observer how well the run has exercised the invariants and monitors. Call once, at the end of a run.
     *
     * @hidden
     */
    @API(status = API.Status.INTERNAL)
    public void reportCoverage() {
        oracle.reportCoverage(observer);
    }

    /**
     * Runs one step on specification and implementation, with every check. Returns the divergence, which ends the run,
     * or null.
     *
     * @throws IllegalStateException if an earlier step diverged
     * @throws Unsupported if the check that every call can finish has too many states to search
     */
    public @Nullable Divergence step(Op op) {
        Op taken = beginStep(op);
        finishStep(taken, checker.step(taken, machine, ops.size()));
        reportConditionsUnlessFailed();
        return divergence;
    }

    /**
     * Like {@link #step}, but skips the state invariants if both sides end in the same state, where they would only
     * test the specification. Once the specification has adopted a choice, its state depends on the design, and so
     * every check runs again.
     */
    @Nullable
    Divergence stepSkippingInvariants(Op op) {
        if (hasAdoptedDesignChoice) {
            return step(op);
        }
        Op taken = beginStep(op);
        finishStep(taken, shortcuts.stepSkippingInvariants(taken, machine, ops.size()));
        reportConditionsUnlessFailed();
        return divergence;
    }

    /**
     * Like {@link #step}, but does not compare the whole states; see {@link RunShortcuts#stepWithoutStateComparison}.
     * Two kinds of step need the comparison, because only the state shows their effects: a bulk call (a whole system
     * call over many pages), and a step that races with a memory access. They run with {@link #stepSkippingInvariants}
     * instead.
     */
    @Nullable
    Divergence stepWithoutStateComparison(Op op) {
        boolean racesWithAccess = Raced.accessDuring(op) != null;
        if (racesWithAccess || Raced.withoutRace(op) instanceof Bulk) {
            return stepSkippingInvariants(op);
        }
        Op taken = beginStep(op);
        finishStep(taken, shortcuts.stepWithoutStateComparison(taken, machine, ops.size()));
        return divergence;
    }

    /** Judges the current state with every check. A divergence gets the number of the last step. */
    @Nullable
    Divergence checkState() {
        moveToState(checker.judgeState(machine, ops.size()));
        reportConditionsUnlessFailed();
        return divergence;
    }

    /**
     * Records the next step, and returns the operation to run. Normally that is {@code op} itself. If {@code op} has a
     * race with another CPU that cannot happen now, the operation runs without the race. This occurs when replaying
     * steps that were recorded with another design.
     */
    private Op beginStep(Op op) {
        if (divergence != null) {
            throw new IllegalStateException("the run is over");
        }
        ops.add(op);
        return op instanceof Raced raced && canRaceNow(raced) ? op : Raced.withoutRace(op);
    }

    private boolean canRaceNow(Raced raced) {
        if (raced.alone() instanceof Bulk) {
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

    /** Records the result of a judged step, tells the observer, and moves to the state after the step. */
    private void finishStep(Op op, JudgedStep judged) {
        Result result = judged.outcome().result();
        results.add(result);
        observer.onStep(machine, op, result);
        if (judged.differsFromReference()) {
            observer.onDesignChoice(op);
        }
        moveToState(judged);
    }

    /** Makes the state after a judged step the current state, and records the step's failure if it has one. */
    private void moveToState(JudgedStep judged) {
        machine = judged.outcome().machine();
        hasAdoptedDesignChoice |= judged.differsFromReference();
        divergence = judged.divergence();
        // Some monitors do not fail a step, but ask that a person reviews it. Pass their names on.
        oracle.reportReviews(observer);
    }

    /**
     * A design's author can name conditions that the tests should reach at least once. Tells the observer whether each
     * condition holds now.
     */
    private void reportConditionsUnlessFailed() {
        if (divergence == null) {
            impl.ownProperties().conditionsReached(machine).forEach(observer::onConditionChecked);
        }
    }

    @Override
    public String toString() {
        return "the twin after " + Phrases.count(ops.size(), "step");
    }
}
