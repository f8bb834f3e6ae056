package dev.pagetwin.spec.monitor;

/** Arm's rules for changing a page table that is in use. {@link MmuChecks} applies them. */
public enum MmuRule {
    /** Without the break, a TLB holds two translations of one address, and may use either or raise a conflict abort. */
    BREAK_BEFORE_MAKE("BreakBeforeMake", "A PTE is cleared and flushed before its page or mapping size changes."),
    /**
     * Without the flush, a TLB holds entries of one block that disagree (Arm ARM, "Misprogramming of the Contiguous
     * bit").
     */
    BLOCK_FLUSHED_BEFORE_SET(
            "BlockFlushedBeforeSet",
            "A contiguous block that was cleared is flushed before it is set with other permissions."),
    /**
     * On a kernel a step ends when the thread that changed the PTE returns to user space, or, if it
     * is a kernel thread, sleeps. Walk caches count too.
     */
    NO_STALE_TRANSLATION("NoStaleTranslation", "After a step, every translation that a TLB may hold matches the PTE."),
    /**
     * A call that finds a PTE already cleared by another thread has nothing of its own to flush. Source:
     * {@code flush_tlb_batched_pending}.
     */
    OWED_FLUSH_IS_AWAITED(
            "OwedFlushIsAwaited",
            "A call that revokes access completes the flushes that other threads owe for its range."),
    /** Through a stale translation, a process reaches the frame's next owner, or a walker reads data as descriptors. */
    NO_REUSE_BEFORE_FLUSH(
            "NoReuseBeforeFlush", "A frame or page table is freed or reused only when no TLB can reach it."),
    /** Hardware may make the PTE dirty between the kernel's load and its store. */
    NO_LOST_DIRTY_BIT("NoLostDirtyBit", "A clean PTE that hardware may make dirty is changed only atomically."),
    /**
     * If the dirty state is lost, reclaim drops the page or keeps an older copy. Source: {@code pte_wrprotect},
     * {@code contpte_convert}.
     */
    DIRTY_STATE_IS_KEPT(
            "DirtyStateIsKept",
            "When a dirty PTE is protected, moved, folded or split, the new PTE or the folio is dirty."),
    /**
     * A CPU or device that cannot update PTEs would otherwise fault on every write, forever. Source:
     * {@code pte_mkdirty}.
     */
    DIRTY_FOR_HARDWARE("DirtyForHardware", "A writable PTE that software has made dirty is dirty for hardware too."),
    /**
     * If the PTE comes first, another thread sees the tags of the frame's last owner, or loses the tags that it stores.
     */
    TAGS_BEFORE_MAPPING(
            "TagsBeforeMapping", "A page's tags are initialised or restored before a PTE gives access to them."),
    /** Without the barrier, another CPU may see the PTE before the tags. Source: {@code mte_sync_tags}. */
    BARRIER_AFTER_TAGS("BarrierAfterTags", "A barrier orders a page's tags before the PTE that gives access to them.");

    private final String title;
    private final String sentence;

    MmuRule(String title, String sentence) {
        this.title = title;
        this.sentence = sentence;
    }

    public String title() {
        return title;
    }

    public String sentence() {
        return sentence;
    }
}
