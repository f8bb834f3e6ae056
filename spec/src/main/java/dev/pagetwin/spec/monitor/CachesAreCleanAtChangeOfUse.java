package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Caches are invalidated when a tag storage block switches between data and tags.
 *
 * <p>Data and tag cache lines for the same memory are not coherent, so a late writeback corrupts the new content. The
 * invalidation must be in the same step as the switch.
 */
public final class CachesAreCleanAtChangeOfUse implements Monitor {
    @Override
    public String sentence() {
        return "Caches are invalidated when a tag storage block switches between data and tags.";
    }

    @Override
    public String harm() {
        return "stale cache lines of block {0} overwrite its new content";
    }

    @Override
    public void judge(Machine before, List<HardwareEvent> events, Checks checks) {
        Set<HardwareEvent> seen = new HashSet<>();
        for (HardwareEvent event : events) {
            if (event instanceof HardwareEvent.BlockReserved taken) {
                checks.expect(seen.contains(new HardwareEvent.DataInvalidated(taken.block())), taken.block());
            } else if (event instanceof HardwareEvent.StorageFreed freed) {
                checks.expect(seen.contains(new HardwareEvent.TagsInvalidated(freed.page())), freed.page());
            }
            seen.add(event);
        }
    }
}
