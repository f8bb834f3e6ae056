package dev.pagetwin.checker.linux.search.tester;

/** The checks that follow a tested call. With each, the call itself is checked for TLB and invariant errors. */
public enum TransitionChecks {
    READ_BACK_IF_PATCH_RAN,
    /** After any call, since an earlier one may have done the harm. */
    READ_BACK,
    /** Follows a known difference between the pages of the two kernels, to see whether it outlasts the call. */
    READ_BACK_AND_COMPARE_PAGES,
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
