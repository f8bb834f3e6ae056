package dev.pagetwin.checker.model.explore.engine;

/** Receives search progress once at the start, then after each batch of expanded states. */
@FunctionalInterface
public interface ProgressListener {
    /** Ignores progress. */
    ProgressListener NONE = progress -> {};

    void at(SearchProgress progress);
}
