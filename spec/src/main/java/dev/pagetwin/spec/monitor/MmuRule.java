package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.monitor.Rationale.Subject;

/**
 * Arm's rules for changing a page table that is in use. {@link MmuChecks} applies them to traces of real kernels. The
 * steps of the model are checked only against the rules that {@link Monitors} lists.
 *
 * <p>Each rule has four texts: its name in reports, the rule as a sentence, its source, and the harm that a violation
 * does. A fifth may give the harm's consequence. In the harm, {@code {0}} stands for the address. If the harm is empty,
 * a violation does not fail the run, and only asks a person to review the code.
 */
public enum MmuRule {
    /**
     * Without the break, which clears and flushes the old PTE, a TLB may hold two translations of one address, and may
     * use either or raise a conflict abort.
     */
    BREAK_BEFORE_MAKE(
            "BreakBeforeMake",
            "A PTE is cleared and flushed before its page or mapping size changes.",
            "Arm ARM rule RNGLXZ, for PTE_CONT; the comments in contpte_convert(),"
                    + " pgattr_change_is_safe() and wp_page_copy()",
            "a TLB may hold two conflicting translations of {0}"),
    /**
     * The sources disagree on this rule, and no harm is known, so a violation only asks for review. The harmful case,
     * a stale TLB entry that allows more than the new PTE, is covered by {@link #NO_STALE_TRANSLATION}.
     */
    BLOCK_FLUSHED_BEFORE_SET(
            "BlockFlushedBeforeSet",
            "A contiguous block that was cleared is flushed before it is set with other permissions.",
            "the comment on get_clear_contig() asks for a break, after an early Arm ARM. But by rule"
                    + " RJQQTC an access just gets the old or the new permissions, and contpte_wrprotect_ptes()"
                    + " changes them in place",
            ""),
    /**
     * A real kernel has no steps, so there the flush is due when the thread that changed the PTE returns to user space.
     * For a kernel thread, it is due when the thread sleeps. The rule also covers walk caches, which hold upper-level
     * entries.
     */
    NO_STALE_TRANSLATION(
            "NoStaleTranslation",
            "After a step, every translation that a TLB may hold matches the PTE.",
            "flush_tlb_range() in Documentation/core-api/cachetlb.rst; for the barriers, the comment"
                    + " \"TLB Invalidation\" in asm/tlbflush.h",
            "an access to {0} uses a stale TLB entry"),
    /**
     * A thread owes a flush from the time it clears a PTE until it has flushed that PTE. Suppose that munmap in another
     * thread meanwhile finds the PTE already cleared. munmap has nothing to flush itself, but must not return before
     * the owed flush is done.
     */
    OWED_FLUSH_IS_AWAITED(
            "OwedFlushIsAwaited",
            "A call that revokes access completes the flushes that other threads owe for its range.",
            "the comment on flush_tlb_batched_pending()",
            "a process can still access {0} after the call that revoked this"),
    NO_REUSE_BEFORE_FLUSH(
            "NoReuseBeforeFlush",
            "A frame or page table is freed or reused only when no TLB can reach it.",
            "the comment on mmu_gather in asm-generic/tlb.h",
            "a process or a table walk reaches the data of the frame's next owner"),
    /** Hardware may make the PTE dirty between the kernel's load and its store. */
    NO_LOST_DIRTY_BIT(
            "NoLostDirtyBit",
            "A clean PTE that hardware may make dirty is changed only atomically, and its dirty bit is never lost.",
            "the comment and the warnings in __check_safe_pte_update()",
            "a write to {0} leaves no dirty bit",
            "reclaim may discard it"),
    DIRTY_STATE_IS_KEPT(
            "DirtyStateIsKept",
            "When a dirty PTE is protected, moved, folded or split, the new PTE or the folio is dirty.",
            "the comments in pte_wrprotect(), pte_modify() and __contpte_try_fold()",
            "reclaim drops the written page, or keeps an older copy"),
    /** A CPU or device that cannot update PTEs would otherwise fault on every write, forever. */
    DIRTY_FOR_HARDWARE(
            "DirtyForHardware",
            "A writable PTE that software has made dirty is dirty for hardware too.",
            "the table of dirty states in asm/pgtable.h; the comments in pte_modify() and"
                    + " contpte_ptep_set_access_flags()",
            "the PTE of {0} is dirty only for software",
            "a device that writes there faults"),
    TAGS_BEFORE_MAPPING(
            "TagsBeforeMapping",
            "A page's tags are initialised or restored before a PTE gives access to them.",
            "the comments in __sync_cache_and_tags() and mte_sync_tags()",
            "another thread sees the tags of the frame's last owner, or loses tags that it stores"),
    BARRIER_AFTER_TAGS(
            "BarrierAfterTags",
            "A barrier orders a page's tags before the PTE that gives access to them.",
            "the comment on the barrier in mte_sync_tags()",
            "another CPU may see the PTE first, and then the old tags");

    private final String title;
    private final String sentence;
    private final Rationale rationale;

    MmuRule(String title, String sentence, String source, String harm) {
        this(title, sentence, source, harm, /* consequence= */ "");
    }

    MmuRule(String title, String sentence, String source, String harm, String consequence) {
        this.title = title;
        this.sentence = sentence;
        this.rationale = new Rationale(source, Subject.ADDRESS, harm, consequence);
    }

    public String title() {
        return title;
    }

    public String sentence() {
        return sentence;
    }

    public Rationale rationale() {
        return rationale;
    }

    public KernelCheck onKernels() {
        return this == DIRTY_STATE_IS_KEPT
                ? new KernelCheck(KernelCheck.Basis.BUILT_KERNEL, "on each store, with the folio's flag at the unlock")
                : new KernelCheck(KernelCheck.Basis.ANY_KERNEL, "on each store, TLBI and barrier");
    }
}
