package dev.pagetwin.checker.model.code;

import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Says what the runs so far have and have not tested of a design. A check asks after its last run. */
public interface DesignScope {
    DesignScope NO_REMARKS = new DesignScope() {};

    // ---- answers that can turn a PASS into INCONCLUSIVE

    /** The names of the situations that, according to the design's author, the tests should reach at least once. */
    default List<String> conditionsToReach() {
        return List.of();
    }

    /** The {@link #conditionsToReach} that an exhaustive search can evaluate. */
    default List<String> conditionsForExhaustiveSearch() {
        return conditionsToReach();
    }

    /** Whether a run has left a field unlike at boot, with no page in use. This is one of {@link #untestedParts}. */
    default boolean hasLeftovers() {
        return false;
    }

    /** If there are any, a check without a failure is INCONCLUSIVE. */
    default List<String> untestedParts() {
        return List.of();
    }

    // ---- answers that are only printed

    /** Tells what has just run, so that the advice can repeat it if it has shown a new leftover. */
    default void noteRuns(LeftoverSighting runs) {}

    /** The run that {@link #adviceForUntestedParts} shows, as a step file. Null if it shows none. */
    default @Nullable String stepsOfAdvice() {
        return null;
    }

    default List<String> adviceForUntestedParts() {
        return List.of();
    }

    /** A PASS lists these as "not tested". */
    default List<String> minorUntestedParts() {
        return List.of();
    }

    /** An exhaustive search lists these as "not tested" too. */
    default List<String> partsLeftOutOfExhaustiveSearch() {
        return List.of();
    }

    /** Sentences on what was and was not checked, for {@code --verbose} and the JSON and HTML reports. */
    default List<String> notes() {
        return List.of();
    }

    /** The design's field that has had the most values in an exhaustive search, or null. */
    default @Nullable String fieldWithMostValues() {
        return null;
    }
}
