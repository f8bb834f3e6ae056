package dev.pagetwin.checker.model.script.steps;

import dev.pagetwin.checker.model.twin.cleanup.KernelGoals;
import dev.pagetwin.checker.model.twin.steps.Goal;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Actor;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.Finishing;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.op.compound.Raced;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Tells a {@link StepFile}'s author what to add before a rejected step: a {@code finish} line, or the steps of a fault.
 */
final class RejectedStepAdvice {
    private static final Set<Rejection> WAITING = Set.of(
            Rejection.MMAP_LOCKED,
            Rejection.PTE_LOCKED,
            Rejection.TAGS_LOCKED,
            Rejection.STORAGE_LOCKED,
            Rejection.FOLIO_LOCKED,
            Rejection.UNDER_WRITEBACK,
            Rejection.SWAPOFF_RUNNING);

    /** Enough to swap a page in, copy it for COW and reserve its tag storage. It stops a fault that keeps failing. */
    private static final int MAX_FAULT_STEPS = 12;

    private RejectedStepAdvice() {}

    /** Null if neither cure applies. */
    static @Nullable String advice(Op rejected, Machine machine) {
        Op op = Raced.withoutRace(rejected);
        List<String> unfinished = Finishing.unfinished(machine);
        if (mustWait(op, machine) && !unfinished.isEmpty()) {
            return "in progress: " + String.join(", ", unfinished) + "; add '" + FinishKeyword.WORD
                    + "' before this step";
        }
        List<String> faultLines = missingFaultLines(op, machine);
        if (faultLines.isEmpty()) {
            return null;
        }
        return "the page needs a fault first; add '" + String.join("', '", faultLines) + "' before this step";
    }

    private static boolean mustWait(Op op, Machine machine) {
        Rejection rejection = op.guard(machine);
        return (rejection != null && WAITING.contains(rejection)) || isInBusyProcess(op, machine);
    }

    private static boolean isInBusyProcess(Op op, Machine machine) {
        return isUserStep(op) && argument(op, "mm") instanceof MmId mm && machine.alive(mm) && machine.mmapLocked(mm);
    }

    private static List<String> missingFaultLines(Op op, Machine start) {
        if (isUserStep(op) && argument(op, "mm") instanceof MmId mm && argument(op, "va") instanceof Va va) {
            KernelGoals goals = new KernelGoals(start.bounds(), /* allowed= */ _ -> true);
            Goal writeThenReadFault = goals.access(mm, va, /* write= */ true)
                    .then(goals.access(mm, va, /* write= */ false))
                    .firstSteps(MAX_FAULT_STEPS);
            return linesUntilPossible(op, start, writeThenReadFault);
        }
        return List.of();
    }

    private static List<String> linesUntilPossible(Op op, Machine start, Goal faultSteps) {
        List<String> lines = new ArrayList<>();
        Machine machine = start;
        while (isRejected(op, machine)) {
            Op fault = faultSteps.next(machine);
            if (fault == null) {
                return List.of();
            }
            lines.add(StepSuggestions.abbreviated(fault));
            machine = fault.apply(machine).machine();
        }
        return lines;
    }

    private static boolean isRejected(Op op, Machine machine) {
        return op.guard(machine) != null;
    }

    private static boolean isUserStep(Op op) {
        return Ops.kindOf(op).actor() != Actor.KERNEL;
    }

    private static @Nullable Object argument(Op op, String name) {
        for (OpKind.Arg arg : Ops.kindOf(op).args()) {
            if (arg.name().equals(name)) {
                return arg.of(op);
            }
        }
        return null;
    }
}
