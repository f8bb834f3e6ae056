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
 * Continues a failed run, to find the harm that a user would see. A run normally ends at its <em>divergence</em>, the
 * first step after which the implementation and the specification differ. That difference may be only a wrong flag. A
 * report is more useful if it says that the flag leads to lost data or tags.
 *
 * <p>From the divergence on, the two states are no longer compared. The implementation goes on from its wrong state.
 * The specification only says what each step should return, and what user space has stored. After each step, a
 * {@link StepImpact} gives the new state, and the {@link Harm} that a user would see, if any.
 *
 * <p>The search may be <em>inconclusive</em>: the implementation crashes, its state is too corrupt to read, or it is
 * unclear what user space has stored. The methods of this class then return null.
 */
public final class RunPastDivergence {
    private final Implementation impl;

    /** Which process has stored what. This only serves to word the report. */
    private final StoreHistory stores;

    /** The implementation's current state, plus the specification's record of what user space has stored. */
    private Machine machine;

    /** The user-visible effect of the last step, or null if it has none. */
    private @Nullable Harm harm;

    private RunPastDivergence(Implementation impl, StoreHistory stores, StepImpact atDivergence) {
        this.impl = impl;
        this.stores = stores;
        this.machine = atDivergence.state();
        this.harm = atDivergence.harm();
    }

    /**
     * Replays the steps of a failed run, and continues past the divergence until harm shows or the steps end. Returns
     * null if the search is inconclusive, which includes a replay that does not diverge at all.
     *
     * @param bounds the size of the machine
     * @param design the implementation's code for managing tags
     * @param compare how strictly the failed run has compared the two sides
     */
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

    /**
     * Starts a run of both sides, which a {@link Twin} holds. The run compares their states even if the failed run has
     * compared only the results of steps.
     */
    static LiveRun startReplay(Bounds bounds, Design design, Compare compare, int steps) {
        Compare withStates = compare == Compare.RESULTS ? Compare.STATE : compare;
        return new LiveRun(new Twin(bounds, design, withStates, RunObserver.NONE)).withReplayLength(steps);
    }

    /** The impact of the twin's last step, {@code op}, or null if the search is inconclusive. */
    private static @Nullable StepImpact impactOfDivergingStep(
            Twin twin, StoreHistory stores, Op op, Machine before, Divergence divergence) {
        if (divergence.failure() == FailureClass.CRASH) {
            return null;
        }
        if (divergence.failure() == FailureClass.PROGRESS) {
            // A call cannot finish, or memory leaks when everything is freed. The property's name says which.
            String violatedProperty = divergence.broken().get(0);
            return new StepImpact(twin.machine(), Harms.stalled(violatedProperty));
        }
        Outcome specOutcome = new Outcome(twin.result(), twin.machine());
        // A divergence records the implementation's result only if it differs from the specification's.
        Result implResult = divergence.implResultOrElse(specOutcome.result());
        return StepImpact.assess(twin.implementation(), stores, op, before, specOutcome, implResult);
    }

    /** Takes steps until one does harm or none is left. Returns this run, or null if it has become inconclusive. */
    private @Nullable RunPastDivergence continueUntilHarm(Iterator<Op> steps) {
        while (harm == null && steps.hasNext()) {
            boolean isInconclusive = step(steps.next()) == null;
            if (isInconclusive) {
                return null;
            }
        }
        return this;
    }

    /**
     * Runs one step on both sides. The specification starts from the implementation's state. Returns the
     * specification's result, or null if the run has become inconclusive.
     */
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

    /** Throws if {@code e} means that pagetwin has met a limit of its own or has filled the heap. */
    private static void rethrowIfCausedByPagetwin(Throwable e) {
        // This call throws in those two cases. Otherwise it returns the crash, which no report needs.
        CaughtExceptions.findRealFailure(e);
    }

    /** The user-visible effect of the last step, or null. */
    public @Nullable Harm harm() {
        return harm;
    }

    /**
     * Lets {@code choice} pick the next step from the current state. Returns null if {@code choice} throws. That can
     * happen because the state may be corrupt.
     */
    public @Nullable Op chooseStep(Function<Machine, Op> choice) {
        try {
            return choice.apply(machine);
        } catch (RuntimeException _) {
            return null;
        }
    }
}
