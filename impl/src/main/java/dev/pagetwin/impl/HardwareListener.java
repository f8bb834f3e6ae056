package dev.pagetwin.impl;

import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.VpnNo;

/**
 * Observes what happens to frames, page tables, TLBs and caches within a step, in the order that other CPUs could see
 * it. The checker implements this interface to find bugs that the state after the step does not show, such as a missing
 * TLB flush.
 *
 * <p>A block of dynamic tag storage is identified by its first PFN.
 */
public interface HardwareListener {
    /** The frame was allocated. It still has whatever tags its last user left. */
    void allocated(@PfnNo int pfn);

    /** All tags of the page were written. */
    void tagsWritten(@PfnNo int pfn);

    /** {@code PG_mte_tagged} was set. */
    void flagSet(@PfnNo int pfn);

    // ---- dynamic tag storage

    /** Tags of the page were written, though its tag storage was neither reserved nor set aside at boot. */
    default void tagsWrittenWithoutStorage(@PfnNo int pfn) {}

    /** Some or all tags of a page with reserved tag storage were written, through the cache. */
    default void tagsWrittenInStorage(@PfnNo int pfn) {}

    /** Data was written to the frame, through the cache. May also be reported ahead of a write, for a free frame. */
    default void dataWritten(@PfnNo int frame) {}

    /** The data cache lines of a block were cleaned and invalidated. */
    default void dataCleaned(@PfnNo int block) {}

    /** The tag cache lines of the page were cleaned and invalidated. */
    default void tagsCleaned(@PfnNo int pfn) {}

    default void blockReserved(@PfnNo int block) {}

    default void blockReleased(@PfnNo int block) {}

    // ---- sleeping, page tables and TLBs

    /**
     * The kernel has called {@code might_sleep}.
     *
     * @param atomic whether the caller is in atomic context
     */
    default void mightSleep(boolean atomic) {}

    default void pteWritten(int mm, @VpnNo int va, long was, long now) {}

    /**
     * The PMD that maps the pages from {@code va} on was written. The old and the new value are each given as the PTE
     * that would map the first of those pages.
     */
    default void pmdWritten(int mm, @VpnNo int va, long was, long now) {}

    /**
     * The TLB was flushed for these pages, and so for all pages that share a TLB entry with them.
     *
     * @param devices whether secondary (device) TLBs were flushed too
     */
    default void flushed(int mm, @VpnNo int first, @VpnNo int last, boolean devices) {}

    /** Like {@link #flushed}, but only in the TLBs of this CPU and of devices. */
    default void flushedLocally(int mm, @VpnNo int first, @VpnNo int last) {}

    // ---- accesses of another CPU that race with the step

    /**
     * Another CPU has accessed a page, and hardware has marked its PTE young.
     *
     * @param dirty whether the access was a store, so that the PTE was marked dirty too
     * @param now the new value of the PTE
     */
    default void marked(int mm, @VpnNo int va, boolean dirty, long now) {}

    /**
     * Another CPU is reading a contpte block without a lock, as fast GUP does, and a PTE of that block holds this value
     * meanwhile. A listener can collect these values to check the result that {@link #readLockless} reports.
     */
    default void pteValueDuringLocklessRead(@VpnNo int va, long pte) {}

    /** The other CPU has finished its read without a lock, and got this PTE as the result. */
    default void readLockless(@VpnNo int va, long pte) {}

    // ---- snapshots

    /** Adds the hardware state that outlasts a step, such as dirty cache lines, to a snapshot of the kernel. */
    default void save(Snapshot.Writer out) {}

    default void load(Snapshot.Reader in) {}
}
