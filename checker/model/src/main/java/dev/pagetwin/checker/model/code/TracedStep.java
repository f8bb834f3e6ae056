package dev.pagetwin.checker.model.code;

import java.util.List;

/**
 * The design's part in one step.
 *
 * @param hooks the hooks that core mm called
 * @param queries the hooks by which the checker then read PTEs and saved tags
 */
public record TracedStep(List<TracedCall> hooks, List<TracedCall> queries) {
    /** A step without calls. */
    public static final TracedStep EMPTY = new TracedStep(List.of(), List.of());
}
