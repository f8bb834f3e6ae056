package dev.pagetwin.spec.monitor;

/**
 * Where Linux departs from an {@link MmuRule} on purpose. The model's implementations get only {@link #SPURIOUS_FAULT},
 * and only for another CPU's TLB.
 */
public enum Exemption {
    /** A TLB entry that allows less than the PTE costs one fault. Source: {@code flush_tlb_fix_spurious_fault}. */
    SPURIOUS_FAULT,
    /**
     * A thread may fill a PTE that another has cleared and has yet to flush. The old frame stays allocated until then,
     * and the other thread must still flush. It does not cover a copy of a page that a TLB may still write to, as after
     * swap or migration, since those writes would be lost. It ends where a call revokes the access: see {@link
     * MmuRule#OWED_FLUSH_IS_AWAITED}. Source: {@code struct mmu_gather}, {@code flush_tlb_batched_pending}.
     */
    DEFERRED_FLUSH,
    /**
     * A contiguous block may get other permissions first, if the same call flushes it afterwards. Source: {@code
     * modify_prot_commit_ptes} and {@code huge_ptep_modify_prot_commit} in Linux 7. Without this exemption,
     * every run on such a kernel would ask for review.
     */
    LATE_BLOCK_FLUSH,
    /**
     * {@code MADV_FREE} makes a PTE old and clean, and its folio clean. It uses a plain store, since a write that races
     * with it may be lost anyway. Source: {@code __clear_young_dirty_ptes}.
     */
    LAZY_FREE,
    /**
     * An address space that is being torn down frees its frames without a flush, since its ASID is not reused before
     * all TLBs are flushed. Nothing can make its PTEs dirty either. Source: arm64's {@code tlb_flush} with
     * {@code fullmm}.
     */
    DEAD_ASID,
    /**
     * The zero page gets its tags at boot, without {@code PG_mte_tagged}. So KVM clears them again when a guest first
     * reads it. Source: {@code sanitise_mte_tags}.
     */
    ZERO_PAGE
}
