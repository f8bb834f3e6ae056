package dev.pagetwin.checker.model.code;

import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Says what the runs so far have tested of a design (the implementation under test), and what they have not. A check
 * asks after its last run, and puts the answers into its verdict and its report. By default, each answer is empty.
 */
public interface DesignScope {
    /** The scope of a design that has nothing to report. */
    DesignScope NO_REMARKS = new DesignScope() {};

    // ---- answers that can turn a PASS into INCONCLUSIVE

    /** The names of the situations that, according to the design's author, the tests should reach at least once. */
    default List<String> conditionsToReach() {
        return List.of();
    }

    /**
     * The important parts of the design that no run has tested. If there are any, a check without a failure is
     * INCONCLUSIVE.
     */
    default List<String> untestedParts() {
        return List.of();
    }

    // ---- answers that are only printed

    /** Lines of advice that show the author how to test the {@link #untestedParts}. */
    default List<String> adviceForUntestedParts() {
        return List.of();
    }

    /** Short phrases for the minor parts that no run has tested. A PASS lists them as "not tested". */
    default List<String> minorUntestedParts() {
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
