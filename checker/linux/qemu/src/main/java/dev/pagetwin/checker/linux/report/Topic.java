package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.result.Output;

/**
 * The headings under which the report of a run on a kernel groups its notes. Each topic is one row of the report, and
 * its name is the row's label. The rows are printed in this order: first what is wrong, then what was not tested, and
 * then what was tested.
 */
public enum Topic {
    /** The output of the user's own tests, printed without a label or wrapping. */
    OUTPUT,

    /** Notes on the base, which is the kernel without the patch. */
    BASE,

    /** Patches in the middle of the series after which the tree does not compile. */
    BROKEN,

    /** New compiler warnings. */
    WARNING,

    /** Behaviour changes: differences from the base that the specification allows. */
    CHANGED,
    /** How many chains of further calls the search has made from the states of memory that differ from the base. */
    FOLLOWED,
    /** Hardware rules that the kernel broke without any known harm. A person should review them. */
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
    /** What could not be tested, and why. */
    SKIPPED,

    /** Changed lines that do not count towards the coverage. */
    UNCOUNTED,
    /** Changed lines that need another page table layout, and the config option that selects it. */
    LAYOUT,
    /** Remarks that fit no other topic. */
    NOTE,
    /** The patch series under test. */
    SERIES,
    /** The config with which the kernel was built. */
    CONFIG,
    /** The kernel's release and page size, or that the kernel was not built or not booted. */
    KERNEL,
    /** News from inside the VM: the memory options in force, and errors of our test program there. */
    GUEST,
    /** The files that list the kernel's known failures. */
    BASELINE,
    /** How much work {@code --resume} has reused from an earlier run. */
    RESUMED,
    /** How many of the changed lines ran. */
    COVERAGE,
    /** The additional search on kernels with lockdep. */
    LOCKDEP,
    /** The results of running C files such as {@code contpte.c} in pagetwin's Java model, without QEMU. */
    MODEL,
    /** How many tests of each kind have run. */
    TESTED,
    /** How far {@code linux shrink} has shortened a failing program. */
    SHRUNK,
    /** The attempts to repeat a failure, to shrink it, and to find it on the base. A note has a line per attempt. */
    TRIAGE,
    /** Tests that the search has not run, or has run only in part. */
    LEFT_OUT,
    /** Digests of the kernel images, and the builds of patches in the middle of the series. */
    BUILD,

    /** The versions of the compiler and of QEMU. */
    TOOLS,

    /** The command that repeats the run. */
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
    /** The files that were written, or could not be. The row has no label and is not wrapped, to keep paths whole. */
    FILE;

    public String label() {
        return Output.lowerCaseName(this).replace('_', ' ');
    }
}
