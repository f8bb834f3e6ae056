package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.guard.Thrown;
import dev.pagetwin.checker.model.guard.Watchdog;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.common.text.Phrases;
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
 * The specification and an implementation in lockstep. A step compares their results and states, and checks the
 * invariants, the hardware event monitors and the implementation's internal consistency. The first divergence ends the
 * run.
 */
@API(status = API.Status.MAINTAINED, since = "1.0")
public final class Twin {
    /** Null if the caller has booted the kernel. */
    private final @Nullable Design design;

    private final Compare compare;
    private final Observer observer;
    private final Oracle oracle = new Oracle();
    private final Implementation impl;
    private final StepChecker checker;
    private final RunShortcuts shortcuts;
    private Machine machine;
    private final List<Op> ops = new ArrayList<>();
    private final List<Result> results = new ArrayList<>();
    private @Nullable Divergence divergence;

    /**
     * Whether the specification has adopted a choice of the design, and so may be in a state that it cannot reach
     * alone.
     */
    private boolean hasAdopted;

    /**
     * Boots the specification and the implementation.
     *
     * @throws UnshrunkFailure if the reference implementation crashes
     * @hidden
     */
    @API(status = API.Status.INTERNAL)
    public Twin(Bounds bounds, Design design, Compare compare, Observer observer) {
        this(bounds, design, boot(bounds, design, compare), compare, observer);
    }

    /**
     * Uses a kernel that has just booted.
     *
     * @hidden
     */
    @API(status = API.Status.INTERNAL)
    public Twin(Bounds bounds, Kernel kernel, Compare compare, Observer observer) {
        this(bounds, null, new Implementation(kernel, bounds), compare, observer);
    }

    private Twin(Bounds bounds, @Nullable Design design, Implementation impl, Compare compare, Observer observer) {
        this.design = design;
        this.compare = compare;
        this.observer = observer;
        this.machine = Machine.boot(bounds);
        this.impl = impl;
        this.checker = new StepChecker(impl, compare, oracle);
        this.shortcuts = new RunShortcuts(impl, compare, oracle, checker);
    }

    private static Implementation boot(Bounds bounds, Design design, Compare compare) {
        Watchdog.follow(loop -> {
            throw UnshrunkFailure.atBoot(design, bounds, compare, Watchdog.hangIn(loop));
        });
        try {
            return new Implementation(design.boot(bounds), bounds);
        } catch (RuntimeException | LinkageError | AssertionError | StackOverflowError e) {
            if (isRefusal(e) || !Thrown.isByImplementation(e)) {
                throw e;
            }
            throw UnshrunkFailure.atBoot(design, bounds, compare, Thrown.caught(e));
        }
    }

    /** The implementation itself throws this for a machine that it cannot model. One from a library is a crash. */
    private static boolean isRefusal(Throwable e) {
        StackTraceElement[] frames = e.getStackTrace();
        return e instanceof IllegalArgumentException && frames.length > 0 && Thrown.isOfImplementation(frames[0]);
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
        return impl.machine(machine);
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
     * Reports property coverage to the observer. Call once, at the end of a run.
     *
     * @hidden
     */
    @API(status = API.Status.INTERNAL)
    public void report() {
        oracle.report(observer);
    }

    /**
     * Runs one step on specification and implementation, with every check. Returns the divergence, which ends the run,
     * or null.
     *
     * @throws IllegalStateException if an earlier step diverged
     * @throws Unsupported if the progress check reaches its limit of states
     */
    public @Nullable Divergence step(Op op) {
        Op taken = begin(op);
        return reportState(advance(taken, checker.step(taken, machine, ops.size())));
    }

    /** See {@link RunShortcuts#stepQuickly}. Once the design has made a choice of its own, this is a {@link #step}. */
    @Nullable
    Divergence stepQuickly(Op op) {
        if (hasAdopted) {
            return step(op);
        }
        Op taken = begin(op);
        return reportState(advance(taken, shortcuts.stepQuickly(taken, machine, ops.size())));
    }

    /** See {@link RunShortcuts#stepBriefly}. A bulk call and the order of a race show only in the whole state. */
    @Nullable
    Divergence stepBriefly(Op op) {
        if (Raced.accessDuring(op) != null || Raced.without(op) instanceof Bulk) {
            return stepQuickly(op);
        }
        Op taken = begin(op);
        return advance(taken, shortcuts.stepBriefly(taken, machine, ops.size()));
    }

    /** Judges the current state with every check. A divergence gets the number of the last step. */
    @Nullable
    Divergence checkState() {
        return reportState(adopt(checker.judgeState(machine, ops.size())));
    }

    /**
     * Counts a step. A race that cannot happen in this state is dropped, as in a file that was written for another
     * design.
     */
    private Op begin(Op op) {
        if (divergence != null) {
            throw new IllegalStateException("the run is over");
        }
        ops.add(op);
        boolean races = op instanceof Raced raced
                && !(raced.alone() instanceof Bulk)
                && compare != Compare.RESULTS
                && raced.race().isPossible(machine)
                && op.guard(machine) == null;
        return races ? op : Raced.without(op);
    }

    private @Nullable Divergence advance(Op op, JudgedStep judged) {
        Result result = judged.outcome().result();
        results.add(result);
        observer.stepped(machine, op, result);
        if (judged.differs()) {
            observer.differed(op);
        }
        return adopt(judged);
    }

    private @Nullable Divergence adopt(JudgedStep judged) {
        machine = judged.outcome().machine();
        hasAdopted |= judged.differs();
        divergence = judged.divergence();
        oracle.reportReviews(observer);
        return judged.divergence();
    }

    private @Nullable Divergence reportState(@Nullable Divergence failure) {
        if (failure == null) {
            impl.ownProperties().reached(machine).forEach(observer::sometimes);
        }
        return failure;
    }

    @Override
    public String toString() {
        return "the twin after " + Phrases.count(ops.size(), "step");
    }
}
