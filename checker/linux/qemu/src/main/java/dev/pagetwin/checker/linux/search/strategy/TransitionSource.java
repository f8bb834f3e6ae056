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

/** A source of {@link TransitionJob}s, which build each state once and make each call from a snapshot of it. */
abstract class TransitionSource implements Source {
    static final int STATES_PER_JOB = 6;

    /**
     * {@code FEW_CALLS} cost about as much as building the state, and {@code MANY_CALLS} use up the budget of a job.
     */
    static final int FEW_CALLS = 2, SEVERAL_CALLS = 6, MANY_CALLS = 48;

    final TransitionPlanner planner;
    final Corpus corpus;

    final Dice dice;
    private long possibleCalls;

    TransitionSource(TransitionPlanner planner) {
        this.planner = planner;
        this.corpus = planner.corpus();
        this.dice = planner.dice();
    }

    /** Empty if idle. */
    abstract List<TransitionPlan> plans();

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

    @Override
    public long possibleTests() {
        return possibleCalls;
    }
}
