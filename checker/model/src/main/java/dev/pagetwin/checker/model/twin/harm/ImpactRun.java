package dev.pagetwin.checker.model.twin.harm;

import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.Implementation;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.checker.model.twin.text.ValueText;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Actor;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.state.Call;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Continues a failed run, to find the harm that a user would see. A run normally ends at its <em>divergence</em>, the
 * first step after which the implementation and the specification differ. That difference may be only a wrong flag. A
 * report is more useful if it says that the flag leads to lost data or tags.
 *
 * <p>To recognise a loss, this class needs the specification's <em>ghost state</em>: the record of the data and tags
 * that user space has stored, and so expects to read. From the divergence on, the two sides are no longer compared.
 * Instead, after each step:
 *
 * <ol>
 *   <li>The specification adopts the implementation's state, and keeps only its own ghost state.
 *   <li>{@link HarmFinder} checks this state against the ghost state and the invariants.
 * </ol>
 *
 * <p>If a call has different results on the two sides, it may be unclear what user space has stored. The ghost state is
 * then invalid, and the run is <em>inconclusive</em>. The methods return null for an inconclusive run.
 *
 * <p>Results are compared as text, such as {@code failed EAGAIN}, because a {@link Divergence} keeps them only in that
 * form.
 */
public final class ImpactRun {
    /** User-space calls that never change stored values, even if they succeed when they should fail. */
    private static final Set<String> CALLS_THAT_STORE_NOTHING =
            Set.of("pin", "unpin", "mlock", "munlock", "willneed", "age", "ptrace");

    /** The text of the result that asks for a retry. */
    private static final String AGAIN = "failed EAGAIN";

    private final Implementation impl;

    /** Which process has stored what. This only serves to word the report. */
    private final StoreHistory stores;

    /** The implementation's current state, with the specification's ghost state. */
    private Machine machine;

    /** The user-visible effect of the last step, or null if it has none. */
    private @Nullable Harm harm;

    private ImpactRun(Implementation impl, StoreHistory stores, Machine machine, @Nullable Harm harm) {
        this.impl = impl;
        this.stores = stores;
        this.machine = machine;
        this.harm = harm;
    }

    /**
     * Replays the steps of a failed run, and continues past the divergence until harm shows or the steps end. Returns
     * null if the run is inconclusive, crashes, or does not diverge after all.
     *
     * @param bounds the size of the machine
     * @param design the implementation's code for managing tags
     * @param compare how strictly the failed run has compared the two sides
     */
    public static @Nullable ImpactRun of(Bounds bounds, Design design, Compare compare, List<Op> ops) {
        LiveRun run = boot(bounds, design, compare).preparedForReplay(ops.size());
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
                ImpactRun impact = atDivergence(twin, stores, op, before, divergence);
                return impact == null ? null : impact.continueUntilHarm(remaining);
            }
        }
        return null;
    }

    /** Takes steps until one does harm or none is left. Returns this run, or null if it has become inconclusive. */
    private @Nullable ImpactRun continueUntilHarm(Iterator<Op> steps) {
        while (harm == null && steps.hasNext()) {
            boolean isInconclusive = step(steps.next()) == null;
            if (isInconclusive) {
                return null;
            }
        }
        return this;
    }

    /**
     * Starts a run of both sides, which a {@link Twin} holds. The run compares their states even if the failed run has
     * compared only the results of steps.
     */
    private static LiveRun boot(Bounds bounds, Design design, Compare compare) {
        return new LiveRun(
                new Twin(bounds, design, compare == Compare.RESULTS ? Compare.STATE : compare, RunObserver.NONE));
    }

    /**
     * Creates the continued run from a twin whose last step, {@code op}, has diverged. Returns null if the
     * implementation has crashed, or the run is inconclusive.
     */
    private static @Nullable ImpactRun atDivergence(
            Twin twin, StoreHistory stores, Op op, Machine before, Divergence divergence) {
        if (divergence.failure() == FailureClass.CRASH) {
            return null;
        }
        if (divergence.failure() == FailureClass.PROGRESS) {
            // A call cannot finish, or memory leaks when everything is freed. The property's name says which.
            String violatedProperty = divergence.broken().get(0);
            return new ImpactRun(twin.implementation(), stores, twin.machine(), HarmFinder.stalled(violatedProperty));
        }
        // twin.result() and twin.machine() are the specification's result and state.
        String implResult = divergence.implResult(/* specResult= */ twin.result().text());
        return afterStep(
                twin.implementation(), stores, op, before, new Outcome(twin.result(), twin.machine()), implResult);
    }

    /**
     * Looks for harm in the step that the implementation has just run. Returns the run in its new state, or null if it
     * has become inconclusive.
     *
     * @param specOutcome the specification's outcome of the step
     * @param implResult the text of the implementation's result
     */
    private static @Nullable ImpactRun afterStep(
            Implementation impl, StoreHistory stores, Op op, Machine before, Outcome specOutcome, String implResult) {
        // An operation's actor is whoever starts it. If user space has started it, user space sees the returned value.
        boolean returnsValueToUser =
                Ops.kindOf(op).actor() != Actor.KERNEL && specOutcome.result() instanceof Result.Value;
        if (returnsValueToUser && !implResult.equals(specOutcome.result().text())) {
            return new ImpactRun(
                    impl,
                    stores,
                    before,
                    HarmFinder.wrongResult(
                            Ops.kindOf(op).name(), specOutcome.result().text(), implResult));
        }
        // The step should have failed because someone else holds the page, but the implementation has gone ahead.
        boolean ignoredExtraReference = hasExtraReference(op)
                && specOutcome.result() instanceof Result.Failed
                && implResult.equals(Result.OK.text());
        if (ignoredExtraReference) {
            return new ImpactRun(
                    impl, stores, before, HarmFinder.stolenPage(Ops.kindOf(op).name()));
        }
        Machine stateWithValidGhost = findStateWithValidGhost(op, before, specOutcome, implResult);
        if (stateWithValidGhost == null) {
            return null;
        }
        try {
            // impl.machine(state) is the implementation's current state, with the ghost state of its argument.
            Machine now = impl.readState(stateWithValidGhost);
            return new ImpactRun(
                    impl,
                    stores,
                    now,
                    HarmFinder.findHarm(before, impl.events(), now, impl.readAccounting(stateWithValidGhost), stores));
        } catch (Throwable e) {
            // The state is too corrupt to evaluate. The call rethrows e if it is a problem of pagetwin itself.
            CaughtExceptions.findRealFailure(e);
            return null;
        }
    }

    /** Whether the operation has {@code busy} set, which simulates an extra page reference held outside the model. */
    private static boolean hasExtraReference(Op op) {
        return Ops.kindOf(op).args().stream()
                .anyMatch(arg -> arg.name().equals("busy") && Boolean.TRUE.equals(arg.of(op)));
    }

    /**
     * Finds a state whose ghost state is valid after the step. If both sides have returned the same result, that is the
     * specification's new state. If the results differ, it is the state before the step, provided that the step cannot
     * have changed what user space has stored. Otherwise returns null.
     */
    private static @Nullable Machine findStateWithValidGhost(
            Op op, Machine before, Outcome specOutcome, String implResult) {
        if (implResult.equals(specOutcome.result().text())) {
            return specOutcome.machine();
        }
        Result result = ValueText.parseResult(implResult);
        boolean refused = result instanceof Result.Failed || result instanceof Result.Rejected;
        // path() is the name of the system call or kernel path to which the step belongs.
        boolean storesNothing = refused
                || Ops.kindOf(op).actor() != Actor.PROGRAM
                || CALLS_THAT_STORE_NOTHING.contains(Ops.kindOf(op).path());
        if (!storesNothing) {
            return null;
        }
        // The step may still be part of a call in progress that changes the ghost state, such as a fork or an munmap.
        boolean mayBelongToSuchCall = before.mms().any(mm -> movesContent(mm.call()));
        return mayBelongToSuchCall ? null : before;
    }

    /** Whether the call changes which values are stored at which addresses. */
    private static boolean movesContent(@Nullable Call call) {
        return call instanceof Call.Zapping
                || call instanceof Call.Forking
                || call instanceof Call.Moving
                || call instanceof Call.Protecting;
    }

    /** The user-visible effect of the last step, or null. */
    public @Nullable Harm harm() {
        return harm;
    }

    /**
     * Lets {@code choice} pick the next step from the current state. Returns null if {@code choice} throws. That can
     * happen because the state may be corrupt.
     */
    public @Nullable Op next(Function<Machine, Op> choice) {
        try {
            return choice.apply(machine);
        } catch (RuntimeException e) {
            return null;
        }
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
            ImpactRun next = afterStep(impl, stores, op, machine, specOutcome, implResult.text());
            if (next != null) {
                machine = next.machine;
                harm = next.harm;
                return specOutcome.result();
            }
        } catch (Throwable e) {
            // An implementation with corrupt state may throw anything. Only a problem of pagetwin itself is rethrown.
            CaughtExceptions.findRealFailure(e);
        }
        return null;
    }

    /**
     * Finds harm that has not happened yet but could follow, such as the loss of a page that is wrongly marked clean.
     * The steps must diverge at the last step. Returns null if they do not, or if there is no such risk.
     */
    public static @Nullable Harm findRisk(Bounds bounds, Design design, Compare compare, List<Op> ops) {
        LiveRun run = boot(bounds, design, compare).preparedForReplay(ops.size());
        Twin twin = run.twin();
        StoreHistory stores = new StoreHistory();
        List<Machine> statesBeforeSteps = new ArrayList<>();
        for (Op op : ops) {
            statesBeforeSteps.add(twin.machine());
            run.take(op);
            stores.add(op, twin.result());
        }
        Divergence divergence = run.divergence();
        if (divergence == null || divergence.step() != ops.size() || divergence.failure() == FailureClass.CRASH) {
            return null;
        }
        String expected = twin.result().text();
        String implResult = divergence.implResult(expected);
        Implementation impl = twin.implementation();
        try {
            Machine now = impl.readState(twin.machine());
            // The run is in a livelock if the step wrongly asks for a retry, and the state equals an earlier state.
            boolean retriesWrongly = implResult.equals(AGAIN) && !expected.equals(AGAIN);
            // impl.machine(earlier) is the current state with the earlier ghost state, so equals() ignores ghost state.
            if (retriesWrongly
                    && statesBeforeSteps.stream()
                            .anyMatch(earlier -> impl.readState(earlier).equals(earlier))) {
                return HarmFinder.livelock(Ops.kindOf(ops.get(ops.size() - 1)).name());
            }
            // Two failures count as the same result, even with different errnos.
            boolean bothFailed = ValueText.parseResult(implResult) instanceof Result.Failed
                    && twin.result() instanceof Result.Failed;
            boolean sameResult = implResult.equals(expected) || bothFailed;
            Machine beforeLastStep = statesBeforeSteps.get(statesBeforeSteps.size() - 1);
            return RiskFinder.findRisk(
                    beforeLastStep, twin.machine(), now, impl.readAccounting(now), stores, sameResult);
        } catch (Throwable e) {
            // The state is too corrupt to evaluate. The call rethrows e if it is a problem of pagetwin itself.
            CaughtExceptions.findRealFailure(e);
            return null;
        }
    }
}
