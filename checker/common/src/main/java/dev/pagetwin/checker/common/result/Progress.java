package dev.pagetwin.checker.common.result;

/** Receives frequent progress updates from a random search. */
@FunctionalInterface
public interface Progress {
    /** Ignores progress. */
    Progress NONE = (what, steps, most) -> {};

    /**
     * @param what a short label for the current work
     * @param steps the steps done so far
     * @param most the step limit, or {@link Long#MAX_VALUE} for a timed search
     */
    void at(String what, long steps, long most);
}
