package dev.pagetwin.checker.model.code;

import dev.pagetwin.spec.Bounds;
import java.io.Serializable;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Looks into the code of a running design: which of its hooks are called, what it prints, and which of its lines have
 * run. Only code that was instrumented while it was loaded can tell these things. The default methods tell nothing.
 */
public interface DesignProbe {
    /** The probe of a design that is not instrumented. */
    DesignProbe NONE = new DesignProbe() {};

    /** Whether {@link #newTracer} gives a tracer. */
    default boolean tracesCalls() {
        return false;
    }

    /** A tracer for one kernel of this size, or null if the design's calls cannot be traced. */
    default @Nullable CallTracer newTracer(Bounds bounds) {
        return null;
    }

    /**
     * Finds the source line at which a hook has changed a field.
     *
     * @param change one of {@link TracedCall#changes}
     * @return the file and line, or null unless exactly one line can have made the change
     */
    default @Nullable String findLineOfChange(String hook, FieldChange change) {
        return null;
    }

    /**
     * Writes to standard error what the design prints in some steps. A search drops such output.
     *
     * @param steps repeats the steps; it is not run if the design has never printed anything
     */
    default void showOutputOf(Runnable steps) {}

    /** The notes of a report on the lines of the design that have run so far, and on those that have not. */
    default List<String> coverageNotes() {
        return List.of();
    }

    /** What the runs in this process have covered, for a cluster's worker to send. Null if nothing is measured. */
    default @Nullable Serializable exportCoverage() {
        return null;
    }

    /** Adds what {@link #exportCoverage} has returned for the same design in another process. */
    default void mergeCoverage(Serializable exported) {}
}
