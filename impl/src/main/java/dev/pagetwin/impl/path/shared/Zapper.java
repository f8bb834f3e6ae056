package dev.pagetwin.impl.path.shared;

import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;
import dev.pagetwin.spec.id.VpnNo;
import dev.pagetwin.spec.id.ZapReason;

/**
 * Clears PTEs and releases what they refer to, for the paths of all chapters. They reach {@code vma.Zap} through
 * {@link Core#zap}, so that a seeded bug in it affects them all.
 */
public interface Zapper {
    /** Starts zapping a range. munmap and exit remove its VMAs immediately; {@code MADV_DONTNEED} keeps them. */
    void begin(int mm, @VpnNo int first, @VpnNo int last, ZapReason reason);

    /** One step of the call that {@link #begin} started: zaps the first populated PTE or PMD of the range. */
    long zap(int mm);

    /** Ends the call if its range is empty. If the call is an exit, also removes the address space. */
    void finishIfDone(int mm);

    /** Zaps the PTE or the whole PMD mapping at {@code va}. */
    void zapPteOrPmd(int mm, @VpnNo int va, ZapReason reason);

    /** Drops the mapping and the reference of a present PTE that the caller has cleared. */
    void zapPresent(long pte, @PfnNo int pfn);

    /** {@code free_swap_and_cache}: decrements the swap count and, at zero, uncaches an idle, unmapped page. */
    void freeSwapAndCache(@SlotNo int slot);
}
