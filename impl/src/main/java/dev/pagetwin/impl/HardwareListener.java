package dev.pagetwin.impl;

import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.VpnNo;

/**
 * Observes what happens to frames, page tables, TLBs and caches within a step, in the order that other CPUs could see
 * it. The checker's monitors implement this interface, to find bugs that the state after the step does not show, such
 * as a missing TLB flush.
 */
public interface HardwareListener {
    /** The frame was allocated; its tag memory is stale. */
    void allocated(@PfnNo int pfn);

    /** All tags of the page were written. */
    void tagsWritten(@PfnNo int pfn);

    /** {@code PG_mte_tagged} was set. */
    void flagSet(@PfnNo int pfn);

    /** Tags of the page were written though no tag storage is reserved for it. */
    default void tagsWrittenWithoutStorage(@PfnNo int pfn) {}

    /** Some or all tags of a page with reserved tag storage were written, through the cache. */
    default void tagsWrittenInStorage(@PfnNo int pfn) {}

    /** Data was written to the frame, through the cache. Reported only with dynamic tag storage. */
    default void dataWritten(@PfnNo int frame) {}

    /** The data cache lines of a tag storage block, identified by its first PFN, were cleaned and invalidated. */
    default void dataCleaned(@PfnNo int block) {}

    /** The tag cache lines of the page were cleaned and invalidated. */
    default void tagsCleaned(@PfnNo int pfn) {}

    /** Tags may now be written to a tag storage block. */
    default void blockReserved(@PfnNo int block) {}

    /** A tag storage block went back to the page allocator. */
    default void blockReleased(@PfnNo int block) {}

    /**
     * {@code might_sleep}.
     *
     * @param atomic whether the caller is in atomic context
     */
    default void mightSleep(boolean atomic) {}

    /** A PTE was written. */
    default void pteWritten(int mm, @VpnNo int va, long was, long now) {}

    /** The PMD of the pages from {@code va} was written. Its values are encoded as the PTE of the first page. */
    default void pmdWritten(int mm, @VpnNo int va, long was, long now) {}

    /**
     * The TLB was flushed for these pages, and so for all pages that share a TLB entry with them.
     *
     * @param devices whether secondary (device) TLBs were flushed too
     */
    default void flushed(int mm, @VpnNo int first, @VpnNo int last, boolean devices) {}

    /** Like {@link #flushed}, but only in the TLBs of this CPU and of devices. */
    default void flushedLocally(int mm, @VpnNo int first, @VpnNo int last) {}

    /**
     * Hardware has marked a PTE young, and dirty if {@code dirty}, for an access of another CPU. {@code now} is the new
     * value.
     */
    default void marked(int mm, @VpnNo int va, boolean dirty, long now) {}

    /** A PTE had this value at some time while a lockless reader was reading its contpte block. */
    default void held(@VpnNo int va, long pte) {}

    /** A lockless reader returned this PTE. */
    default void readLockless(@VpnNo int va, long pte) {}

    /** Adds the hardware state that outlasts a step, such as dirty cache lines, to a snapshot of the kernel. */
    default void save(Snapshot.Writer out) {}

    /** Reads what {@link #save} wrote. */
    default void load(Snapshot.Reader in) {}
}
