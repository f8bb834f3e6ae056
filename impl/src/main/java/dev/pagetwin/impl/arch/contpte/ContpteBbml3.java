package dev.pagetwin.impl.arch.contpte;

import dev.pagetwin.impl.Geometry;
import dev.pagetwin.impl.arch.ArchHooks;
import dev.pagetwin.impl.page.Frames;
import dev.pagetwin.spec.id.Cpu;

/**
 * contpte as of Linux 6.17: on a CPU with break-before-make level 3, a fold or an unfold leaves out the TLB flush. A
 * TLB may then hold entries for both the block and a single page. That is safe, because they translate alike, and the
 * flush for the next change of a page removes all entries for that page.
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

    /** Flushes only this CPU. The new flags only allow more, so another CPU takes at most a spurious fault. */
    @Override
    protected void flushAfterSettingFlags(int mm, int va) {
        reportLocalFlush(mm, blockStart(va), ptesPerContBlock());
    }
}
