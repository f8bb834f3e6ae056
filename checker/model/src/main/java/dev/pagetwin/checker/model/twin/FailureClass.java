package dev.pagetwin.checker.model.twin;

import org.apiguardian.api.API;

/** The kinds of failure. Shrinking preserves the kind. */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public enum FailureClass {
    /** A result or the abstract state differs from the specification's. */
    DIVERGENCE("diverges"),
    /** An invariant on the implementation's state, or on a step's hardware events, is violated. */
    INVARIANT("violates"),
    /** The implementation's internal consistency check failed. */
    REPRESENTATION("inconsistent"),
    /** The implementation threw. */
    CRASH("crashes"),
    /** From the state after the step, a call cannot finish or teardown leaks. */
    PROGRESS("stalls");

    private final String verdict;

    FailureClass(String verdict) {
        this.verdict = verdict;
    }

    /** The value of the {@code verdict} field in a counterexample file. */
    public String verdict() {
        return verdict;
    }
}
