package dev.pagetwin.impl.arch;

import dev.pagetwin.spec.id.PfnNo;
import org.apiguardian.api.API;

/**
 * Kernel services for {@link PageTableHooks}. {@code mm} is the number of an address space, and {@code va} a virtual
 * page number.
 */
@API(status = API.Status.MAINTAINED, since = "1.1")
public interface PageTableEnv {
    /**
     * {@code CONT_PTES}: the number of PTEs in a block, a power of two. The value 1 turns contpte off, and the design's
     * PTE accessors are then never called.
     */
    int contPtes();

    /**
     * The CPU's break-before-make level (BBML), 0 to 3. Only level 3 allows a fold or an unfold without a TLB flush.
     */
    int bbmLevel();

    /** Whether hardware makes PTEs young and dirty (FEAT_HAFDBS). If not, it never changes a PTE. */
    boolean managesDirty();

    /** {@code __ptep_get}: the PTE as hardware sees it. Beyond the address space it is {@code pte_none}. */
    long read(int mm, int va);

    /**
     * {@code __set_pte}: stores a PTE. Flags that hardware has set since the last {@link #read} are lost.
     *
     * @throws IndexOutOfBoundsException beyond the address space
     */
    void write(int mm, int va, long pte);

    /**
     * {@code xchg_relaxed}: stores a PTE, and returns the one that it replaces.
     *
     * @throws IndexOutOfBoundsException beyond the address space
     */
    long exchange(int mm, int va, long pte);

    /**
     * {@code cmpxchg_relaxed}: stores {@code pte} if the current PTE equals {@code expected}. Returns the old PTE in
     * either case.
     *
     * @throws IndexOutOfBoundsException beyond the address space
     */
    long compareAndExchange(int mm, int va, long expected, long pte);

    /**
     * {@code __flush_tlb_range}: invalidates {@code count} pages in the TLBs of CPUs and devices, and waits for that.
     */
    void flush(int mm, int va, int count);

    /**
     * {@code local_flush_tlb_page}: like {@link #flush}, but leaves out the other CPUs. That is enough only if the new
     * PTEs allow every access that the old PTEs allowed.
     */
    void flushLocal(int mm, int va, int count);

    /** The first frame of the folio that has this frame. */
    @PfnNo
    int folioHead(@PfnNo int pfn);

    /** The number of pages in the folio that has this frame. */
    int folioPages(@PfnNo int pfn);
}
