package dev.pagetwin.checker.model.harm;

import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.Implementation;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Continues a failed run, to show that a wrong flag leads to lost data or tags. The implementation goes on from its
 * wrong state, and the specification only says what each step should return and what user space has stored. Null means
 * inconclusive: the implementation has crashed, its state is unreadable, or the stored values are unclear.
 */
public final class RunPastDivergence {
    private final Implementation impl;

    private final StoreHistory stores;

    /** The implementation's current state, plus the specification's record of what user space has stored. */
    private Machine machine;

    private @Nullable Harm harm;

    private RunPastDivergence(Implementation impl, StoreHistory stores, StepImpact atDivergence) {
        this.impl = impl;
        this.stores = stores;
        this.machine = atDivergence.state();
        this.harm = atDivergence.harm();
    }

    /** Null also if the replay does not diverge at all. */
    public static @Nullable RunPastDivergence replayUntilHarm(
            Bounds bounds, Design design, Compare compare, List<Op> ops) {
        LiveRun run = startReplay(bounds, design, compare, ops.size());
        Twin twin = run.twin();
        StoreHistory stores = new StoreHistory();
        Iterator<Op> remaining = ops.iterator();
        while (remaining.hasNext()) {
            Op op = remaining.next();
            Machine before = twin.machine();
            run.take(op);
            stores.add(op, twin.result());
            Divergence divergence = run.divergence();
            if (divergence != null) {
                StepImpact impact = impactOfDivergingStep(twin, stores, op, before, divergence);
                if (impact == null) {
                    return null;
                }
                return new RunPastDivergence(twin.implementation(), stores, impact).continueUntilHarm(remaining);
            }
        }
        return null;
    }

    /** Compares states even if the failed run has compared only results. */
    static LiveRun startReplay(Bounds bounds, Design design, Compare compare, int steps) {
        Compare withStates = compare == Compare.RESULTS ? Compare.STATE : compare;
        return new LiveRun(new Twin(bounds, design, withStates, RunObserver.NONE)).withReplayLength(steps);
    }

    private static @Nullable StepImpact impactOfDivergingStep(
            Twin twin, StoreHistory stores, Op op, Machine before, Divergence divergence) {
        if (divergence.failure() == FailureClass.CRASH) {
            return null;
        }
        if (divergence.failure() == FailureClass.PROGRESS) {
            String violatedProperty = divergence.broken().get(0);
            return new StepImpact(twin.machine(), Harms.stalled(violatedProperty));
        }
        Outcome specOutcome = new Outcome(twin.result(), twin.machine());
        // A divergence records the implementation's result only if it differs from the specification's.
        Result implResult = divergence.implResultOrElse(specOutcome.result());
        return StepImpact.assess(twin.implementation(), stores, op, before, specOutcome, implResult);
    }

    private @Nullable RunPastDivergence continueUntilHarm(Iterator<Op> steps) {
        while (harm == null && steps.hasNext()) {
            boolean isInconclusive = step(steps.next()) == null;
            if (isInconclusive) {
                return null;
            }
        }
        return this;
    }

    /** The specification starts from the implementation's state. Returns the specification's result. */
    public @Nullable Result step(Op op) {
        try {
            Outcome specOutcome = op.apply(machine);
            Result implResult = impl.run(op);
            stores.add(op, specOutcome.result());
            StepImpact impact = StepImpact.assess(impl, stores, op, machine, specOutcome, implResult);
            if (impact == null) {
                return null;
            }
            machine = impact.state();
            harm = impact.harm();
            return specOutcome.result();
        } catch (Throwable e) {
            // An implementation with corrupt state may throw anything.
            rethrowIfCausedByPagetwin(e);
            return null;
        }
    }

    private static void rethrowIfCausedByPagetwin(Throwable e) {
        // Throws if pagetwin has met a limit or filled the heap. No report needs any other crash.
        CaughtExceptions.findRealFailure(e);
    }

    public @Nullable Harm harm() {
        return harm;
    }

    /** Returns null if {@code choice} throws, since the state may be corrupt. */
    public @Nullable Op chooseStep(Function<Machine, Op> choice) {
        try {
            return choice.apply(machine);
        } catch (RuntimeException _) {
            return null;
        }
    }
}
