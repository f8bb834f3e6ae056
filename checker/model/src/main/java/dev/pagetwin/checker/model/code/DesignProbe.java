package dev.pagetwin.checker.model.code;

import dev.pagetwin.spec.Bounds;
import java.io.Serializable;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Looks into a running design's hook calls, output and line coverage. Only instrumented code can tell these. */
public interface DesignProbe {
    DesignProbe NONE = new DesignProbe() {};

    default boolean tracesCalls() {
        return false;
    }

    default @Nullable CallTracer newTracer(Bounds bounds) {
        return null;
    }

    /** The file and line of the change, or null unless exactly one line can have made it. */
    default @Nullable String findLineOfChange(String hook, FieldChange change) {
        return null;
    }

    /** Repeats the steps to show output that a search drops, unless the design has never printed anything. */
    default void showOutputOf(Runnable steps) {}

    default List<String> coverageNotes() {
        return List.of();
    }

    /** For a cluster's worker to send. Null if nothing is measured. */
    default @Nullable Serializable exportCoverage() {
        return null;
    }

    /** Adds what {@link #exportCoverage} has returned for the same design in another process. */
    default void mergeCoverage(Serializable exported) {}
}
