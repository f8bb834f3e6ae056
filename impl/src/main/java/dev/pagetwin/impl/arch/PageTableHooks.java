package dev.pagetwin.impl.arch;

import dev.pagetwin.impl.mm.PteCodec;
import org.apiguardian.api.API;

/**
 * An implementation (a <em>design</em>) of contpte, arm64's mapping of an aligned block of PTEs by one TLB entry. The
 * hooks are the PTE accessors that core mm calls, under the page table lock. The design chooses when a block has
 * {@code PTE_CONT}. Decode and change PTEs with {@link PteCodec}.
 *
 * <p>After each call that writes, core mm flushes the TLB for the PTEs that it has passed to the call. The design must
 * do any other flush itself. Hardware may record an access to a block in any PTE of the block. It may do so at any
 * time, even between two PTE accesses of one hook. The accessors are those of Linux 7.3. The model itself writes PMD
 * mappings.
 */
@API(status = API.Status.MAINTAINED, since = "1.1")
public interface PageTableHooks extends DesignHooks {
    /** Supplies the kernel services. Called once, before any other hook. */
    void attach(PageTableEnv env);

    /** {@code ptep_get}: the PTE, young or dirty if its block is. It may have {@code PTE_CONT}. Must change nothing. */
    long get(int mm, int va);

    /**
     * {@code ptep_get_lockless}, as GUP-fast calls it while other hooks run. It may retry, and may return
     * {@link PteCodec#NONE}, after which the caller takes the lock. It must not return flags of another mapping, and
     * must change nothing.
     */
    default long getLockless(int mm, int va) {
        return PteCodec.NONE;
    }

    /** {@code ptep_get_and_clear}: clears a present PTE, and returns what {@link #get} would have at that moment. */
    long getAndClear(int mm, int va);

    /**
     * {@code set_pte_at} and {@code pte_clear}: writes a PTE of any kind over one that is not present.
     * Core mm may pass on what {@link #get} returned for
     * another address, as mremap and fork do.
     */
    void set(int mm, int va, long pte);

    /** {@code set_ptes}: maps {@code count} consecutive pages of one folio at empty PTEs. {@code pte} is the first. */
    default void setAll(int mm, int va, long pte, int count) {
        for (int i = 0; i < count; i++) {
            set(mm, va + i, PteCodec.advance(pte, i));
        }
    }

    /**
     * {@code get_and_clear_full_ptes}: clears {@code count} present PTEs, which may be part of a block. Returns the
     * first, with the flags of all.
     */
    default long getAndClearAll(int mm, int va, int count) {
        long first = getAndClear(mm, va);
        for (int i = 1; i < count; i++) {
            first = PteCodec.withFlagsOf(first, getAndClear(mm, va + i));
        }
        return first;
    }

    /** {@code wrprotect_ptes}: write-protects {@code count} present PTEs, which may be part of a block. */
    default void wrprotectAll(int mm, int va, int count) {
        for (int i = 0; i < count; i++) {
            set(mm, va + i, PteCodec.wrprotect(getAndClear(mm, va + i)));
        }
    }

    /** {@code ptep_set_access_flags}: makes the PTE of the same page young, dirty or writable. */
    default void setAccessFlags(int mm, int va, long pte) {
        set(mm, va, PteCodec.withFlagsOf(pte, getAndClear(mm, va)));
    }

    /**
     * {@code clear_flush_young_ptes}: makes {@code count} present PTEs of one folio old. They may be part of a block,
     * whose other PTEs may become old too.
     *
     * @return whether any was young at the moment when it was made old
     */
    default boolean clearYoungAll(int mm, int va, int count) {
        boolean wasYoung = false;
        for (int i = 0; i < count; i++) {
            long pte = getAndClear(mm, va + i);
            wasYoung |= PteCodec.isYoung(pte);
            set(mm, va + i, PteCodec.mkOld(pte));
        }
        return wasYoung;
    }

    /**
     * {@code clear_young_dirty_ptes}: makes the {@code count} present PTEs of a whole large folio old.
     *
     * @param clean whether they also become clean, as for {@code MADV_FREE}. If not, as for {@code MADV_COLD}, no dirty
     *     bit may be lost
     * @return false to leave this to the model, as the default does. The model changes the PTEs in place, so that
     *     blocks stay folded
     */
    default boolean clearYoungDirtyAll(int mm, int va, int count, boolean clean) {
        return false;
    }

    /**
     * {@code modify_prot_start_ptes}: begins an mprotect of {@code count} present PTEs of one folio, which may be part
     * of a block. Returns the first, with the flags of all. No flag that hardware sets before {@link #modifyProtCommit}
     * may be lost, so the default clears the PTEs.
     */
    default long modifyProtStart(int mm, int va, int count) {
        return count == 1 ? getAndClear(mm, va) : getAndClearAll(mm, va, count);
    }

    /**
     * {@code modify_prot_commit_ptes}: gives {@code count} of those PTEs their new protection. If only some pages may
     * become writable, one start has several commits.
     *
     * @param oldPte the first of these PTEs, as the start has returned it
     * @param newPte its new value
     */
    default void modifyProtCommit(int mm, int va, long oldPte, long newPte, int count) {
        if (count == 1) {
            set(mm, va, newPte);
        } else {
            setAll(mm, va, newPte, count);
        }
    }
}
