package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.result.Output;

/** The rows of a report, in their order: what is wrong, what was not tested, and then what was. */
public enum Topic {
    /** The user's own tests, as they are. */
    OUTPUT,
    BASE,
    BROKEN,
    WARNING,
    /** Behaviour changes come here. */
    CHANGED,
    /** How far the search has gone on from the states that differ from the base. */
    FOLLOWED,
    /** Broken hardware rules without a known harm. */
    REVIEW,
    UNTESTED,
    FIXED,
    /** Features that the base refuses or lacks. */
    NEW,
    KNOWN,
    FAILED,
    SKIPPED,
    UNCOUNTED,
    LAYOUT,
    NOTE,
    SERIES,
    CONFIG,
    KERNEL,
    /** The memory options that the guest says are on. */
    GUEST,
    BASELINE,
    RESUMED,
    COVERAGE,
    LOCKDEP,
    /** The run of a changed {@code contpte.c} on the model's hardware. */
    MODEL,
    TESTED,
    SHRUNK,
    /** The attempts of triage. A text has several lines. */
    TRIAGE,
    LEFT_OUT,
    BUILD,
    TOOLS,
    RERUN,
    BUDGET,

    SEARCHED,
    MONITORS,
    EXEMPTED,
    STATES,
    PROMISES,
    REPLAYED,
    /** Written files. The row has no label and is not wrapped, since its texts have paths. */
    FILE;

    public String label() {
        return Output.lower(this).replace('_', ' ');
    }
}
