package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.CorpusQueue;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.LeakCheck;
import dev.pagetwin.checker.linux.search.Source;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Checks each transition of the corpus for leaks. */
final class TransitionLeakChecks implements Source {
    private static final int TRANSITIONS_PER_JOB = 12;
    private static final int VISIT_STEPS_PER_STEP = 5;

    private final VisitPlanner planner;
    private final boolean limited;
    private final CorpusQueue queue;
    private long spent;

    private TransitionLeakChecks(VisitPlanner planner, boolean limited) {
        this.planner = planner;
        this.limited = limited;
        this.queue = CorpusQueue.once(planner.corpus(), transition -> transition.plain() && transition.judged());
    }

    /**
     * A source that takes at most a sixth of the directed search. One leak check of huge pages costs as much as many
     * other jobs.
     */
    static Source limited(VisitPlanner planner) {
        return new TransitionLeakChecks(planner, /* limited= */ true);
    }

    static Source unlimited(VisitPlanner planner) {
        return new TransitionLeakChecks(planner, /* limited= */ false);
    }

    @Override
    public @Nullable Job next() {
        if (limited && spent * VISIT_STEPS_PER_STEP > planner.spent()) {
            return null;
        }
        // The first use of each swap device looks like a leak, which takes further runs to refute.
        return LeakCheck.of(
                queue.nextAlike(TRANSITIONS_PER_JOB, "swap"),
                planner.corpus().kernels().features());
    }

    @Override
    public void learn(Job job, JobResult result) {
        spent += result.steps();
    }

    @Override
    public Map<String, Long> leftOut() {
        return Map.of("leak checks of transitions", queue.waiting());
    }
}
