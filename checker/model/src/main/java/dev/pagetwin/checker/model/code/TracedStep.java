package dev.pagetwin.checker.model.code;

import java.util.List;

/** The hooks that core mm called in one step, and those by which the checker then read PTEs and saved tags. */
public record TracedStep(List<TracedCall> hooks, List<TracedCall> queries) {
    public static final TracedStep EMPTY = new TracedStep(List.of(), List.of());
}
