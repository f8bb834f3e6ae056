package dev.pagetwin.checker.model.twin.harm;

import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.twin.Implementation;
import dev.pagetwin.checker.model.twin.text.ValueText;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Actor;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.state.Call;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What one step of an {@link RunPastDivergence} has done to user space.
 *
 * <p>To recognise a loss, one must know which data and tags user space has stored, and so expects to read. Only the
 * specification records that, in its <em>ghost state</em>.
 *
 * @param state the implementation's state after the step, with the specification's ghost state. If the step's result
 *     alone shows the harm, this is the state before the step
 * @param harm the user-visible effect of the step, or null if it has none
 */
record StepImpact(Machine state, @Nullable Harm harm) {
    /** User-space calls that never change stored values, even if they succeed when they should fail. */
    private static final Set<String> CALLS_THAT_STORE_NOTHING =
            Set.of("pin", "unpin", "mlock", "munlock", "willneed", "age", "ptrace");

    /**
     * Looks for harm in the step that the implementation has just run. Returns null if that cannot be decided.
     *
     * @param specOutcome the specification's result of the step, and its state after it
     * @param implResult the implementation's result as text, such as {@code failed EAGAIN}
     */
    static @Nullable StepImpact assess(
            Implementation impl, StoreHistory stores, Op op, Machine before, Outcome specOutcome, String implResult) {
        Harm harmInResult = findHarmInResult(op, specOutcome.result(), implResult);
        if (harmInResult != null) {
            return new StepImpact(before, harmInResult);
        }
        Machine ghostSource = findStateWithValidGhost(op, before, specOutcome, implResult);
        if (ghostSource == null) {
            return null;
        }
        try {
            Machine after = impl.readState(ghostSource);
            Harm harm = HarmFinder.findHarm(before, impl.events(), after, impl.readAccounting(ghostSource), stores);
            return new StepImpact(after, harm);
        } catch (Throwable e) {
            // The state is too corrupt to evaluate. The call rethrows e if it is a problem of pagetwin itself.
            CaughtExceptions.findRealFailure(e);
            return null;
        }
    }

    private static @Nullable Harm findHarmInResult(Op op, Result specResult, String implResult) {
        OpKind kind = Ops.kindOf(op);
        // The actor is whoever starts the operation. If that is user space, it sees the returned value.
        boolean returnsValueToUser = kind.actor() != Actor.KERNEL && specResult instanceof Result.Value;
        if (returnsValueToUser && !implResult.equals(specResult.text())) {
            return Harms.wrongResult(kind.name(), specResult.text(), implResult);
        }
        // The step should have failed because someone else holds the page, but the implementation has gone ahead.
        boolean ignoredExtraReference =
                hasExtraReference(op) && specResult instanceof Result.Failed && implResult.equals(Result.OK.text());
        return ignoredExtraReference ? Harms.stolenPage(kind.name()) : null;
    }

    /** Whether the operation has {@code busy} set, which simulates an extra page reference held outside the model. */
    private static boolean hasExtraReference(Op op) {
        return Ops.kindOf(op).args().stream()
                .anyMatch(arg -> arg.name().equals("busy") && Boolean.TRUE.equals(arg.of(op)));
    }

    /** A state whose ghost state says what user space has stored after the step; null if that is unclear. */
    private static @Nullable Machine findStateWithValidGhost(
            Op op, Machine before, Outcome specOutcome, String implResult) {
        if (implResult.equals(specOutcome.result().text())) {
            return specOutcome.machine();
        }
        // The results differ. The old ghost state is still valid if the step cannot have changed what is stored.
        boolean keepsStoredValues = storesNothing(op, ValueText.parseResult(implResult))
                && !before.mms().any(mm -> movesContent(mm.call()));
        return keepsStoredValues ? before : null;
    }

    private static boolean storesNothing(Op op, @Nullable Result implResult) {
        boolean refused = implResult instanceof Result.Failed || implResult instanceof Result.Rejected;
        // path() is the name of the system call or kernel path to which the step belongs.
        return refused
                || Ops.kindOf(op).actor() != Actor.PROGRAM
                || CALLS_THAT_STORE_NOTHING.contains(Ops.kindOf(op).path());
    }

    /** Whether a call in progress, such as a fork or an munmap, changes which values are stored at which addresses. */
    private static boolean movesContent(@Nullable Call call) {
        return call instanceof Call.Zapping
                || call instanceof Call.Forking
                || call instanceof Call.Moving
                || call instanceof Call.Protecting;
    }
}
