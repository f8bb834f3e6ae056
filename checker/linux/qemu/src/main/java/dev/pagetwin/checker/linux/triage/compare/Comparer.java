package dev.pagetwin.checker.linux.triage.compare;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.observe.Behaviour.Difference;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.Move;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.tester.TransitionChecks;
import dev.pagetwin.checker.linux.search.tester.TransitionJob;
import dev.pagetwin.checker.linux.search.tester.TransitionPlan;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;

/**
 * Runs calls again on a patched kernel and on its base, the kernel without the patch. A search has seen the kernels
 * differ in these calls, and this class confirms the differences and simplifies their examples.
 *
 * <p>A {@link State} of memory is a <i>start state</i>, such as a folio that is shared and swapped out, followed by
 * some calls. A {@link Move} is such a call, with its pages given relative to that folio. A {@link Transition} is one
 * move, made in one state.
 *
 * @param corpus the states and transitions that the search has collected
 * @param worker runs a move on both kernels, as it does during the search
 * @param failures collects any failures that show during these runs
 */
record Comparer(Corpus corpus, Runner patched, Runner base, Worker worker, Stop stop, List<JobResult.Failed> failures) {
    Capabilities features() {
        return corpus.kernels().features();
    }

    /** Makes one move on both kernels, and compares everything that a process can observe. */
    JobResult compare(State state, Move move) {
        // Release the runners' VMs, so that the worker can use them. A runner can still be used after close().
        patched.close();
        base.close();
        TransitionPlan plan = new TransitionPlan(state, List.of(move), TransitionChecks.COMPARE);
        JobResult result = worker.run(new TransitionJob(List.of(plan), SearchBudget.STEPS_PER_JOB));
        failures.addAll(result.failures());
        return result;
    }

    /**
     * Returns a transition with a simpler start state in which the named observable, such as a counter, still differs.
     * Tries to reset each setting of the start state to its default, and keeps each reset that preserves the
     * difference.
     */
    Transition simplify(Transition example, String observable) {
        Transition simplest = example;
        for (Dimension.Value defaultValue : StartState.DEFAULT.values()) {
            State from = simplest.from();
            // Other settings may have to change too, since not all combinations are valid. Null if none is.
            StartState candidate = corpus.validStartStates().nearestWith(from.start(), List.of(defaultValue));
            if (candidate == null || !isSimpler(candidate, from.start())) {
                continue;
            }
            JobResult result = compare(new State(candidate, from.moves()), simplest.move());
            for (JobResult.TestedTransition tested : result.transitions()) {
                List<Difference> differences = tested.transition().differences();
                if (Change.findDifference(differences, observable).isPresent()) {
                    simplest = tested.transition();
                }
            }
        }
        return simplest;
    }

    private static boolean isSimpler(StartState candidate, StartState current) {
        return candidate.nonDefaultValues().size() < current.nonDefaultValues().size();
    }

    /** The differences of a transition that remain when it runs with another timing and other page frames. */
    List<Difference> confirmedDifferences(Transition transition) {
        Program withObservingCalls = transition.addressSpaceAfter(features()).comparisonProgram();
        Reruns reruns = new Reruns(this, transition, withObservingCalls);
        return transition.differences().stream().filter(reruns::confirms).toList();
    }
}
