package dev.pagetwin.checker.model.explore.core;

import java.util.List;

/**
 * A core at one size.
 *
 * @param size in words, such as "one block of two PTEs"
 * @param start the first state
 * @param steps each step with all its arguments at this size
 */
public record SizedCore(String size, Record start, List<CoreStep> steps) {
    /** The name of the core's class. */
    public String core() {
        return start.getClass().getSimpleName();
    }

    /** The core and its size, for a report. */
    public String name() {
        return core() + " with " + size;
    }
}
