package dev.pagetwin.checker.linux.series.coverage;

import java.util.Collections;
import java.util.Set;

/**
 * A condition in the source, such as the head of an {@code if} or a loop, that kept changed lines from running.
 *
 * @param text its source, on one line
 * @param names the variables, fields and functions that it tests, directly or through local variables
 */
public record Condition(String path, int line, String text, Set<String> names) {
    boolean tests(Knob knob) {
        return !Collections.disjoint(knob.state(), names);
    }

    @Override
    public String toString() {
        return path + ":" + line + ": " + text;
    }
}
