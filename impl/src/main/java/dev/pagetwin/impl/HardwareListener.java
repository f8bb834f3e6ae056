package dev.pagetwin.impl;

import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.VpnNo;

/** Observes page frame and contpte events within an operation, in the order that other CPUs could see them. */
public interface HardwareListener {
    /** The frame was allocated; its tag memory is stale. */
    void allocated(@PfnNo int pfn);

    /** All tags of the page were written. */
    void tagsWritten(@PfnNo int pfn);

    /** {@code PG_mte_tagged} was set. */
    void flagSet(@PfnNo int pfn);

    /** Tags of the page were written though no tag storage is reserved for it. */
    default void tagsWrittenWithoutStorage(@PfnNo int pfn) {}

    /**
     * Tags may now be written to a tag storage block, identified by its first PFN.
     *
     * @param dirtyData whether the block has dirty data cache lines
     */
    default void blockReserved(@PfnNo int block, boolean dirtyData) {}

    /**
     * A tag storage block went back to the page allocator.
     *
     * @param dirtyPage a page with dirty tag cache lines in the block, or {@link Ids#NO_PFN}
     */
    default void blockReleased(@PfnNo int block, @PfnNo int dirtyPage) {}

    /**
     * {@code might_sleep}.
     *
     * @param atomic whether the caller is in atomic context
     */
    default void mightSleep(boolean atomic) {}

    /** A PTE was written. Reported only if contpte is enabled. */
    default void pteWritten(int mm, @VpnNo int va, long was, long now) {}

    /**
     * The TLB was flushed for these pages, and so for all pages that share a TLB entry with them.
     *
     * @param devices whether secondary (device) TLBs were flushed too
     */
    default void flushed(int mm, @VpnNo int first, @VpnNo int last, boolean devices) {}

    /** The same in the TLBs of this CPU and of devices only. */
    default void flushedLocally(int mm, @VpnNo int first, @VpnNo int last) {}

    /** Hardware set the access flag of a PTE, and perhaps its dirty state, for another CPU. {@code now} is the new value. */
    default void marked(int mm, @VpnNo int va, boolean dirty, long now) {}

    /** A PTE had this value while a lockless reader was in its block. */
    default void held(@VpnNo int va, long pte) {}

    /** A lockless reader returned this PTE. */
    default void readLockless(@VpnNo int va, long pte) {}
}
