package dev.pagetwin.checker.model.harm;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Checks.Place;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.invariant.Invariant;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.monitor.Monitor;
import dev.pagetwin.spec.monitor.Monitors;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Finds the harm that a wrong state has already done to user space. {@link RiskFinder} looks for what may follow. */
final class HarmFinder {
    private HarmFinder() {}

    static @Nullable Harm findHarm(
            Machine before, List<HardwareEvent> events, Machine after, Accounting implCounts, StoreHistory stores) {
        for (Invariant invariant : Invariants.ALL) {
            // Only an invariant that matters to user space has a harm().
            boolean isUserVisible = !invariant.harm().isEmpty();
            Place place = isUserVisible ? firstViolation(invariant, after, implCounts) : null;
            if (place != null) {
                return InvariantHarm.describe(invariant, place, after, stores);
            }
        }
        for (Monitor monitor : Monitors.ALL) {
            Checks checks = new Checks();
            monitor.judge(before, events, checks);
            Place firstPlace = firstViolationIn(checks);
            if (firstPlace != null) {
                return HarmTemplates.fill(monitor.name(), monitor.rationale(), firstPlace);
            }
        }
        Harm leak = findLeak(after, implCounts);
        return leak != null ? leak : findWrongMemoryType(after);
    }

    static @Nullable Place firstViolation(Invariant invariant, Machine m, Accounting implCounts) {
        Checks checks = new Checks();
        invariant.judge(m, implCounts, checks);
        return firstViolationIn(checks);
    }

    private static @Nullable Place firstViolationIn(Checks checks) {
        List<Place> violations = checks.broken();
        return violations.isEmpty() ? null : violations.get(0);
    }

    private static @Nullable Harm findLeak(Machine m, Accounting implCounts) {
        Accounting expected = Accounting.of(m);
        Id page = firstCountedTooHigh(expected.references(), implCounts.references());
        if (page != null) {
            return Harm.Event.of("RefcountMatchesReferences", "page frame ", page, " leaks: it is never freed");
        }
        Id slot = firstCountedTooHigh(expected.users(), implCounts.users());
        if (slot != null) {
            return Harm.Event.of("SwapCountMatchesEntries", "swap slot ", slot, " leaks: it is never freed");
        }
        Id block = firstCountedTooHigh(expected.storageUsers(), implCounts.storageUsers());
        if (block != null) {
            return Harm.Event.of(
                    "TagBlockCountMatchesUsers", "tag storage block ", block, " leaks: it is never reused for data");
        }
        return null;
    }

    private static <K extends Id> @Nullable K firstCountedTooHigh(
            IdMap<K, Integer> expected, IdMap<K, Integer> implCounts) {
        for (K id : implCounts.keys()) {
            int expectedCount = expected.has(id) ? expected.at(id) : 0;
            if (implCounts.at(id) > expectedCount) {
                return id;
            }
        }
        return null;
    }

    /** Finds a PTE whose memory type disagrees with its VMA's VM_MTE. */
    private static @Nullable Harm findWrongMemoryType(Machine m) {
        for (MmId id : m.mms().keys()) {
            // A call that holds the mmap lock may have changed the VMA, but not yet its PTEs.
            if (m.mmapLocked(id)) {
                continue;
            }
            Mm mm = m.mm(id);
            for (Va va : mm.vmas().keys()) {
                Pte.Present entry = mm.present(va);
                if (entry != null && entry.tagged() != mm.vmas().at(va).mte()) {
                    String effect = entry.tagged() ? "tag-checked without PROT_MTE" : "no longer tag-checked";
                    return Harms.describeHarm("accesses by ", id, " to ", va, " are ", effect);
                }
            }
        }
        return null;
    }
}
