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
 * The base class of the sources of the directed search. Their jobs build a state, take a snapshot, and test single
 * calls from there; see {@link TransitionJob}. A subclass says which calls to test in which states.
 */
abstract class TransitionSource implements Source {
    /** How many states a job tests. */
    static final int STATES_PER_JOB = 6;

    /** How many calls to plan in a state. Entering a state costs as much as a few calls; many calls fill a job. */
    static final int FEW_CALLS = 2, SEVERAL_CALLS = 6, MANY_CALLS = 48;

    final TransitionPlanner planner;
    final Corpus corpus;
    final Dice dice;
    private long possible;

    TransitionSource(TransitionPlanner planner) {
        this.planner = planner;
        this.corpus = planner.corpus();
        this.dice = planner.dice();
    }

    /** Plans the tests of the next job. Returns none if there is no work for now. */
    abstract List<TransitionPlan> plans();

    /** The steps that the plans of one job share. */
    long stepsPerJob() {
        return SearchBudget.STEPS_PER_JOB;
    }

    @Override
    public final @Nullable Job next() {
        List<TransitionPlan> plans =
                plans().stream().filter(plan -> !plan.moves().isEmpty()).toList();
        for (TransitionPlan plan : plans) {
            if (planner.markPlanned(plan.state())) {
                possible += planner.availableMoves(plan.state()).all().size();
            }
        }
        return plans.isEmpty() ? null : new TransitionJob(plans, stepsPerJob());
    }

    @Override
    public void learn(Job job, JobResult result) {
        planner.addSpent(result.steps());
    }

    /** The number of calls in the states that this source was the first to test. */
    @Override
    public long possibleTests() {
        return possible;
    }
}
