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
 * Runs calls again on both kernels, to confirm their differences and simplify the examples.
 *
 * @param failures collects any failures that show during these runs
 */
record Comparer(Corpus corpus, Runner patched, Runner base, Worker worker, Stop stop, List<JobResult.Failed> failures) {
    Capabilities features() {
        return corpus.kernels().features();
    }

    JobResult compare(State state, Move move) {
        // Release the runners' VMs, so that the worker can use them. A runner can still be used after close().
        patched.close();
        base.close();
        TransitionPlan plan = new TransitionPlan(state, List.of(move), TransitionChecks.COMPARE);
        JobResult result = worker.run(new TransitionJob(List.of(plan), SearchBudget.STEPS_PER_JOB));
        failures.addAll(result.failures());
        return result;
    }

    /** Resets each value of the start state to its default, where the observable still differs. */
    Transition simplify(Transition example, String observable) {
        Transition simplest = example;
        for (Dimension.Value defaultValue : StartState.DEFAULT.values()) {
            State from = simplest.from();
            // Other values may have to change too. Null if no combination is valid.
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
