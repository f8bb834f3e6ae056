package dev.pagetwin.checker.model.twin.steps;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Groups a run's steps by call, so that the shrinker can prefer one call after the other. The reclaim or migration of a
 * folio counts as a call, and so does a swapoff.
 *
 * @param firstSteps for each step, the index of the first step of its call
 * @param overlaps 1 for each resumed call, and 1 for each system call or swapoff that a step leaves waiting
 */
public record StepGroups(List<Integer> firstSteps, int overlaps) {
    /** Runs the steps on the specification, from boot, to see when each call ends. */
    public static StepGroups groupByCall(Bounds bounds, List<Op> ops) {
        // For each unfinished call, the index of its first step.
        Map<CallKey, Integer> inProgress = new HashMap<>();
        List<Integer> firstSteps = new ArrayList<>();
        int overlaps = 0;
        Machine before = Machine.boot(bounds);
        for (int step = 0; step < ops.size(); step++) {
            // A step may carry a racing access by another CPU, which does not affect the grouping.
            Op op = Raced.withoutRace(ops.get(step));
            CallKey call = CallKey.continuedBy(op, before);
            // A step that continues no call is its own first step.
            int firstOfCall = call == null ? step : inProgress.getOrDefault(call, step);
            boolean isResumed = firstOfCall != step && firstSteps.get(step - 1) != firstOfCall;
            if (isResumed) {
                overlaps++;
            }
            overlaps += countWaitingCalls(firstOfCall, inProgress);
            firstSteps.add(firstOfCall);

            Machine after = ops.get(step).apply(before).machine();
            // The step may have begun several kinds of call. Add each, and keep those that really are in progress.
            if (call != null) {
                inProgress.putIfAbsent(call, firstOfCall);
            }
            CallKey process = CallKey.ofProcessIn(op);
            if (process != null) {
                inProgress.putIfAbsent(process, firstOfCall);
            }
            inProgress.keySet().removeIf(started -> !started.isInProgress(after));
            before = after;
        }
        return new StepGroups(List.copyOf(firstSteps), overlaps);
    }

    public int count() {
        return Set.copyOf(firstSteps).size();
    }

    /** Reclaim or migration of a folio is left out, because no process waits in a system call for it. */
    private static int countWaitingCalls(int firstStep, Map<CallKey, Integer> inProgress) {
        return (int) inProgress.entrySet().stream()
                .filter(call -> call.getValue() != firstStep && !(call.getKey() instanceof CallKey.OnFolio))
                .count();
    }
}
