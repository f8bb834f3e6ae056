package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.monitor.HardwareEvent.BlockAfterStep;
import java.util.List;

/**
 * A contpte block maps pages of one folio.
 *
 * <p>Its access and dirty flags are only meaningful per folio.
 */
public final class ContpteBlockIsOneFolio implements Monitor {
    @Override
    public String sentence() {
        return "A contpte block maps pages of one folio.";
    }

    @Override
    public void judge(Machine before, List<HardwareEvent> events, Checks checks) {
        for (HardwareEvent event : events) {
            if (event instanceof BlockAfterStep block && block.contiguous()) {
                checks.expect(block.folios().size() == 1, block.first());
            }
        }
    }
}
