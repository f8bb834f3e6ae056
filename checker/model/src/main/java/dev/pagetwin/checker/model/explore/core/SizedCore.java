package dev.pagetwin.checker.model.explore.core;

import java.util.List;

/** A core at one {@code size}, such as "one block of two PTEs", with each step and all its arguments. */
public record SizedCore(String size, Record start, List<CoreStep> steps) {
    public String core() {
        return start.getClass().getSimpleName();
    }

    public String name() {
        return core() + " with " + size;
    }
}
