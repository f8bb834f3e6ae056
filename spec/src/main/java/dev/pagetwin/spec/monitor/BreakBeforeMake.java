package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.monitor.HardwareEvent.Flushed;
import dev.pagetwin.spec.monitor.HardwareEvent.PteWritten;
import java.util.List;

/**
 * Break-before-make: a PTE is cleared and flushed before its page or mapping size changes.
 *
 * <p>Otherwise a TLB holds two translations of one address, and may use either or raise a conflict abort.
 */
public final class BreakBeforeMake implements Monitor {
    @Override
    public String sentence() {
        return "A PTE is cleared and flushed before its page or mapping size changes.";
    }

    @Override
    public String harm() {
        return "an access to {0} may reach the old or the new page, or abort";
    }

    @Override
    public void judge(Machine before, List<HardwareEvent> events, Checks checks) {
        List<Tlb> tlbs = Tlb.each(before.bounds());
        for (HardwareEvent event : events) {
            if (event instanceof PteWritten written) {
                boolean compatible = true;
                for (Tlb tlb : tlbs) {
                    compatible &= tlb.write(written);
                }
                if (written.now() != null) {
                    checks.expect(compatible, written.va());
                }
            } else if (event instanceof Flushed flushed) {
                tlbs.forEach(tlb -> tlb.flush(flushed));
            }
        }
    }
}
