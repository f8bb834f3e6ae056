package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.result.Output;

/** The rows of a report, labelled by name and in this order: what is wrong, what was not tested, and what was. */
public enum Topic {
    /** The output of the user's own tests, printed without a label or wrapping. */
    OUTPUT,

    BASE,

    /** Patches in the middle of the series after which the tree does not compile. */
    BROKEN,

    WARNING,

    CHANGED,
    /** How many chains of further calls the search has made from the states of memory that differ from the base. */
    FOLLOWED,
    /** Hardware rules that the kernel broke without any known harm. */
    REVIEW,

    /** Changed code that did not run, advice on how to reach it, and changes of memory ordering. */
    UNTESTED,

    /** Failures of the base that the patch removes. */
    FIXED,
    /** Features that the patched kernel has, and that the base refuses or lacks. */
    NEW,

    /** Failures that do not count, for example because the base has them too. */
    KNOWN,
    /** How many tested calls ended in a failure, if not all failures are known. */
    FAILED,
    SKIPPED,

    /** Changed lines that do not count towards the coverage. */
    UNCOUNTED,
    /** Changed lines that need another page table layout, and the config option that selects it. */
    LAYOUT,
    NOTE,
    SERIES,
    CONFIG,
    /** The kernel's release and page size, or that the kernel was not built or not booted. */
    KERNEL,
    /** News from inside the VM: the memory options in force, and errors of our test program there. */
    GUEST,
    /** The files that list the kernel's known failures. */
    BASELINE,
    /** How much work {@code --resume} has reused from an earlier run. */
    RESUMED,
    COVERAGE,
    LOCKDEP,
    /** The results of running C files such as {@code contpte.c} in pagetwin's Java model, without QEMU. */
    MODEL,
    TESTED,
    /** How far {@code linux shrink} has shortened a failing program. */
    SHRUNK,
    /** The attempts to repeat a failure, to shrink it, and to find it on the base. */
    TRIAGE,
    /** Tests that the search has not run, or has run only in part. */
    LEFT_OUT,
    /** Digests of the kernel images, and the builds of patches in the middle of the series. */
    BUILD,

    TOOLS,

    RERUN,
    /** Why the search has done more work than its budget allows. */
    BUDGET,

    /** Details of the search, such as its seed and its counters. */
    SEARCHED,

    /** How often each rule for TLBs and page tables was checked. */
    MONITORS,
    /** How often each exemption from those rules was used. */
    EXEMPTED,
    /** How often the state of the pages was read, and how often each invariant was checked on it. */
    STATES,

    /** How often each rule of the MTE ABI was checked. */
    PROMISES,
    /** The saved counterexamples that a search could not replay, and why. */
    REPLAYED,
    /** The files that were written, or could not be. Not labelled or wrapped, to keep paths whole. */
    FILE;

    public String label() {
        return Output.lowerCaseName(this).replace('_', ' ');
    }
}
