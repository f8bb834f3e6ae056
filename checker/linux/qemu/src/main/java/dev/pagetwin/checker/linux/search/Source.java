package dev.pagetwin.checker.linux.search;

import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A generator of jobs for the {@link Scheduler}. A source only plans: it neither judges failures nor reports them. Its
 * jobs must depend only on its random seed and on earlier results, so that a search can be repeated exactly.
 */
public interface Source {
    /** Returns the next job, or null if there is none until more is known. Earlier jobs may still be running. */
    @Nullable
    Job next();

    /**
     * Takes the result of a job of this source. If the source {@link #steersSearch}, the {@link Corpus} has the result
     * already. Results come in the order of the jobs.
     */
    default void learn(Job job, JobResult result) {}

    /**
     * Whether the other sources may learn from this one's jobs. If not, these jobs run on top of the budget, the
     * share's weight is a percentage of the search's steps, and the search takes the path that it would take without
     * them.
     */
    default boolean steersSearch() {
        return true;
    }

    /** Estimates how many tests this source knows of, run or not. Returns 0 if there is no bound. */
    default long possibleTests() {
        return 0;
    }

    /** The work that was still planned when the budget ended: a count for each description that the report prints. */
    default Map<String, Long> testsLeftOut() {
        return Map.of();
    }
}
