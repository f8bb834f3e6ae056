package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.oracle.conform.ConformanceResults.SearchSize;
import dev.pagetwin.checker.litmus.plan.KernelChoices;
import dev.pagetwin.checker.litmus.syscall.Call;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Checks that the model, pagetwin's executable specification of the kernel, can explain what a real kernel does. This
 * is the work of {@code pagetwin linux conform}. The check makes the same system calls on Linux and on the model, and
 * compares the states of their pages after each call.
 *
 * <p>A {@link KernelWorkload} has a <i>start</i>, which is a fixed list of calls, and a set of calls to try after it in
 * every order. The search is breadth first. A <i>level</i> is the list of the states at one depth, and
 * {@link CallComparer} makes each step to the next level.
 *
 * <p>A litmus test, which is a short test program with several cases, gives one workload for each case. These workloads
 * all have the name of the test.
 */
public final class Conformance {
    /**
     * The most end states of one litmus test from which the search tries further calls. Each such end state costs up to
     * a few hundred calls.
     */
    static final int MAX_END_STATES_SEARCHED = 4;

    /**
     * Restricts the model to the operations that the kernel's release has, and gives that release's usual choices of
     * policy.
     */
    private final KernelChoices releaseChoices;

    private final ConformanceResults results = new ConformanceResults();
    private final CallComparer comparer;

    /**
     * Creates a search that has seen nothing yet.
     *
     * @param releaseChoices the operations and the usual policy of the kernel's release
     */
    public Conformance(PageSource linux, KernelChoices releaseChoices, Progress progress) {
        this.releaseChoices = releaseChoices;
        this.comparer = new CallComparer(linux, progress, results);
    }

    /** What the searches have found so far. */
    public ConformanceResults results() {
        return results;
    }

    /**
     * Makes every call of a workload in every state, down to the workload's depth. A sequence ends at its first
     * mismatch, unless only minor flags differ. Of the cases of one litmus test, only the first
     * {@value #MAX_END_STATES_SEARCHED} with distinct end states are searched beyond their start.
     *
     * @throws Unsupported if the kernel's state cannot be read
     */
    public void search(KernelWorkload workload) {
        int comparedBefore = comparer.comparedCalls();
        WorkloadModel model = new WorkloadModel(workload, releaseChoices);
        AgreedState afterStart = runStart(model);
        List<AgreedState> level = List.of();
        Set<AgreedState.Identity> visited = new HashSet<>();
        boolean searchesBeyondStart = false;
        if (afterStart != null) {
            level = List.of(afterStart);
            visited.add(afterStart.identity());
            boolean isNew = results.addEndState(workload, afterStart.identity());
            searchesBeyondStart = isNew && results.countEndStates(workload.name()) <= MAX_END_STATES_SEARCHED;
        }
        int maxDepth = searchesBeyondStart ? workload.depth() : 0;
        int depth = 0;
        for (; depth < maxDepth && !level.isEmpty(); depth++) {
            level = nextLevel(model, level, workload.calls(), visited);
        }
        boolean isExhausted = depth > 0 && level.isEmpty();
        SearchSize size = new SearchSize(
                workload.name(), visited.size(), comparer.comparedCalls() - comparedBefore, depth, isExhausted);
        results.sizeByWorkload.merge(workload.name(), size, SearchSize::plus);
    }

    /** Compares the calls of a workload's start. Returns the state after them, or null if they were cut short. */
    private @Nullable AgreedState runStart(WorkloadModel model) {
        KernelWorkload workload = model.workload();
        AgreedState state = AgreedState.atBoot(model);
        for (Call call : workload.start().calls()) {
            AgreedState after = comparer.compare(model, state, call);
            if (after == null) {
                results.callThatEndedStart.putIfAbsent(workload.name(), call);
                return null;
            }
            state = after;
        }
        return state;
    }

    /** Makes each call in each state of a level, and returns the states that have not been visited yet. */
    private List<AgreedState> nextLevel(
            WorkloadModel model, List<AgreedState> level, List<Call> calls, Set<AgreedState.Identity> visited) {
        List<AgreedState> next = new ArrayList<>();
        for (AgreedState state : level) {
            for (Call call : calls) {
                AgreedState after = comparer.compare(model, state, call);
                if (after != null && visited.add(after.identity())) {
                    next.add(after);
                }
            }
        }
        return next;
    }
}
