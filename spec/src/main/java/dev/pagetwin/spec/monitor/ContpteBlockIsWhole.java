package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.monitor.HardwareEvent.BlockAfterStep;
import java.util.List;

/**
 * If one PTE of a block has {@code PTE_CONT}, all do.
 *
 * <p>The hardware may use any of them for any page of the block, so a missing or different PTE makes accesses
 * unpredictable.
 */
public final class ContpteBlockIsWhole implements Monitor {
    @Override
    public String sentence() {
        return "If one PTE of a block has PTE_CONT, all do.";
    }

    @Override
    public String harm() {
        return "an access to the contpte block at {0} may reach an unmapped page";
    }

    @Override
    public void judge(Machine before, List<HardwareEvent> events, Checks checks) {
        for (HardwareEvent event : events) {
            if (event instanceof BlockAfterStep block && block.contiguous()) {
                checks.expect(block.entries().stream().allMatch(one -> one != null && one.contiguous()), block.first());
            }
        }
    }
}
