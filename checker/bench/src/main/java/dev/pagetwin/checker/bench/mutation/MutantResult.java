package dev.pagetwin.checker.bench.mutation;

/** What one detector made of one mutant. */
enum MutantResult {
    /** The specification and the implementation diverged, or an invariant broke. */
    FAIL,
    /** A committed counterexample no longer reproduces as recorded, which also makes {@code check} fail. */
    FAIL_IN_REPLAY,
    /** An exception ended the run without a verdict. */
    EXCEPTION,
    /** The run stopped making progress, or ran out of memory. */
    HANG,
    INCONCLUSIVE,
    PASS,
    /** The unmutated run never executes the mutated instruction, so the mutant would pass. */
    NOT_EXECUTED;

    boolean isFound() {
        return this == FAIL || this == FAIL_IN_REPLAY || this == EXCEPTION;
    }
}
