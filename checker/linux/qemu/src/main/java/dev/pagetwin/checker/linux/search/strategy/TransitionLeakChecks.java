package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.CorpusQueue;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.LeakCheck;
import dev.pagetwin.checker.linux.search.Source;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Repeats transitions that ran the patch without an injected failure in {@link LeakCheck}s. */
final class TransitionLeakChecks implements Source {
    private static final int TRANSITIONS_PER_JOB = 12;

    private static final int TEST_STEPS_PER_LEAK_STEP = 5;

    private final TransitionPlanner planner;
    private final boolean isLimited;
    private final CorpusQueue queue;
    private long spentSteps;

    private TransitionLeakChecks(TransitionPlanner planner, boolean isLimited) {
        this.planner = planner;
        this.isLimited = isLimited;
        this.queue = CorpusQueue.once(
                planner.corpus(), transition -> transition.hasNoInjectedFailure() && transition.wasEffectChecked());
    }

    /** Does at most a fifth of the work of the transitions: one leak check of huge pages costs as much as many jobs. */
    static Source limited(TransitionPlanner planner) {
        return new TransitionLeakChecks(planner, /* isLimited= */ true);
    }

    static Source unlimited(TransitionPlanner planner) {
        return new TransitionLeakChecks(planner, /* isLimited= */ false);
    }

    @Override
    public @Nullable Job next() {
        if (isLimited && spentSteps * TEST_STEPS_PER_LEAK_STEP > planner.spentSteps()) {
            return null;
        }
        // One swap device for each job: the first use of a device looks like a leak, which is costly to rule out.
        return LeakCheck.of(
                queue.nextWithSameValueOf(TRANSITIONS_PER_JOB, "swap"),
                planner.corpus().kernels().features());
    }

    @Override
    public void learn(Job job, JobResult result) {
        spentSteps += result.steps();
    }

    @Override
    public Map<String, Long> testsLeftOut() {
        return Map.of("leak checks of transitions", queue.waitingCount());
    }
}
