package dev.pagetwin.impl.arch.contpte;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.page.Frames;
import dev.pagetwin.spec.id.Cpu;

/**
 * contpte as since Linux 6.17: on a CPU that allows it, a fold or an unfold leaves out the flush. A TLB may then hold
 * entries of both sizes, but they translate alike, and the flush for the next change of a page removes all entries for
 * that page.
 */
public class ContpteBbml3 extends ContpteTables {
    public ContpteBbml3(Geometry geometry, Frames frames, ArchHooks arch) {
        super(geometry, frames, arch);
    }

    @Override
    protected void flushBlock(int mm, int first) {
        if (!allowsTwoSizes()) {
            super.flushBlock(mm, first);
        }
    }

    protected boolean allowsTwoSizes() {
        return cpu().bbmLevel() >= Cpu.BBM_WITHOUT_ABORTS;
    }

    /** The new flags only allow more, so another CPU takes at most a spurious fault. */
    @Override
    protected void flushFlags(int mm, int va) {
        flushedLocally(mm, first(va), block());
    }
}
