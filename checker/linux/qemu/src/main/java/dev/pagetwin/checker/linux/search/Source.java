package dev.pagetwin.checker.linux.search;

import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Plans jobs. They must depend only on its seed and on earlier results, so that a search can be repeated. */
public interface Source {
    /** Returns null if there is no job until more is known. Earlier jobs may still be running. */
    @Nullable
    Job next();

    /**
     * Results come in the order of the jobs. If the source {@link #steersSearch}, the {@link Corpus} has the result
     * already.
     */
    default void learn(Job job, JobResult result) {}

    /** If false, the jobs run on top of the budget, and do not change the path of the search. */
    default boolean steersSearch() {
        return true;
    }

    /** Estimates how many tests this source knows of, run or not; 0 if there is no bound. */
    default long possibleTests() {
        return 0;
    }

    /** The work that was still planned when the budget ended: a count for each description that the report prints. */
    default Map<String, Long> testsLeftOut() {
        return Map.of();
    }
}
