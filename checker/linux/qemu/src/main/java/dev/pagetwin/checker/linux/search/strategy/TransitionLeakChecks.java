package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.CorpusQueue;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.LeakCheck;
import dev.pagetwin.checker.linux.search.Source;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Creates the jobs that repeat earlier tests with a check for kernel memory leaks, a {@link LeakCheck}. Such a test is
 * a <em>transition</em>: one call in one state of memory. Transitions with an injected failure are left out, and so are
 * those whose effect was not checked.
 */
final class TransitionLeakChecks implements Source {
    private static final int TRANSITIONS_PER_JOB = 12;

    /** A limited source may do one unit of work for every this many units that the tests of transitions have done. */
    private static final int TEST_WORK_PER_LEAK_WORK = 5;

    private final TransitionPlanner planner;
    private final boolean isLimited;
    private final CorpusQueue queue;
    /** The work of this source's finished jobs, in the same unit as {@code planner.spentSteps()}. */
    private long spent;

    private TransitionLeakChecks(TransitionPlanner planner, boolean isLimited) {
        this.planner = planner;
        this.isLimited = isLimited;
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
        if (isLimited && spent * TEST_WORK_PER_LEAK_WORK > planner.spentSteps()) {
            return null;
        }
        // All transitions of a job use the same swap device. The first use of a device looks like a leak, and ruling
        // that out is costly.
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
