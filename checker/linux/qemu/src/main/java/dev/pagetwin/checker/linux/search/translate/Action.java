package dev.pagetwin.checker.linux.search.translate;

import dev.pagetwin.checker.litmus.plan.KnownOperations;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.op.Actor;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.op.fork.Ksm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The steps of the specification that make up one system call, page fault or pass of reclaim. A program can only start
 * a whole action, so a counterexample in which two interleave cannot be translated.
 *
 * @param number the number of its first step, from 1
 * @param after a counterexample may end in the middle of its last action
 */
record Action(int number, List<Op> ops, Machine before, Machine after) {
    /**
     * A read that changes no state becomes a separate action, after the one that it interrupted.
     *
     * @throws Untranslatable if user space cannot cause a step, or two actions interleave
     */
    static List<Action> group(Bounds bounds, List<Op> ops, KnownOperations known) throws Untranslatable {
        List<Action> actions = new ArrayList<>();
        Machine machine = Machine.boot(bounds);
        int indexOfActionInProgress = 0;
        for (int i = 0; i < ops.size(); i++) {
            Op op = ops.get(i);
            var outcome = op.apply(machine);
            Action singleStep = new Action(i + 1, List.of(op), machine, outcome.machine());
            if (known.isUnknown(Ops.kindOf(op))) {
                throw singleStep.cannotBeCaused(KnownOperations.whySkipped(Ops.kindOf(op)));
            }
            singleStep.requireCausable(outcome.result());
            if (hasNothingInProgress(machine)) {
                indexOfActionInProgress = actions.size();
                actions.add(singleStep);
            } else if (Ops.kindOf(op).actor() == Actor.OBSERVATION) {
                actions.add(singleStep);
            } else {
                Action inProgress = actions.get(indexOfActionInProgress);
                actions.set(indexOfActionInProgress, inProgress.followedBy(singleStep));
            }
            machine = singleStep.after;
        }
        return actions;
    }

    Op firstStep() {
        return ops.get(0);
    }

    <T extends Op> @Nullable T findStep(Class<T> type) {
        for (Op op : ops) {
            if (type.isInstance(op)) {
                return type.cast(op);
            }
        }
        return null;
    }

    boolean isFinished() {
        return hasNothingInProgress(after);
    }

    String text() {
        return "step " + number + " (" + Ops.kindOf(firstStep()).name() + ")";
    }

    Untranslatable cannotBeCaused(String reason) {
        return new Untranslatable(text() + " cannot be caused: " + reason);
    }

    /** @throws Untranslatable if the step belongs to another action, which would be a race */
    private Action followedBy(Action singleStep) throws Untranslatable {
        MmId mm = mm();
        MmId other = singleStep.mm();
        boolean mayFollow = ActionSteps.mayFollow(firstStep(), singleStep.firstStep());
        boolean otherProcess = mm != null && other != null && !mm.equals(other);
        if (!mayFollow || otherProcess) {
            throw singleStep.cannotBeCaused("it races with " + text());
        }
        List<Op> joined = Stream.concat(ops.stream(), singleStep.ops.stream()).toList();
        return new Action(number, joined, before, singleStep.after);
    }

    private @Nullable MmId mm() {
        for (OpKind.Arg arg : Ops.kindOf(firstStep()).args()) {
            if (arg.name().equals("mm") && arg.of(firstStep()) instanceof MmId mm) {
                return mm;
            }
        }
        return null;
    }

    private void requireCausable(Result result) throws Untranslatable {
        OpKind kind = Ops.kindOf(firstStep());
        String reason = ActionSteps.whyImpossible(kind);
        if (reason != null) {
            throw cannotBeCaused(reason);
        }
        if (firstStep() instanceof Raced) {
            throw cannotBeCaused("it needs an access of another CPU inside a PTE accessor");
        }
        // No program can cause a rejected step, except that it can ask KSM to merge pages that KSM must refuse.
        if (result instanceof Result.Rejected rejected && !(firstStep() instanceof Ksm.Merge)) {
            throw cannotBeCaused(
                    "the specification rejects it (" + rejected.reason().text() + ")");
        }
        if (result instanceof Result.Failed || kind.args().stream().anyMatch(this::injectsFailure)) {
            throw cannotBeCaused("it needs a failure inside the kernel");
        }
    }

    private boolean injectsFailure(OpKind.Arg arg) {
        Object value = arg.of(firstStep());
        if (value == null) {
            // A null page frame or swap slot means that its allocation fails. A null address (Va) is merely omitted.
            return arg.type() != Va.class;
        }
        boolean failsAllocation = value instanceof Op.Alloc alloc && alloc.injects();
        // "busy" means that another task holds a reference to the page, and "races" that a store races with the step.
        boolean losesRace = value.equals(true) && Set.of("busy", "races").contains(arg.name());
        return failsAllocation || losesRace;
    }

    private static boolean hasNothingInProgress(Machine machine) {
        if (machine.swapoffRunning() || machine.mms().any(mm -> mm.call() != null)) {
            return false;
        }
        return !machine.folios().any(folio -> folio.writeback() || isHeldByAction(folio.lock()));
    }

    private static boolean isHeldByAction(FolioLock lock) {
        // A soft-offlined folio has the lock OFFLINE for ever, also after its action has ended.
        return lock != FolioLock.NONE && lock != FolioLock.OFFLINE;
    }
}
