package dev.pagetwin.checker.model.explore.engine;

/** Receives search progress at the start, after each level and, on threads, now and then within a level. */
@FunctionalInterface
public interface ProgressListener {
    ProgressListener NONE = _ -> {};

    void at(SearchProgress progress);
}
