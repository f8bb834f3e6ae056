package dev.pagetwin.checker.linux.series.coverage;

import java.util.Collections;
import java.util.Set;

/**
 * The head of a branch or loop.
 *
 * @param names what it tests, directly or through local variables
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
