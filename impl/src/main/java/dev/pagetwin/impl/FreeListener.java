package dev.pagetwin.impl;

import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.SlotNo;

/**
 * Keeps the free lists that the kernel lacks. It names each frame and slot that a step allocates, so it needs to hear
 * only of what the kernel decides.
 */
public interface FreeListener {
    void folioAllocated(@PfnNo int head);

    /** A large folio has lost a mapping, so a split might now free some of its pages. */
    void largeFolioUnmapped(@PfnNo int head);

    void frameFreed(@PfnNo int frame);

    void slotFreed(@SlotNo int slot);

    /** The block of tag storage that starts at this frame gets its first user. */
    void blockReserved(@PfnNo int block);

    /** The block loses its last user. A design may keep it until the kernel allocates one of its frames. */
    void blockReleased(@PfnNo int block);
}
