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
 * Checks that the model can explain what a real kernel does, by a breadth-first search of each workload. All workloads
 * of one litmus test have the test's name.
 */
public final class Conformance {
    /** For each litmus test. Its starts end in many states, and each costs up to a few hundred calls. */
    static final int MAX_END_STATES_SEARCHED = 4;

    /** The operations of the kernel's release, and what it usually does where it has a choice. */
    private final KernelChoices releaseChoices;

    private final ConformanceResults results = new ConformanceResults();
    private final CallComparer comparer;

    public Conformance(PageSource linux, KernelChoices releaseChoices, Progress progress) {
        this.releaseChoices = releaseChoices;
        this.comparer = new CallComparer(linux, progress, results);
    }

    public ConformanceResults results() {
        return results;
    }

    /**
     * A sequence ends where Linux and the model differ in more than the contiguous and dirty bits. Nothing follows a
     * start whose end state its litmus test has already reached, or that exceeds {@value #MAX_END_STATES_SEARCHED}.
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

    /** Null if a call cannot be compared, or the two sides differ in more than the contiguous and dirty bits. */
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

    private Explored searchFrom(AgreedState afterStart, WorkloadModel model) {
        KernelWorkload workload = model.workload();
        boolean isNewEndState = results.addEndState(workload, afterStart.identity());
        if (!isNewEndState || results.countEndStates(workload.name()) > MAX_END_STATES_SEARCHED) {
            return Explored.ONLY_START;
        }
        Set<AgreedState.Identity> visited = new HashSet<>();
        visited.add(afterStart.identity());
        List<AgreedState> level = List.of(afterStart);
        int depth = 0;
        while (depth < workload.depth() && !level.isEmpty()) {
            level = nextLevel(model, level, workload.calls(), visited);
            depth++;
        }
        return new Explored(visited.size(), depth, /* isExhausted= */ level.isEmpty());
    }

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

    /** {@code depth} counts calls after the start. A search is exhausted if its last calls found no new state. */
    private record Explored(int states, int depth, boolean isExhausted) {
        /** The search has stopped at one of the start's own calls. */
        static final Explored NOTHING = new Explored(/* states= */ 0, /* depth= */ 0, /* isExhausted= */ false);

        /** No call was tried after the start. */
        static final Explored ONLY_START = new Explored(/* states= */ 1, /* depth= */ 0, /* isExhausted= */ false);
    }
}
