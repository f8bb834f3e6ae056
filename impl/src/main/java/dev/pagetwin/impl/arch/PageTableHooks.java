package dev.pagetwin.impl.arch;

import dev.pagetwin.impl.mm.PteCodec;
import org.apiguardian.api.API;

/**
 * A design of contpte: the PTE accessors that core mm calls, under the page table lock. The design chooses when a block has
 * {@code PTE_CONT}. Decode and change PTEs with {@link PteCodec}.
 *
 * <p>After each call that writes, core mm flushes the TLB for the PTEs that it named. Any other flush is the design's. Hardware
 * may record an access to a block in any of its PTEs. The model itself does {@code clear_young_dirty_ptes}, in place and for whole blocks,
 * and replaces PTEs by a PMD mapping.
 */
@API(status = API.Status.MAINTAINED, since = "1.1")
public interface PageTableHooks extends DesignHooks {
    /** Supplies the kernel services. Called once, before any other hook. */
    void attach(PageTableEnv env);

    /** {@code ptep_get}: the PTE, young or dirty if its block is. It may have {@code PTE_CONT}. Must change nothing. */
    long get(int mm, int va);

    /**
     * {@code set_pte_at} and {@code pte_clear}: writes one PTE of any kind. Core mm may pass on what {@link #get} returned for
     * another address, as mremap and fork do.
     */
    void set(int mm, int va, long pte);

    /** {@code set_ptes}: maps {@code count} consecutive pages of one folio at empty PTEs. {@code pte} is the first. */
    default void setAll(int mm, int va, long pte, int count) {
        for (int i = 0; i < count; i++) {
            set(mm, va + i, PteCodec.advance(pte, i));
        }
    }

    /** {@code clear_full_ptes}: clears {@code count} PTEs, which may be part of a block. */
    default void clearAll(int mm, int va, int count) {
        for (int i = 0; i < count; i++) {
            set(mm, va + i, PteCodec.NONE);
        }
    }

    /** {@code wrprotect_ptes}: write-protects {@code count} present PTEs, which may be part of a block. */
    default void wrprotectAll(int mm, int va, int count) {
        for (int i = 0; i < count; i++) {
            set(mm, va + i, PteCodec.wrprotect(get(mm, va + i)));
        }
    }

    /** {@code ptep_set_access_flags}: makes the PTE of the same page young, dirty or writable. */
    default void setAccessFlags(int mm, int va, long pte) {
        set(mm, va, pte);
    }

    /** {@code ptep_clear_flush_young}: makes a present PTE old. The others of its block may become old too. */
    default void clearYoung(int mm, int va) {
        set(mm, va, PteCodec.mkOld(get(mm, va)));
    }
}
