package dev.pagetwin.checker.bench.mutation;

import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

interface MutationTarget {
    /** The package to mutate, with those below it. */
    String packageName();

    default boolean includes(String className) {
        return true;
    }

    /** Each group has its own share of the runs that a mutant gets. */
    List<Group> groups();

    /** Whether a mutant that throws or runs away is killed, rather than left out of the score. */
    boolean crashCountsAsKill();

    /** @param isSampled whether a mutant gets only some of the tests, since they are many and alike */
    record Group(String name, List<Test> tests, boolean isSampled) {
        Group(String name, List<Test> tests) {
            this(name, tests, /* isSampled= */ true);
        }
    }

    /** A test that does the same each time, on the calling thread. */
    interface Test {
        /** Returns the failure in a few words, or null. */
        @Nullable
        String run();
    }
}
