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
 * Advises the author of a {@link StepFile} when the specification rejects a step. The usual causes are two: earlier
 * work is still in progress and needs a {@code finish} line, or the page needs a fault first. This class recognises
 * both, and names the lines to add.
 */
public final class RejectedStepAdvice {
    /** The rejections of a step that would have to wait for other work. */
    private static final Set<Rejection> WAITING = Set.of(
            Rejection.MMAP_LOCKED,
            Rejection.PTE_LOCKED,
            Rejection.TAGS_LOCKED,
            Rejection.STORAGE_LOCKED,
            Rejection.FOLIO_LOCKED,
            Rejection.UNDER_WRITEBACK,
            Rejection.SWAPOFF_RUNNING);

    /** Enough for a swap-in, a COW fault and tag storage together. The limit ends a step that fails again and again. */
    private static final int MAX_FAULT_STEPS = 12;

    private RejectedStepAdvice() {}

    /** What to add before a step that the specification rejects; null if it lacks neither a finish nor a page fault. */
    public static @Nullable String advice(Op refused, Machine machine) {
        Op op = Raced.without(refused);
        Rejection reason = op.guard(machine);
        List<String> unfinished = Finishing.unfinished(machine);
        boolean waits = (reason != null && WAITING.contains(reason)) || isInBusyProcess(op, machine);
        if (waits && !unfinished.isEmpty()) {
            return "in progress: " + String.join(", ", unfinished) + "; add '" + FinishKeyword.WORD
                    + "' before this step";
        }
        List<String> faults = missingFaults(op, machine);
        if (faults.isEmpty()) {
            return null;
        }
        return "the page needs a fault first; add '" + String.join("', '", faults) + "' before this step";
    }

    /** Whether user space takes the step in a process that is inside a call, or that a fork is still filling. */
    private static boolean isInBusyProcess(Op op, Machine machine) {
        return isUserStep(op) && argument(op, "mm") instanceof MmId mm && machine.alive(mm) && machine.mmapLocked(mm);
    }

    /** The lines of the page faults that make a step of user space possible; empty if none do. */
    private static List<String> missingFaults(Op op, Machine start) {
        if (!isUserStep(op) || !(argument(op, "mm") instanceof MmId mm && argument(op, "va") instanceof Va va)) {
            return List.of();
        }
        KernelGoals goals = new KernelGoals(start.bounds(), step -> true);
        // Take the steps of a write fault, then those of a read fault, until the step becomes possible.
        Goal faults = goals.access(mm, va, /* write= */ true)
                .then(goals.access(mm, va, /* write= */ false))
                .firstSteps(MAX_FAULT_STEPS);
        List<String> lines = new ArrayList<>();
        Machine machine = start;
        while (op.guard(machine) != null) {
            Op fault = faults.next(machine);
            if (fault == null) {
                return List.of();
            }
            lines.add(StepSuggestions.abbreviated(fault));
            machine = fault.apply(machine).machine();
        }
        return lines;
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
