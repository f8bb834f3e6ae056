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
import dev.pagetwin.spec.op.Actor;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Ptrace;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Vma;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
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

    /** The state whose ghost says what user space has stored after the step. Null if that is unclear. */
    public static @Nullable Machine stateWithStores(Op op, Machine before, Outcome specOutcome, Result implResult) {
        return StepImpact.chooseGhostSource(op, before, specOutcome, implResult);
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

    /**
     * What one step has done to user space. Only the specification's ghost state records what user space has stored.
     *
     * @param state the implementation's, with that ghost state; from before the step if its result shows the harm
     */
    private record StepImpact(Machine state, @Nullable Harm harm) {
        /** Calls that are taken to keep the stored values, even if they succeed when they should fail. */
        private static final Set<String> CALLS_THAT_STORE_NOTHING =
                Set.of("pin", "unpin", "mlock", "munlock", "willneed", "age");

        /** Returns null if the harm cannot be decided. */
        static @Nullable StepImpact assess(
                Implementation impl,
                StoreHistory stores,
                Op op,
                Machine before,
                Outcome specOutcome,
                Result implResult) {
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
                rethrowIfCausedByPagetwin(e);
                // The implementation's state is too corrupt to evaluate.
                return null;
            }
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

        /**
         * Whether the operation has {@code busy} set, which simulates an extra page reference held outside the model.
         */
        private static boolean hasExtraReference(Op op) {
            return Ops.kindOf(op).args().stream()
                    .anyMatch(arg -> arg.name().equals("busy") && Boolean.TRUE.equals(arg.of(op)));
        }

        /** The state from which to take the ghost state, or null if it is unclear what user space has stored by now. */
        private static @Nullable Machine chooseGhostSource(
                Op op, Machine before, Outcome specOutcome, Result implResult) {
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
}
