package dev.pagetwin.impl.arch;

import dev.pagetwin.spec.id.PfnNo;
import org.apiguardian.api.API;

/** Kernel services for {@link PageTableHooks}. Addresses are virtual page numbers. */
@API(status = API.Status.MAINTAINED, since = "1.1")
public interface PageTableEnv {
    /** {@code CONT_PTES}: the PTEs in a contpte block, a power of two. If it is 1, no accessor of the design is called. */
    int contPtes();

    /** {@code __ptep_get}: the PTE as hardware sees it. Beyond the address space it is {@code pte_none}. */
    long read(int mm, int va);

    /**
     * {@code __set_pte}: stores a PTE.
     *
     * @throws IndexOutOfBoundsException beyond the address space
     */
    void write(int mm, int va, long pte);

    /** {@code __flush_tlb_range}: invalidates {@code count} pages in the TLBs of CPUs and devices, and waits for that. */
    void flush(int mm, int va, int count);

    /** The first frame of the folio that has this frame. */
    @PfnNo
    int folioHead(@PfnNo int pfn);

    /** The number of pages in the folio that has this frame. */
    int folioPages(@PfnNo int pfn);
}
