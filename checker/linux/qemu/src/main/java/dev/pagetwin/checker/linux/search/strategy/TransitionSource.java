package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.Source;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.tester.TransitionJob;
import dev.pagetwin.checker.linux.search.tester.TransitionPlan;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The base class of the job generators that test single calls. For each of its states of memory, a job ({@link
 * TransitionJob}) builds the state in the guest, takes a snapshot, and makes each call from that snapshot. A subclass
 * says which calls to test in which states.
 */
abstract class TransitionSource implements Source {
    /** The typical number of states that a job tests. */
    static final int STATES_PER_JOB = 6;

    /**
     * Typical numbers of calls to test in one state. {@code FEW_CALLS} cost about as much as building the state, and
     * {@code MANY_CALLS} use up the budget of a job.
     */
    static final int FEW_CALLS = 2, SEVERAL_CALLS = 6, MANY_CALLS = 48;

    final TransitionPlanner planner;
    /** The results of the search so far. */
    final Corpus corpus;

    final Dice dice;
    /** See {@link #possibleTests()}. */
    private long possibleCalls;

    TransitionSource(TransitionPlanner planner) {
        this.planner = planner;
        this.corpus = planner.corpus();
        this.dice = planner.dice();
    }

    /**
     * Returns the tests of the next job. Each plan is a state with the calls ("moves") to test in it. Empty if idle.
     */
    abstract List<TransitionPlan> plans();

    /** Returns the budget of one job, in steps. A step is the cost of an average call. */
    long stepsPerJob() {
        return SearchBudget.STEPS_PER_JOB;
    }

    @Override
    public final @Nullable Job next() {
        List<TransitionPlan> plans =
                plans().stream().filter(plan -> !plan.moves().isEmpty()).toList();
        for (TransitionPlan plan : plans) {
            boolean isNewState = planner.markPlanned(plan.state());
            if (isNewState) {
                possibleCalls += planner.availableMoves(plan.state()).all().size();
            }
        }
        return plans.isEmpty() ? null : new TransitionJob(plans, stepsPerJob());
    }

    @Override
    public void learn(Job job, JobResult result) {
        planner.addSpentSteps(result.steps());
    }

    /** Returns how many calls are possible, summed over the states that this source was the first to test. */
    @Override
    public long possibleTests() {
        return possibleCalls;
    }
}
