package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.result.Output;

/**
 * The rows of a kernel report, in the order in which they are printed: what is wrong, what was not tested, and then
 * what was. Each note belongs to one topic, whose name is the label of its row.
 */
public enum Topic {
    /** The user's own tests, as they are. */
    OUTPUT,

    /** Problems of the base, which is the kernel without the patch. */
    BASE,

    /** Patches in the middle of the series after which the tree does not compile. */
    BROKEN,

    /** New compiler warnings. */
    WARNING,

    /** Behaviour changes: differences from the base that the specification allows. */
    CHANGED,
    /** How far the search has gone on from the states that differ from the base. */
    FOLLOWED,
    /** Broken hardware rules without a known harm. */
    REVIEW,

    /** Changed code that did not run. */
    UNTESTED,

    /** Failures of the base that the patch removes. */
    FIXED,
    /** Features that the base refuses or lacks. */
    NEW,

    /** Failures that do not count, for example because the base has them too. */
    KNOWN,
    FAILED,
    SKIPPED,

    /** Changed lines that do not count towards the coverage. */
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

    /** The versions of the compiler and of QEMU. */
    TOOLS,

    /** The command that repeats the run. */
    RERUN,
    BUDGET,

    SEARCHED,

    /** How often each rule for TLBs and page tables was checked. */
    MONITORS,
    EXEMPTED,
    STATES,

    /** How often each rule of the MTE ABI was checked. */
    PROMISES,
    REPLAYED,
    /** Written files. The row has no label and is not wrapped, since its texts have paths. */
    FILE;

    public String label() {
        return Output.lowerCaseName(this).replace('_', ' ');
    }
}
