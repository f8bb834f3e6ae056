package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.common.result.Progress;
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
 * <p>The input is a {@link KernelWorkload}. Its <i>start</i> is a fixed list of calls, which are made first. From the
 * state after them, a breadth-first search tries the workload's further calls in every order. {@link CallComparer}
 * makes and compares each call.
 *
 * <p>Some workloads come from litmus tests, which are short test programs with several cases. {@link LitmusWorkloads}
 * turns cases into starts, and all workloads of a test have the test's name.
 */
public final class Conformance {
    /**
     * Limits the cost of one litmus test. The starts of its cases end in many different states, and the search goes on
     * from only this many of them, since each costs up to a few hundred calls.
     */
    static final int MAX_END_STATES_SEARCHED = 4;

    /**
     * Tells the model which operations the kernel's release has, and what that release usually does where it has a
     * choice, such as which pages reclaim takes.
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
     * Makes the calls of a workload's start, and then tries every sequence of its further calls, up to the workload's
     * depth. A sequence ends where Linux and the model first differ, unless they differ only in the contiguous bit or
     * in dirty bits.
     *
     * <p>No further calls are tried if another start of the same litmus test has ended in the same state, or if the
     * search has already gone on from {@value #MAX_END_STATES_SEARCHED} of the test's starts.
     *
     * @throws dev.pagetwin.checker.common.stop.Unsupported if the kernel's state cannot be read
     */
    public void search(KernelWorkload workload) {
        int comparedBefore = comparer.comparedCalls();
        WorkloadModel model = new WorkloadModel(workload, releaseChoices);
        AgreedState afterStart = runStart(model);
        Explored explored = afterStart == null ? Explored.NOTHING : searchFrom(afterStart, model);
        int calls = comparer.comparedCalls() - comparedBefore;
        SearchSize size =
                new SearchSize(workload.name(), explored.states(), calls, explored.depth(), explored.isExhausted());
        results.sizeByWorkload.merge(workload.name(), size, SearchSize::plus);
    }

    /**
     * Compares the calls of a workload's start, and returns the state after them. Returns null if a call cannot be
     * compared, or if Linux and the model differ after it in more than the contiguous bit and the dirty bits.
     */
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

    /** Tries the workload's further calls after its start, breadth first, unless that would repeat or cost too much. */
    private Explored searchFrom(AgreedState afterStart, WorkloadModel model) {
        KernelWorkload workload = model.workload();
        boolean isNewEndState = results.addEndState(workload, afterStart.identity());
        if (!isNewEndState || results.countEndStates(workload.name()) > MAX_END_STATES_SEARCHED) {
            return Explored.ONLY_START;
        }
        Set<AgreedState.Identity> visited = new HashSet<>();
        visited.add(afterStart.identity());
        // The new states at the current depth.
        List<AgreedState> level = List.of(afterStart);
        int depth = 0;
        while (depth < workload.depth() && !level.isEmpty()) {
            level = nextLevel(model, level, workload.calls(), visited);
            depth++;
        }
        return new Explored(visited.size(), depth, /* isExhausted= */ level.isEmpty());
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

    /**
     * How many states a search has visited, and how many calls deep it has gone after the start.
     *
     * @param isExhausted whether its last calls have led to no new state
     */
    private record Explored(int states, int depth, boolean isExhausted) {
        /** The search has stopped at one of the start's own calls. */
        static final Explored NOTHING = new Explored(/* states= */ 0, /* depth= */ 0, /* isExhausted= */ false);

        /** No call was tried after the start. */
        static final Explored ONLY_START = new Explored(/* states= */ 1, /* depth= */ 0, /* isExhausted= */ false);
    }
}
