package dev.pagetwin.checker.model.bug;

final class PatchSubjects {
    static final String ADI_FIX =
            "\"mm/rmap: fix missing swap_free() in try_to_unmap() after arch_unmap_one() failed\"";
    static final String MTE_SWAP = "\"arm64: mte: Enable swap of tagged pages\"";
    static final String LARGE_FOLIO_SWAP = "\"arm64: mm: swap: save and restore mte tags for large folios\"";
    static final String COMPRESSION = "\"Implement MTE tag compression for swapped pages\"";
    static final String TAG_STORAGE = "\"Add support for arm64 MTE dynamic tag storage reuse\"";
    static final String CONTPTE = "\"Transparent Contiguous PTEs for User Mappings\"";
    static final String LAZYFREE = "\"mm/madvise: enhance lazyfreeing with mTHP in madvise_free\"";
    static final String RESTORE_FIX = "\"mm: call arch_swap_restore() from do_swap_page()\"";

    private PatchSubjects() {}
}
