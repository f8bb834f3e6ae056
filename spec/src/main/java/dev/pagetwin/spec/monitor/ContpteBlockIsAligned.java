package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.monitor.HardwareEvent.BlockAfterStep;
import java.util.List;

/**
 * A contpte block maps consecutive, naturally aligned frames.
 *
 * <p>The hardware reads one PFN and derives the others from the address.
 */
public final class ContpteBlockIsAligned implements Monitor {
    @Override
    public String sentence() {
        return "A contpte block maps consecutive, naturally aligned frames.";
    }

    @Override
    public String harm() {
        return "an access to the contpte block at {0} may reach the wrong page";
    }

    @Override
    public void judge(Machine before, List<HardwareEvent> events, Checks checks) {
        for (HardwareEvent event : events) {
            if (event instanceof BlockAfterStep block && block.contiguous()) {
                checks.expect(aligned(block), block.first());
            }
        }
    }

    private static boolean aligned(BlockAfterStep block) {
        int size = block.entries().size();
        int start = -1;
        for (int i = 0; i < size; i++) {
            HardwareEvent.Translation one = block.entries().get(i);
            if (one != null) {
                int from = one.page().index() - i;
                if (from % size != 0 || (start >= 0 && from != start)) {
                    return false;
                }
                start = from;
            }
        }
        return true;
    }
}
