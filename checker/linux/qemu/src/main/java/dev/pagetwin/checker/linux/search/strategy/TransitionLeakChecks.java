package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.CorpusQueue;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.LeakCheck;
import dev.pagetwin.checker.linux.search.Source;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs a {@link LeakCheck} for each transition of the corpus that has no injected failure. */
final class TransitionLeakChecks implements Source {
    private static final int TRANSITIONS_PER_JOB = 12;

    /**
     * A limited source spends one step of the budget for this many that the other jobs of the directed search have
     * spent.
     */
    private static final int DIRECTED_STEPS_PER_LEAK_STEP = 5;

    private final TransitionPlanner planner;
    private final boolean isLimited;
    private final CorpusQueue queue;
    private long spent;

    private TransitionLeakChecks(TransitionPlanner planner, boolean isLimited) {
        this.planner = planner;
        this.isLimited = isLimited;
        this.queue = CorpusQueue.once(
                planner.corpus(), transition -> transition.hasNoInjectedFailure() && transition.wasEffectChecked());
    }

    /**
     * A source that takes at most a sixth of the directed search. One leak check of huge pages costs as much as many
     * other jobs.
     */
    static Source limited(TransitionPlanner planner) {
        return new TransitionLeakChecks(planner, /* isLimited= */ true);
    }

    static Source unlimited(TransitionPlanner planner) {
        return new TransitionLeakChecks(planner, /* isLimited= */ false);
    }

    @Override
    public @Nullable Job next() {
        if (isLimited && spent * DIRECTED_STEPS_PER_LEAK_STEP > planner.spent()) {
            return null;
        }
        // A batch uses one swap device: the first use of each looks like a leak, which is costly to refute.
        return LeakCheck.of(
                queue.nextWithSameValueOf(TRANSITIONS_PER_JOB, "swap"),
                planner.corpus().kernels().features());
    }

    @Override
    public void learn(Job job, JobResult result) {
        spent += result.steps();
    }

    @Override
    public Map<String, Long> testsLeftOut() {
        return Map.of("leak checks of transitions", queue.waitingCount());
    }
}
