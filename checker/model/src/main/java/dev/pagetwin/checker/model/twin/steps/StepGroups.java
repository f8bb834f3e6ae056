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
 * Groups the steps of a run by the <em>call</em> to which they belong, and measures how much the calls overlap. The
 * shrinker uses this to prefer counterexamples in which one call runs after the other.
 *
 * <p>The model splits a system call into steps. An munmap, for example, is one step that begins it and one step for
 * each PTE. Steps of other calls may come in between. Reclaim or migration of a folio also counts as a call, while
 * the folio is locked or under writeback. So does a swapoff.
 *
 * @param firstSteps for each step, the index of the first step of its call. For example, {@code [0, 1, 0]} means that
 *     steps 0 and 2 form one call, and step 1 is another
 * @param overlaps how much the calls interleave: 0 if each call runs to its end before another call takes a step. A
 *     step adds 1 if it resumes an interrupted call, and 1 for each other system call or swapoff that is left waiting
 */
public record StepGroups(List<Integer> firstSteps, int overlaps) {
    /** Groups the steps. To see when each call ends, this runs them on the specification, from boot. */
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
            // The call is resumed if it began earlier, and the previous step belongs to another call.
            boolean isResumed = firstOfCall != step && firstSteps.get(step - 1) != firstOfCall;
            if (isResumed) {
                overlaps++;
            }
            overlaps += countWaitingCalls(firstOfCall, inProgress);
            firstSteps.add(firstOfCall);

            Machine after = ops.get(step).apply(before).machine();
            // The step may have begun a call on its folio, a swapoff, or a call of its process. Add each candidate, and
            // then keep only the calls that really are in progress after the step.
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

    /** The number of calls. */
    public int count() {
        return Set.copyOf(firstSteps).size();
    }

    /**
     * Counts the other calls that wait while the call that began at {@code firstStep} takes a step. Reclaim or
     * migration of a folio is left out, because no process waits in a system call for it. Such a call adds to the
     * overlaps only when it is resumed.
     */
    private static int countWaitingCalls(int firstStep, Map<CallKey, Integer> inProgress) {
        return (int) inProgress.entrySet().stream()
                .filter(call -> call.getValue() != firstStep && !(call.getKey() instanceof CallKey.OnFolio))
                .count();
    }
}
