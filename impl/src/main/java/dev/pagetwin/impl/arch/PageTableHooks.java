package dev.pagetwin.impl.arch;

import dev.pagetwin.impl.mm.PteCodec;
import org.apiguardian.api.API;

/**
 * The PTE accessors that core mm calls, as hooks for trying out a version of arm64's contpte code. Such a version is
 * called a <em>design</em>. contpte lets an aligned block of PTEs share one TLB entry. The design chooses when to
 * <em>fold</em> a block, which sets {@code PTE_CONT} in its PTEs. Hardware may set the young or dirty bit in any PTE of
 * a folded block. It may do so at any time, even while a hook runs.
 *
 * <p>The accessors are those of Linux 7.3, and all but {@link #getLockless} run under the page table lock. After each
 * hook that writes, core mm flushes the TLB for the PTEs that it passed to the hook. The design must do any other flush
 * itself. The model writes PMD mappings itself, as one PTE value for each page, and reads them with {@link #get}.
 *
 * <p>{@code mm} is the number of an address space, and {@code va} a virtual page number. Decode and change PTEs with
 * {@link PteCodec}.
 */
@API(status = API.Status.MAINTAINED, since = "1.1")
public interface PageTableHooks extends DesignHooks {
    /** Supplies the kernel services. Called once, before any other hook. */
    void attach(PageTableEnv env);

    /**
     * {@code ptep_get}: returns the PTE, with the young and dirty bits of all PTEs of its block if that is folded. The
     * result may have {@code PTE_CONT}. Must change nothing.
     */
    long get(int mm, int va);

    /**
     * {@code ptep_get_lockless}: like {@link #get}, but GUP-fast calls it without the lock, while other hooks run. It
     * may retry. It may also give up and return {@link PteCodec#NONE}, after which the caller takes the lock. It must
     * not return the young or dirty bit of another mapping, and must change nothing.
     */
    default long getLockless(int mm, int va) {
        return PteCodec.NONE;
    }

    /** {@code ptep_get_and_clear}: clears a present PTE. Returns its last value, as {@link #get} would report it. */
    long getAndClear(int mm, int va);

    /**
     * {@code set_pte_at} and {@code pte_clear}: writes a PTE of any kind. The old PTE is not present. In mremap and
     * fork, {@code pte} is what {@link #get} returned for another PTE, so it may still have {@code PTE_CONT}.
     */
    void set(int mm, int va, long pte);

    /**
     * {@code set_ptes}: maps {@code count} consecutive pages of one folio at empty PTEs. {@code pte} is the PTE for the
     * first page. In mremap, fork and mprotect it comes from other PTEs, so it may still have {@code PTE_CONT}.
     */
    default void setAll(int mm, int va, long pte, int count) {
        for (int i = 0; i < count; i++) {
            set(mm, va + i, PteCodec.advance(pte, i));
        }
    }

    /**
     * {@code get_and_clear_full_ptes}: clears {@code count} present PTEs, which may be part of a block. Returns the
     * first PTE, with the young and dirty bits of all of them.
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

    /**
     * {@code ptep_set_access_flags}: replaces a PTE with {@code pte}, which only adds young, dirty or writable. It
     * comes from {@link #get}, so it may still have {@code PTE_CONT}.
     */
    default void setAccessFlags(int mm, int va, long pte) {
        set(mm, va, PteCodec.withFlagsOf(pte, getAndClear(mm, va)));
    }

    /**
     * {@code clear_flush_young_ptes}: makes {@code count} present PTEs of one folio old. They may be part of a block,
     * whose other PTEs may become old too.
     *
     * @return whether any of the PTEs was young just before it was made old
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
     * @param clean true if the PTEs also become clean, as for {@code MADV_FREE}. False if they must keep their dirty
     *     bits, as for {@code MADV_COLD}
     * @return true if the design has done the work. After false, which is the default, the model changes the PTEs
     *     itself and leaves blocks folded
     */
    default boolean clearYoungDirtyAll(int mm, int va, int count, boolean clean) {
        return false;
    }

    /**
     * {@code modify_prot_start_ptes}: begins an mprotect of {@code count} present PTEs of one folio, which may be part
     * of a block. Returns the first PTE, with the young and dirty bits of all of them. Hardware may set these bits
     * until {@link #modifyProtCommit}, and they must not be lost. The default prevents such updates by clearing the
     * PTEs.
     */
    default long modifyProtStart(int mm, int va, int count) {
        return count == 1 ? getAndClear(mm, va) : getAndClearAll(mm, va, count);
    }

    /**
     * {@code modify_prot_commit_ptes}: gives {@code count} PTEs their new protection, after {@link #modifyProtStart}.
     * If only some of the pages may become writable, core mm commits the range in several parts.
     *
     * @param oldPte the old value of the PTE at {@code va}, from the result of {@link #modifyProtStart}
     * @param newPte the new value of that PTE
     */
    default void modifyProtCommit(int mm, int va, long oldPte, long newPte, int count) {
        if (count == 1) {
            set(mm, va, newPte);
        } else {
            setAll(mm, va, newPte, count);
        }
    }
}
