package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.CorpusQueue;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.LeakCheck;
import dev.pagetwin.checker.linux.search.Source;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Creates {@link LeakCheck} jobs, which run already tested transitions again to look for kernel memory leaks. A
 * <em>transition</em> is one call in one state of memory. It is left out if it has an injected failure, or if its call
 * did not run the patch.
 *
 * <p>A {@link Source} supplies the search with jobs. This one can be {@link #limited} in how much work it does.
 */
final class TransitionLeakChecks implements Source {
    private static final int TRANSITIONS_PER_JOB = 12;

    /** If the work is limited, the tests of transitions must spend this many steps for each step of leak checks. */
    private static final int TEST_STEPS_PER_LEAK_STEP = 5;

    private final TransitionPlanner planner;
    private final boolean isLimited;
    private final CorpusQueue queue;
    /** The work of the finished leak checks, in steps. A step is the cost of an average call. */
    private long spentSteps;

    private TransitionLeakChecks(TransitionPlanner planner, boolean isLimited) {
        this.planner = planner;
        this.isLimited = isLimited;
        // The corpus holds the tested transitions. The queue hands out each suitable one once.
        this.queue = CorpusQueue.once(
                planner.corpus(), transition -> transition.hasNoInjectedFailure() && transition.wasEffectChecked());
    }

    /**
     * Returns a source that does at most a fifth as much work as the tests of transitions. The limit matters because
     * one leak check of huge pages costs as much as many other jobs.
     */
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
        // Take transitions that agree in the property "swap", their swap device. The first use of each device looks
        // like a leak, which is costly to rule out, so a job uses only one device.
        return LeakCheck.of(
                queue.nextWithSameValueOf(TRANSITIONS_PER_JOB, "swap"),
                planner.corpus().kernels().features());
    }

    @Override
    public void learn(Job job, JobResult result) {
        // Only the cost of the job matters here, for the limit.
        spentSteps += result.steps();
    }

    @Override
    public Map<String, Long> testsLeftOut() {
        return Map.of("leak checks of transitions", queue.waitingCount());
    }
}
