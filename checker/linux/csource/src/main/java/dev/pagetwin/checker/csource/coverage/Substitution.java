package dev.pagetwin.checker.csource.coverage;

/** Work that the harness does in place of the user's C, which is thus not tested. A result names each case. */
public enum Substitution {
    SAVE_BY_PAGE(
            "saving a folio page by page",
            "there is no arch_prepare_to_swap, so the harness called mte_save_tags for each page of a large folio, and undid a partial save"),
    RESTORE_BY_PAGE(
            "restoring a folio page by page",
            "the restore hook takes a page, so the harness called it for each page of a large folio"),
    FLAG_AFTER_RESTORE(
            "PG_mte_tagged after a restore",
            "mte_restore_tags returns a bool, so the harness set PG_mte_tagged when it was true"),
    TAGS_IN_TWO_STEPS(
            "a racing mte_sync_tags",
            "where the model initialises tags in two steps, it set PG_mte_tagged without calling mte_sync_tags"),
    EXPECTED_WARNING(
            "an expected WARN", "a WARN that followed an injected allocation failure was not counted as a failure"),
    RELIABLE_ALLOCATION("allocations outside a save", "an allocation outside a save was never made to fail"),
    PAGE_FLAGS("page flags", "a page flag was answered as Linux has it in that hook, and not as the model has it"),
    SWAP_ENTRY_WITHOUT_CACHE(
            "folio->swap outside the swap cache",
            "a restore read the swap entry of a folio outside the swap cache, and got its slot; Linux may have cleared it"),
    CALLERS_FLUSH(
            "TLB flushes",
            "after an accessor, the harness flushed the requested PTEs at once, so the C code's own flush of just those is not tested"),
    CLEAR_BEFORE_SET("clearing PTEs", "the harness cleared and flushed a present PTE before it called set_ptes for it"),
    FLAGS_BEFORE_CLEAR(
            "the flags for clear_full_ptes",
            "on a CPU without hardware updates, the harness read young and dirty itself and called clear_full_ptes"),
    ACCESS_FLAGS_RESULT(
            "ignoring the result of ptep_set_access_flags",
            "the result of ptep_set_access_flags was ignored, and __ptep_set_access_flags was a stub"),
    TAGS_BEFORE_SET("mte_sync_tags", "the model had initialised the tags before set_ptes called mte_sync_tags");

    private final String label;
    private final String explanation;

    Substitution(String label, String explanation) {
        this.label = label;
        this.explanation = explanation;
    }

    String label() {
        return label;
    }

    public String explanation() {
        return explanation;
    }
}
