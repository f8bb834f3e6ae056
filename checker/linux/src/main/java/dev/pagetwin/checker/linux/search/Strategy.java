package dev.pagetwin.checker.linux.search;

import java.util.Locale;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** A source of work. It neither judges nor reports. Its jobs are a function of its seed and the results so far. */
public interface Strategy {
    /** The strategies, with the unit in which each counts its tests. */
    enum Name {
        BREADTH_FIRST("transition"),
        REPLAY("counterexample"),
        FAULT_INJECTION("injected failure"),
        RACES("schedule"),
        RANDOM("call"),
        SLOW_PATHS("slow program");

        private final String unit;

        Name(String unit) {
            this.unit = unit;
        }

        public String unit() {
            return unit;
        }

        /** As {@code --strategy} takes it. */
        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /** Null if it has nothing to do until more is known. Earlier jobs may still be running. */
    @Nullable
    Job next();

    /** Gets the result of each of its own jobs, in their order, after the {@link Corpus} has. */
    default void learn(Job job, JobResult result) {}

    /** An estimate of the tests that it knows of, run or not; 0 if there is no bound. */
    default long possible() {
        return 0;
    }

    /** The work that it had planned when the budget ended: a count for each plural noun. */
    default Map<String, Long> leftOut() {
        return Map.of();
    }
}
