package dev.pagetwin.spec.monitor;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.monitor.HardwareEvent.PteWritten;
import dev.pagetwin.spec.monitor.HardwareEvent.Translation;
import dev.pagetwin.spec.monitor.MmuEvent.Entry;
import dev.pagetwin.spec.monitor.Rationale.Subject;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * Checks that a step of the model flushes the TLB where it must. A monitor makes a check for every PTE to which its
 * rule applies, not just for the violations, so that the coverage report shows how often the rule was tested.
 */
final class TlbMonitors {
    /** Before a PTE maps another page, or a mapping of another size, the old PTE is cleared and flushed. */
    static final Monitor BREAK_BEFORE_MAKE = new Monitor(MmuRule.BREAK_BEFORE_MAKE, TlbMonitors::checkBreakBeforeMake);

    /** A contpte block that was cleared is flushed before it is set with other permissions. */
    static final Monitor BLOCK_FLUSHED_BEFORE_SET =
            new Monitor(MmuRule.BLOCK_FLUSHED_BEFORE_SET, TlbMonitors::checkBlockFlushedBeforeSet);

    /** A writable PTE that software has made dirty lets hardware write without a fault. */
    static final Monitor DIRTY_FOR_HARDWARE =
            new Monitor(MmuRule.DIRTY_FOR_HARDWARE, TlbMonitors::checkDirtyForHardware);

    /**
     * Every changed PTE is flushed by the end of the step, unless its old value is harmless in a TLB. In batched
     * unmapping, the kernel leaves the flush to its caller; the model counts that flush as part of the step.
     */
    static final Monitor NO_STALE_TRANSLATION =
            new Monitor(MmuRule.NO_STALE_TRANSLATION, TlbMonitors::checkNoStaleTranslation);

    /** A PTE whose access flag is cleared is flushed afterwards. */
    static final Monitor AGED_PTE_IS_FLUSHED = new Monitor(
            "AgedPteIsFlushed",
            "A step that makes a valid PTE old flushes it afterwards.",
            new Rationale(
                    "the comment in __ptep_clear_flush_young()",
                    Subject.ADDRESS,
                    "accesses to {0} leave its PTE old",
                    "reclaim may evict a page in use"),
            KernelCheck.none("MGLRU, DAMON and idle page tracking omit this flush on purpose"),
            AgedPtes::checkAreFlushed);

    private TlbMonitors() {}

    private static void checkBreakBeforeMake(Monitor.Context before, List<HardwareEvent> events, Checks checks) {
        checkSetAfterFlush(MmuRule.BREAK_BEFORE_MAKE, /* onlyContpte= */ false, before.bounds(), events, checks);
    }

    private static void checkBlockFlushedBeforeSet(Monitor.Context before, List<HardwareEvent> events, Checks checks) {
        checkSetAfterFlush(MmuRule.BLOCK_FLUSHED_BEFORE_SET, /* onlyContpte= */ true, before.bounds(), events, checks);
    }

    /**
     * Checks a rule that is broken by installing a valid PTE before the old one is flushed.
     *
     * @param onlyContpte whether the rule applies only to new PTEs that have {@code PTE_CONT}
     */
    private static void checkSetAfterFlush(
            MmuRule rule, boolean onlyContpte, Bounds bounds, List<HardwareEvent> events, Checks checks) {
        List<Breach> breaches = null; // computed on first use, since most steps install no such PTE
        for (HardwareEvent event : events) {
            if (event instanceof PteWritten written && installsValidPte(written, onlyContpte)) {
                if (breaches == null) {
                    breaches = ModelTlbs.breaches(rule, events, bounds);
                }
                checks.expect(!cameTooEarly(written, bounds.contPtes(), breaches), written.va());
            }
        }
    }

    private static boolean installsValidPte(PteWritten written, boolean onlyContpte) {
        Translation now = written.now();
        return now != null && (!onlyContpte || now.contiguous());
    }

    private static boolean cameTooEarly(PteWritten written, int contPtes, List<Breach> breaches) {
        for (Breach breach : breaches) {
            MmuEvent tooEarly = breach.other();
            if (Objects.equals(ModelTlbs.stored(written, contPtes), tooEarly)) {
                return true;
            }
        }
        return false;
    }

    private static void checkDirtyForHardware(Monitor.Context before, List<HardwareEvent> events, Checks checks) {
        for (HardwareEvent event : events) {
            if (event instanceof PteWritten written) {
                Translation now = written.now();
                if (now != null && now.writable() && now.dirty()) {
                    boolean hardwareMayWrite = now.writes();
                    checks.expect(hardwareMayWrite, written.va());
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
}
