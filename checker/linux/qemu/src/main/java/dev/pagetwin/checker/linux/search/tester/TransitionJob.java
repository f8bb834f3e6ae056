package dev.pagetwin.checker.linux.search.tester;

import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.linux.search.state.Move;
import java.util.List;

/** The plans share the budget of {@code steps} equally. Unless the job ends early, each tests at least one call. */
public record TransitionJob(List<TransitionPlan> plans, long steps) implements Job {
    @Override
    public void run(Worker worker) {
        for (int i = 0; i < plans.size(); i++) {
            if (worker.shouldStop()) {
                return;
            }
            // After a failure, the job ends as soon as its steps are spent: a kernel that hangs is very costly.
            if (!worker.result().failures().isEmpty() && worker.hasSpentOrMustStop(steps)) {
                return;
            }
            long stepsPerPlan = steps / plans.size();
            long stepsOfPlansSoFar = stepsPerPlan * (i + 1);
            runPlan(worker, plans.get(i), stepsOfPlansSoFar);
        }
    }

    private static void runPlan(Worker worker, TransitionPlan plan, long stepLimit) {
        TransitionTester tester = TransitionTester.enter(worker, plan.state());
        if (tester == null) {
            return;
        }
        for (Move move : plan.moves()) {
            boolean wasTested = tester.test(move, plan.checks()) != null;
            if (wasTested && worker.hasSpentOrMustStop(stepLimit)) {
                return;
            }
        }
    }
}
