package dev.pagetwin.checker.linux.search.tester;

/**
 * The checks that follow a tested call. Whichever is chosen, the call itself is checked for TLB and invariant errors.
 */
public enum TransitionChecks {
    /** If the call ran the patch, the pages are swapped out and read back. */
    READ_BACK_IF_PATCH_RAN,
    /** The pages are swapped out and read back after any call, since an earlier one may have done the harm. */
    READ_BACK,
    /**
     * As {@link #READ_BACK}, and the unpatched kernel makes the call too. This follows a known difference between the
     * pages of the two kernels, to see whether it outlasts the call.
     */
    READ_BACK_AND_COMPARE_PAGES,
    /** If the call ran the patch, the kernels are compared as for {@link #COMPARE}. */
    COMPARE_IF_PATCH_RAN,
    /** Both kernels make the call and the read-back, and all their observables are compared. */
    COMPARE;

    boolean appliesOnlyIfPatchRan() {
        return this == READ_BACK_IF_PATCH_RAN || this == COMPARE_IF_PATCH_RAN;
    }

    boolean comparesKernels() {
        return this == COMPARE || this == COMPARE_IF_PATCH_RAN;
    }
}
