package dev.pagetwin.checker.model.twin;

import dev.pagetwin.checker.model.code.DesignScope;
import dev.pagetwin.checker.model.guard.StepGuard;
import dev.pagetwin.spec.Machine;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The invariants, conditions and locks that a design's author has written, for one instance of it. */
public interface OwnProperties {
    OwnProperties NONE = new OwnProperties() {};

    default List<String> brokenInvariants(Machine machine) {
        return List.of();
    }

    /** The guard that checks the design's use of its own locks in each step, or null if there is nothing to check. */
    default @Nullable StepGuard lockGuard() {
        return null;
    }

    /**
     * Whether each of {@link DesignScope#conditionsToReach} holds now, by name and in that order. An
     * exhaustive search gets only {@link DesignScope#conditionsForExhaustiveSearch}.
     */
    default Map<String, Boolean> conditionsReached(Machine machine) {
        return Map.of();
    }

    /** Whether some run in this process has left a field of the design unlike at boot, with no page in use. */
    default boolean hasLeftovers() {
        return false;
    }

    /** Runs work that restores snapshots, but takes no step and ends in the state where it began. */
    default void revisitStates(Runnable work) {
        work.run();
    }

    /** Counts the current values for {@link DesignScope#fieldWithMostValues}. */
    default void countFieldValues() {}
}
