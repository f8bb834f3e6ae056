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

    /** The data cache lines of a tag storage block, identified by its first PFN, were invalidated. */
    default void dataInvalidated(@PfnNo int block) {}

    /** The tag storage block was reserved for tags. */
    default void blockReserved(@PfnNo int block) {}

    /** The page's tag cache lines were invalidated. */
    default void tagsInvalidated(@PfnNo int pfn) {}

    /** The page's tag storage was released. */
    default void storageFreed(@PfnNo int pfn) {}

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
