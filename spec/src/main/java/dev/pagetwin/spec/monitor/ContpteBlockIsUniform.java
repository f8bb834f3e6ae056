package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.monitor.HardwareEvent.BlockAfterStep;
import java.util.List;

/**
 * The PTEs of a contpte block have the same permissions and memory type.
 *
 * <p>Dirty bits may differ: hardware sets any one of them for the whole folio.
 */
public final class ContpteBlockIsUniform implements Monitor {
    @Override
    public String sentence() {
        return "The PTEs of a contpte block have the same permissions and memory type.";
    }

    @Override
    public String harm() {
        return "an access to the contpte block at {0} may get the wrong permissions";
    }

    @Override
    public void judge(Machine before, List<HardwareEvent> events, Checks checks) {
        for (HardwareEvent event : events) {
            if (event instanceof BlockAfterStep block && block.contiguous()) {
                checks.expect(alike(block), block.first());
            }
        }
    }

    private static boolean alike(BlockAfterStep block) {
        return block.valid().stream()
                        .map(one -> List.of(one.writable(), one.tagged()))
                        .distinct()
                        .count()
                == 1;
    }
}
