package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.monitor.HardwareEvent.PteWritten;
import dev.pagetwin.spec.monitor.HardwareEvent.Translation;
import dev.pagetwin.spec.monitor.MmuEvent.Entry;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;

/** TLBs never hold a wrong translation, and every contpte block is well formed. */
final class TlbMonitors {
    static final Monitor BREAK_BEFORE_MAKE = ofNewPtes(MmuRule.BREAK_BEFORE_MAKE, unused -> true);
    static final Monitor BLOCK_FLUSHED_BEFORE_SET =
            ofNewPtes(MmuRule.BLOCK_FLUSHED_BEFORE_SET, Translation::contiguous);

    static final Monitor DIRTY_FOR_HARDWARE = new Monitor(MmuRule.DIRTY_FOR_HARDWARE, (before, events, checks) -> {
        for (HardwareEvent event : events) {
            if (event instanceof PteWritten written) {
                Translation now = written.now();
                if (now != null && now.writable() && now.dirty()) {
                    checks.expect(now.writes(), written.va());
                }
            }
        }
    });

    /** A flush that is deferred to the caller counts as part of the step. */
    static final Monitor NO_STALE_TRANSLATION = new Monitor(MmuRule.NO_STALE_TRANSLATION, (before, events, checks) -> {
        int block = before.bounds().contPtes();
        List<Breach> breaches = ModelTlbs.breaches(MmuRule.NO_STALE_TRANSLATION, events, before.bounds());
        Set<Entry> checked = new HashSet<>();
        for (HardwareEvent event : events) {
            if (event instanceof PteWritten written) {
                Entry entry = ModelTlbs.stored(written, block).entry();
                if (checked.add(entry)) {
                    checks.expect(
                            breaches.isEmpty()
                                    || breaches.stream()
                                            .noneMatch(breach ->
                                                    breach.store().entry().equals(entry)),
                            written.va());
                }
            }
        }
    });

    /**
     * An access that hits the TLB sets no access flag. On arm64, all aging that the model has ends with a flush: {@code
     * folio_referenced}, {@code MADV_COLD} and {@code MADV_FREE}. The PTEs of a contpte block share the flag, so a
     * flush of any of them is enough.
     */
    static final Monitor AGED_PTE_IS_FLUSHED = new Monitor(
            "AgedPteIsFlushed",
            "A step that makes a valid PTE old flushes it afterwards.",
            new Rationale(
                    "the comment in __ptep_clear_flush_young()",
                    "accesses to {0} leave its PTE old, so reclaim may evict a page in use"),
            KernelCheck.none("MGLRU, DAMON and idle page tracking omit this flush on purpose"),
            (before, events, checks) -> {
                int block = before.bounds().contPtes();
                for (int i = 0; i < events.size(); i++) {
                    if (events.get(i) instanceof PteWritten aged && agesEntry(aged, events.subList(i, events.size()))) {
                        int first = aged.va().index() & -block;
                        boolean flushed = events.subList(i, events.size()).stream()
                                .anyMatch(later -> later instanceof HardwareEvent.Flushed flush
                                        && flush.agents().contains(Agent.OTHER_CPU)
                                        && flush.overlaps(aged.mm(), first, block));
                        checks.expect(flushed, aged.va());
                    }
                }
            });

    private TlbMonitors() {}

    /** Whether a write replaces a young entry, and the next valid one is old. {@code rest} begins with that write. */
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

    /** The monitor of a rule that a PTE breaks by being set too early. */
    private static Monitor ofNewPtes(MmuRule rule, Predicate<Translation> applies) {
        return new Monitor(rule, (before, events, checks) -> {
            int block = before.bounds().contPtes();
            List<Breach> breaches = null;
            for (HardwareEvent event : events) {
                if (event instanceof PteWritten written) {
                    Translation now = written.now();
                    if (now != null && applies.test(now)) {
                        if (breaches == null) {
                            breaches = ModelTlbs.breaches(rule, events, before.bounds());
                        }
                        checks.expect(
                                breaches.isEmpty()
                                        || breaches.stream()
                                                .noneMatch(breach -> Objects.equals(
                                                        ModelTlbs.stored(written, block), breach.other())),
                                written.va());
                    }
                }
            }
        });
    }
}
