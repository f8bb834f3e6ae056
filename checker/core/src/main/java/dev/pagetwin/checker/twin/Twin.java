package dev.pagetwin.checker.twin;

import dev.pagetwin.impl.Kernel;
import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs the specification and an implementation in lockstep. After each step it checks results, states, invariants and
 * hardware event monitors, then internal consistency. Before each step it checks that nothing changed since the last.
 * The first divergence ends the run.
 */
public final class Twin {
    private final Compare compare;
    private final Observer observer;
    private final StepChecker other;
    private Machine machine;
    private Result result = Result.OK;
    private long steps;
    private boolean diverged;

    /** Boots the specification and the implementation. */
    public Twin(Bounds bounds, Design design, Compare compare, Observer observer) {
        this(Window.whole(bounds), design, compare, observer);
    }

    /** Boots both, with the specification covering only a {@link Window} of a larger kernel. */
    public Twin(Window window, Design design, Compare compare, Observer observer) {
        this(window, design, compare, observer, CompareInterval.WHOLE);
    }

    /** Boots both, and compares fully only at the given interval. */
    public Twin(Window window, Design design, Compare compare, Observer observer, CompareInterval pace) {
        this(window, window.enter(design), compare, observer, pace);
    }

    /** Uses a kernel already booted by {@link Window#enter}. */
    public Twin(Window window, Kernel kernel, Compare compare, Observer observer, CompareInterval pace) {
        this.compare = compare;
        this.observer = observer;
        this.machine = Machine.boot(window.bounds());
        this.other = new StepChecker(kernel, window, pace);
    }

    /** Runs the operations until the first divergence. */
    public static Run run(Bounds bounds, Design design, Compare compare, List<Op> ops) {
        return run(Window.whole(bounds), design, compare, ops);
    }

    /** Runs until the first divergence, comparing fully only at the given interval. */
    public static Run run(Bounds bounds, Design design, Compare compare, List<Op> ops, CompareInterval pace) {
        Window window = Window.whole(bounds);
        return run(new Twin(window, design, compare, Observer.NONE, pace), ops);
    }

    /** Runs until the first divergence, in a {@link Window} of a larger kernel. */
    public static Run run(Window window, Design design, Compare compare, List<Op> ops) {
        return run(new Twin(window, design, compare, Observer.NONE), ops);
    }

    private static Run run(Twin twin, List<Op> ops) {
        List<Result> results = new ArrayList<>();
        for (Op op : ops) {
            Divergence divergence = twin.step(op);
            results.add(twin.result);
            if (divergence != null) {
                return new Run(List.copyOf(ops.subList(0, results.size())), List.copyOf(results), divergence);
            }
        }
        return new Run(List.copyOf(ops), List.copyOf(results), null);
    }

    /** The specification's current state. */
    public Machine machine() {
        return machine;
    }

    /** The implementation under test. */
    StepChecker checker() {
        return other;
    }

    /** The specification's result of the last step. */
    public Result result() {
        return result;
    }

    /** The implementation's current state, in the specification's types. */
    public Machine implMachine() {
        return other.implMachine(machine);
    }

    /** The implementation's current reference counts and leaked saved tags. */
    public Accounting implAccounting() {
        return other.implAccounting(machine);
    }

    /** Implementation state that the specification does not model. */
    public HiddenState hiddenState() {
        return other.hiddenState();
    }

    /** The implementation's raw PTEs, keyed by mm and virtual page. */
    public Map<String, Long> words() {
        return other.words(machine);
    }

    /** The invariant checker and its coverage counts. */
    public Oracle oracle() {
        return other.oracle();
    }

    /** Reports property coverage to the observer. Call once, at the end of a run. */
    public void report() {
        other.oracle().report(observer);
    }

    /**
     * Runs a full comparison and returns the first divergence, or null. Does nothing if only results are compared,
     * because a replay would not reproduce the finding.
     */
    public @Nullable Divergence whole() {
        return compare == Compare.RESULTS ? null : other.whole(machine, steps);
    }

    /** Runs one step on specification and implementation. Returns the divergence, which ends the run, or null. */
    public @Nullable Divergence step(Op op) {
        if (diverged) {
            throw new IllegalStateException("the run is over");
        }
        steps++;
        Machine before = machine;
        Outcome outcome = op.apply(before);
        machine = outcome.machine();
        result = outcome.result();
        observer.stepped(before, op, result);
        Divergence divergence = other.step(op, before, outcome, steps, compare);
        diverged = divergence != null;
        if (!diverged && compare == Compare.STATE) {
            machine = other.adopted(machine);
        }
        return divergence;
    }
}
