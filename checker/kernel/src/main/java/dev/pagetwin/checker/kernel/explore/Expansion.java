package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.kernel.explore.Transition.Costs;
import dev.pagetwin.checker.kernel.explore.Transition.Result;
import dev.pagetwin.checker.kernel.observe.Behaviour.Difference;
import dev.pagetwin.checker.kernel.observe.PageState;
import dev.pagetwin.checker.kernel.oracle.Failure;
import dev.pagetwin.checker.kernel.search.Statistics;
import dev.pagetwin.checker.kernel.triage.Finding;
import dev.pagetwin.checker.kernel.vm.Trace;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Program;
import java.util.BitSet;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The result of a {@link Job}.
 *
 * @param coverage the instructions that ran on the kernel under test; none with {@link Job.Checks#OBSERVE}
 * @param branches the outcomes of those that the patch has changed; those in the base have negative numbers
 * @param statistics the checks of the monitors on that kernel
 * @param work of both guests, in average calls
 */
public record Expansion(
        List<Step> steps,
        List<Failed> failures,
        BitSet coverage,
        List<Trace.Branch> branches,
        Statistics statistics,
        long work) {
    /** The parts of a {@link Transition}, and what the search needs of it only once. Of a call that missed the patch, {@code blocks} has only those in changed functions. */
    public record Step(
            Call call,
            boolean open,
            Transition.Way way,
            Result result,
            List<Difference> differences,
            @Nullable Costs cost,
            @Nullable Reached reached,
            int[] blocks) {
        Transition from(State state) {
            return new Transition(state, call, open, way, result, differences, cost);
        }

        /** Null unless the call leads to a state of the specification. */
        @Nullable
        State after(State state) {
            Reached next = reached;
            return next == null
                    ? null
                    : new State(state.root(), state.then(List.of(call)), state.depth() + 1, next.pages(), next.key());
        }
    }

    /** The parts of a {@link State} that were observed. */
    public record Reached(List<PageState> pages, String key) {}

    /**
     * A program that has failed on one of the kernels.
     *
     * @param ours the failures of the kernel under test
     * @param theirs that of the base, or null
     */
    public record Failed(
            Program program, List<Failure> ours, @Nullable Finding theirs) {}
}
