package dev.pagetwin.checker.audit;

/**
 * The budget for finding a seeded bug after checks are disabled.
 *
 * @param seed the random seed
 * @param runs the number of random continuations of the counterexample
 * @param steps the step limit of a new search from the initial state
 */
public record SearchBudget(long seed, int runs, long steps) {
    /** The command line's default. */
    public static final SearchBudget DEFAULT = new SearchBudget(0, 50, 20_000);

    /** Replay only; no search. */
    public static final SearchBudget NONE = new SearchBudget(0, 0, 0);
}
