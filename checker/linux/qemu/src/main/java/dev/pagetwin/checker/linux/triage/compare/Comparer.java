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
import java.util.List;

/**
 * Runs transitions on the patched kernel and on its base after a search, to confirm and simplify their differences. A
 * transition is one call in one state.
 *
 * @param corpus the states and transitions of the search
 * @param failures receives the failures that the patched kernel shows meanwhile
 */
record Comparer(Corpus corpus, Runner patched, Runner base, Worker worker, Stop stop, List<JobResult.Failed> failures) {
    Capabilities features() {
        return corpus.kernels().features();
    }

    /** Makes one call on both kernels, and compares all that can be observed. */
    JobResult compare(State state, Move move) {
        // Release the runners' guests, so that the worker can use them.
        patched.close();
        base.close();
        TransitionPlan plan = new TransitionPlan(state, List.of(move), TransitionChecks.COMPARE);
        JobResult result = worker.run(new TransitionJob(List.of(plan), SearchBudget.STEPS_PER_JOB));
        failures.addAll(result.failures());
        return result;
    }

    /**
     * Simplifies the start state of a transition. Resets each of its settings to the default in turn, and keeps the
     * result if the observable still differs.
     */
    Transition simplify(Transition example, String observable) {
        Transition simplest = example;
        for (Dimension.Value value : StartState.DEFAULT.values()) {
            State from = simplest.from();
            StartState start = corpus.validStartStates().nearestWith(from.start(), List.of(value));
            if (start == null
                    || start.nonDefaultValues().size()
                            >= from.start().nonDefaultValues().size()) {
                continue;
            }
            for (JobResult.TestedTransition tested :
                    compare(new State(start, from.moves()), simplest.move()).transitions()) {
                if (Change.findDifference(tested.transition().differences(), observable)
                        .isPresent()) {
                    simplest = tested.transition();
                }
            }
        }
        return simplest;
    }

    /** The differences of a transition that are no noise. */
    List<Difference> confirmedDifferences(Transition transition) {
        Reruns reruns = new Reruns(
                this, transition, transition.addressSpaceAfter(features()).comparisonProgram());
        return transition.differences().stream().filter(reruns::confirms).toList();
    }
}
