package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.monitor.HardwareEvent.PteWritten;
import dev.pagetwin.spec.monitor.HardwareEvent.Translation;
import java.util.List;

/**
 * The check of {@link TlbMonitors#AGED_PTE_IS_FLUSHED}. Aging clears a PTE's access flag, and an access that hits the
 * TLB does not set it again. The model ages PTEs only in {@code folio_referenced}, {@code MADV_COLD} and
 * {@code MADV_FREE}, which flush on arm64. With MGLRU, {@code folio_referenced} does not: Linux then accepts that a
 * page in use may look idle.
 *
 * <p>The PTEs of a contpte block share the flag, so a flush of any of them is enough.
 */
final class AgedPtes {
    private AgedPtes() {}

    static void checkAreFlushed(Monitor.Context before, List<HardwareEvent> events, Checks checks) {
        int contPtes = before.bounds().contPtes();
        for (int i = 0; i < events.size(); i++) {
            if (events.get(i) instanceof PteWritten written) {
                List<HardwareEvent> rest = events.subList(i, events.size());
                if (makesPteOld(written, rest)) {
                    checks.expect(flushesBlockOf(written, contPtes, rest), written.va());
                }
            }
        }
    }

    /**
     * Whether the write makes a young PTE old. The step may clear the PTE first and set it later, so this looks for the
     * next valid value of the PTE in {@code rest}, the events from this write on.
     */
    private static boolean makesPteOld(PteWritten write, List<HardwareEvent> rest) {
        Translation was = write.was();
        if (was == null || !was.young()) {
            return false;
        }
        for (HardwareEvent event : rest) {
            if (event instanceof PteWritten next
                    && next.va().equals(write.va())
                    && next.mm().equals(write.mm())) {
                Translation now = next.now();
                if (now != null) {
                    return !now.young();
                }
            }
        }
        return false;
    }

    private static boolean flushesBlockOf(PteWritten written, int contPtes, List<HardwareEvent> events) {
        int page = written.va().index();
        int blockStart = page - page % contPtes;
        return events.stream()
                .anyMatch(event -> event instanceof HardwareEvent.Flushed flush
                        && flush.agents().contains(Agent.OTHER_CPU)
                        && flush.overlaps(written.mm(), blockStart, contPtes));
    }
}
