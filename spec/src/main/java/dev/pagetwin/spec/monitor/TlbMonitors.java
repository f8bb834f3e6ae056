package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.monitor.HardwareEvent.PteWritten;
import dev.pagetwin.spec.monitor.HardwareEvent.Translation;
import dev.pagetwin.spec.monitor.MmuEvent.Entry;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Checks that a step of the model flushes the TLB where it must. Each check is a {@link Monitor}: a rule about the
 * {@code events} of one step, here the PTEs that the step has written and the ranges that it has flushed.
 *
 * <p>For the rules about stale TLB entries, {@link ModelTlbs} finds the violations ({@link Breach}). The monitor then
 * calls {@code checks.expect(holds, address)} for every PTE to which the rule applies, and not just for the violations,
 * so that the coverage report shows how often the rule was tested. A <em>contpte block</em> is an aligned group of
 * {@code contPtes} PTEs that a TLB may hold as one entry.
 */
final class TlbMonitors {
    /** Before a PTE maps another page, or a mapping of another size, the old PTE is cleared and flushed. */
    static final Monitor BREAK_BEFORE_MAKE = forNewPtes(MmuRule.BREAK_BEFORE_MAKE, unused -> true);

    /** A contpte block that was cleared is flushed before it is set with other permissions. */
    static final Monitor BLOCK_FLUSHED_BEFORE_SET =
            forNewPtes(MmuRule.BLOCK_FLUSHED_BEFORE_SET, Translation::contiguous);

    /** A writable PTE that software has made dirty lets hardware write without a fault. */
    static final Monitor DIRTY_FOR_HARDWARE =
            new Monitor(MmuRule.DIRTY_FOR_HARDWARE, TlbMonitors::checkDirtyForHardware);

    /**
     * Every changed PTE is flushed by the end of the step. In batched unmapping, the kernel leaves the flush to its
     * caller; the model counts that flush as part of the step.
     */
    static final Monitor NO_STALE_TRANSLATION =
            new Monitor(MmuRule.NO_STALE_TRANSLATION, TlbMonitors::checkNoStaleTranslation);

    /**
     * To <em>age</em> a PTE is to clear its access flag, which makes it <em>old</em>. An access that hits the TLB does
     * not set the flag again, so an aged PTE must be flushed. The model ages PTEs only in {@code folio_referenced},
     * {@code MADV_COLD} and {@code MADV_FREE}, and on arm64 all three flush. The PTEs of a contpte block share the
     * flag, so a flush of any of them is enough.
     */
    static final Monitor AGED_PTE_IS_FLUSHED = new Monitor(
            "AgedPteIsFlushed",
            "A step that makes a valid PTE old flushes it afterwards.",
            new Rationale(
                    "the comment in __ptep_clear_flush_young()",
                    "accesses to {0} leave its PTE old, so reclaim may evict a page in use"),
            KernelCheck.none("MGLRU, DAMON and idle page tracking omit this flush on purpose"),
            TlbMonitors::checkAgedPtesAreFlushed);

    private TlbMonitors() {}

    private static void checkDirtyForHardware(Monitor.Context before, List<HardwareEvent> events, Checks checks) {
        for (HardwareEvent event : events) {
            if (event instanceof PteWritten written) {
                Translation now = written.now();
                if (now != null && now.writable() && now.dirty()) {
                    // writable() is the permission in software, and writes() the one that hardware sees.
                    checks.expect(now.writes(), written.va());
                }
            }
        }
    }

    /** Makes one check for each entry that the step has written, however often it wrote that entry. */
    private static void checkNoStaleTranslation(Monitor.Context before, List<HardwareEvent> events, Checks checks) {
        int contPtes = before.bounds().contPtes();
        List<Breach> breaches = ModelTlbs.breaches(MmuRule.NO_STALE_TRANSLATION, events, before.bounds());
        Set<Entry> checked = new HashSet<>();
        for (HardwareEvent event : events) {
            if (event instanceof PteWritten written) {
                Entry entry = ModelTlbs.stored(written, contPtes).entry();
                if (checked.add(entry)) {
                    checks.expect(!isLeftStale(entry, breaches), written.va());
                }
            }
        }
    }

    private static boolean isLeftStale(Entry entry, List<Breach> breaches) {
        for (Breach breach : breaches) {
            if (breach.store().entry().equals(entry)) {
                return true;
            }
        }
        return false;
    }

    private static void checkAgedPtesAreFlushed(Monitor.Context before, List<HardwareEvent> events, Checks checks) {
        int contPtes = before.bounds().contPtes();
        for (int i = 0; i < events.size(); i++) {
            if (events.get(i) instanceof PteWritten written) {
                List<HardwareEvent> rest = events.subList(i, events.size());
                if (agesEntry(written, rest)) {
                    checks.expect(flushesBlockOf(written, contPtes, rest), written.va());
                }
            }
        }
    }

    /** Whether one of the events flushes a PTE of the written PTE's contpte block, on the other CPUs too. */
    private static boolean flushesBlockOf(PteWritten written, int contPtes, List<HardwareEvent> events) {
        // Round down to the first page of the block.
        int blockStart = written.va().index() / contPtes * contPtes;
        return events.stream()
                .anyMatch(event -> event instanceof HardwareEvent.Flushed flush
                        && flush.agents().contains(Agent.OTHER_CPU)
                        && flush.overlaps(written.mm(), blockStart, contPtes));
    }

    /** Whether one of the violations says that this write came before the old entry was flushed. */
    private static boolean cameTooEarly(PteWritten written, int contPtes, List<Breach> breaches) {
        for (Breach breach : breaches) {
            // other() is the event that came too early, in the form that ModelTlbs gives to the model's writes.
            if (Objects.equals(ModelTlbs.stored(written, contPtes), breach.other())) {
                return true;
            }
        }
        return false;
    }

    /**
     * Whether the write makes a young PTE old. The step may clear the PTE first and set it later, so this looks for the
     * next valid value of the PTE in {@code rest}, the events from this write on.
     */
    private static boolean agesEntry(PteWritten write, List<HardwareEvent> rest) {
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

    /**
     * Returns the monitor of a rule that is broken by installing a PTE before an earlier one is flushed.
     *
     * @param applies selects the new PTEs that the rule is about
     */
    private static Monitor forNewPtes(MmuRule rule, Predicate<Translation> applies) {
        return new Monitor(rule, (before, events, checks) -> {
            int contPtes = before.bounds().contPtes();
            // Computed on first use, since most steps install no such PTE.
            List<Breach> breaches = null;
            for (HardwareEvent event : events) {
                if (event instanceof PteWritten written) {
                    Translation now = written.now();
                    if (now != null && applies.test(now)) {
                        if (breaches == null) {
                            breaches = ModelTlbs.breaches(rule, events, before.bounds());
                        }
                        checks.expect(!cameTooEarly(written, contPtes, breaches), written.va());
                    }
                }
            }
        });
    }
}
