package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.monitor.HardwareEvent.Flushed;
import dev.pagetwin.spec.monitor.HardwareEvent.PteWritten;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * After a step, every translation that a TLB may hold matches the PTE.
 *
 * <p>A flush that is deferred to the caller counts as part of the step.
 */
public final class NoStaleTranslation implements Monitor {
    @Override
    public String sentence() {
        return "After a step, every translation that a TLB may hold matches the PTE.";
    }

    @Override
    public String harm() {
        return "an access to {0} uses a stale TLB entry";
    }

    @Override
    public void judge(Machine before, List<HardwareEvent> events, Checks checks) {
        List<Tlb> tlbs = Tlb.each(before.bounds());
        for (HardwareEvent event : events) {
            if (event instanceof PteWritten written) {
                tlbs.forEach(tlb -> tlb.write(written));
            } else if (event instanceof Flushed flushed) {
                tlbs.forEach(tlb -> tlb.flush(flushed));
            }
        }
        Map<Tlb.Place, Boolean> fresh = new LinkedHashMap<>();
        tlbs.forEach(tlb -> tlb.judge((place, one) -> fresh.merge(place, one, Boolean::logicalAnd)));
        fresh.forEach((place, all) -> checks.expect(all, place.va()));
    }
}
