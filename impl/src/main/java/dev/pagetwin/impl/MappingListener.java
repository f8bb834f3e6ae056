package dev.pagetwin.impl;

import dev.pagetwin.spec.id.PfnNo;
import dev.pagetwin.spec.id.VpnNo;

/** Keeps the reverse map that the kernel lacks. It hears how PTEs come to map a page, and not how they stop. */
public interface MappingListener {
    /** The mapcount includes the new PTE, which is not written yet. The fast loop of fork does not call this. */
    void mapping(@PfnNo int frame, int mm, @VpnNo int va);

    /** mremap has moved PTEs into this range. */
    void moved(int mm, @VpnNo int to, int pages);

    void forkBegun(int parent, int child);

    void forkEnded(int parent, int child);

    void exited(int mm);
}
