package dev.pagetwin.checker.litmus.plan;

/**
 * A known difference between the model and Linux. A run that meets one goes on, but reports the facts that it affects
 * as unknown. The resource {@code limits.txt} explains each, and lists those facts.
 */
public enum PlanLimit {
    UNMERGED_VMAS,
    FREE_OF_SHARED_PAGE,
    FALLOCATED_PAGE,
    DIRTY_BY_DMA,
    SWAP_IN_TAKEOVER,
    LARGE_FOLIO_UNSHARE,
    COLLAPSE_TO_PMD,
    HUGE_ZERO_PAGE,
    KSM_PAGE_IN_SWAP,
    FOLD_AFTER_TAGGING,
    SPLIT_OF_PARTLY_TAGGED,
    ORDER_OF_SLOTS,
    SHORT_RECLAIM,
    HALF_FULL_SWAP,
    WIDE_READAHEAD,
    WIDE_READAHEAD_FROM_RAM
}
