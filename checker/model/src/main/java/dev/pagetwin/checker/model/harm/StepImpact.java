package dev.pagetwin.checker.model.harm;

import dev.pagetwin.checker.model.guard.CaughtExceptions;
import dev.pagetwin.checker.model.twin.Implementation;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Actor;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Ptrace;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Vma;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What one step has done to user space. Only the specification's ghost state records what user space has stored.
 *
 * @param state the implementation's, with that ghost state; from before the step if its result shows the harm
 */
record StepImpact(Machine state, @Nullable Harm harm) {
    /** Calls that are taken to keep the stored values, even if they succeed when they should fail. */
    private static final Set<String> CALLS_THAT_STORE_NOTHING =
            Set.of("pin", "unpin", "mlock", "munlock", "willneed", "age");

    /** Returns null if the harm cannot be decided. */
    static @Nullable StepImpact assess(
            Implementation impl, StoreHistory stores, Op op, Machine before, Outcome specOutcome, Result implResult) {
        Harm harmInResult = findHarmInResult(op, specOutcome.result(), implResult);
        if (harmInResult != null) {
            return new StepImpact(before, harmInResult);
        }
        Machine ghostSource = chooseGhostSource(op, before, specOutcome, implResult);
        if (ghostSource == null) {
            return null;
        }
        try {
            Machine after = impl.readState(ghostSource);
            Harm harm = HarmFinder.findHarm(before, impl.events(), after, impl.readAccounting(ghostSource), stores);
            return new StepImpact(after, harm);
        } catch (Throwable e) {
            rethrowIfPagetwinIsAtFault(e);
            // The implementation's state is too corrupt to evaluate.
            return null;
        }
    }

    private static void rethrowIfPagetwinIsAtFault(Throwable e) {
        // Throws if pagetwin has met one of its limits, or has filled the heap. Any other failure is dropped.
        CaughtExceptions.findRealFailure(e);
    }

    private static @Nullable Harm findHarmInResult(Op op, Result specResult, Result implResult) {
        OpKind kind = Ops.kindOf(op);
        boolean isStartedByUser = kind.actor() != Actor.KERNEL;
        boolean returnsValueToUser = isStartedByUser && specResult instanceof Result.Value;
        if (returnsValueToUser && !implResult.equals(specResult)) {
            return Harms.wrongResult(kind.name(), specResult.text(), implResult.text());
        }
        // The step should have failed because someone else holds the page, but the implementation has gone ahead.
        boolean ignoredExtraReference =
                hasExtraReference(op) && specResult instanceof Result.Failed && implResult.equals(Result.OK);
        return ignoredExtraReference ? Harms.stolenPage(kind.name()) : null;
    }

    /** Whether the operation has {@code busy} set, which simulates an extra page reference held outside the model. */
    private static boolean hasExtraReference(Op op) {
        return Ops.kindOf(op).args().stream()
                .anyMatch(arg -> arg.name().equals("busy") && Boolean.TRUE.equals(arg.of(op)));
    }

    /** The state from which to take the ghost state, or null if it is unclear what user space has stored by now. */
    private static @Nullable Machine chooseGhostSource(Op op, Machine before, Outcome specOutcome, Result implResult) {
        if (implResult.equals(specOutcome.result())) {
            return specOutcome.machine();
        }
        // The results differ, so the ghost state after the step does not apply to the implementation.
        if (before.mms().any(mm -> mayChangeContent(mm.call()))) {
            return null;
        }
        if (Raced.withoutRace(op) instanceof Ptrace.Poke poke && implResult.equals(Result.OK)) {
            return withPokedTag(before, poke);
        }
        return storesNothing(op, implResult) ? before : null;
    }

    /** The tracer was told that the poke has succeeded, so the tag must be read. Null outside a tagged VMA. */
    private static @Nullable Machine withPokedTag(Machine m, Ptrace.Poke poke) {
        Vma vma = m.alive(poke.mm()) ? m.mm(poke.mm()).vmas().get(poke.va()) : null;
        if (vma == null || !vma.mte()) {
            return null;
        }
        return m.withGhost(
                poke.mm(), poke.va(), ghost -> ghost.withTags(ghost.tags().with(poke.granule(), poke.tag())));
    }

    private static boolean storesNothing(Op op, Result implResult) {
        if (implResult instanceof Result.Failed || implResult instanceof Result.Rejected) {
            return true;
        }
        OpKind kind = Ops.kindOf(op);
        boolean isReadOrKernelWork = kind.actor() == Actor.OBSERVATION || kind.actor() == Actor.KERNEL;
        String callName = kind.codePath();
        return isReadOrKernelWork || CALLS_THAT_STORE_NOTHING.contains(callName);
    }

    /** An munmap removes content, a fork copies it, an mremap moves it, and an mprotect may clear tags. */
    private static boolean mayChangeContent(@Nullable Call call) {
        return call instanceof Call.Zapping
                || call instanceof Call.Forking
                || call instanceof Call.Moving
                || call instanceof Call.Protecting;
    }
}
