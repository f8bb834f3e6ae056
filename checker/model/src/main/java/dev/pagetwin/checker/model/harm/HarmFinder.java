package dev.pagetwin.checker.model.harm;

import dev.pagetwin.checker.model.harm.StoreHistory.Kind;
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
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Finds the harm that a wrong state has already done to user space. {@link RiskFinder} looks for what may follow. */
final class HarmFinder {
    /** For content that the process has itself stored, and not, for example, inherited from a fork. */
    private static final Map<String, OwnStore> AFTER_OWN_STORE = Map.of(
            "NoLostData", new OwnStore("the data that {0} stored at {1} is lost", Set.of(Kind.DATA)),
            "NoLostTags", new OwnStore("the tags that {0} stored at {1} are lost", Set.of(Kind.TAGS)),
            "EmptyEntryReadsZero", new OwnStore("the page that {0} stored to at {1} is gone", StoreHistory.ANY_KIND),
            "ZeroPageReadsZero",
                    new OwnStore("{0} reads zeroes at {1} where it stored something", StoreHistory.ANY_KIND),
            "OnlyLazyFreeIsDiscardable",
                    new OwnStore(
                            "the content that {0} stored at {1} is lost under memory pressure", StoreHistory.ANY_KIND));

    private static final Map<String, Kind> WRONG_READS =
            Map.of("ProgramReadsItsData", Kind.DATA, "ProgramReadsItsTags", Kind.TAGS);

    private static final int MAX_LEAK_LENGTH = 81;

    private HarmFinder() {}

    static @Nullable Harm findHarm(
            Machine before, List<HardwareEvent> events, Machine after, Accounting implCounts, StoreHistory stores) {
        for (Invariant invariant : Invariants.ALL) {
            // Only an invariant that matters to user space has a harm().
            boolean isUserVisible = !invariant.harm().isEmpty();
            Place place = isUserVisible ? firstViolation(invariant, after, implCounts) : null;
            if (place != null) {
                return describeViolation(invariant, place, after, stores);
            }
        }
        for (Monitor monitor : Monitors.ALL) {
            Checks checks = new Checks();
            monitor.judge(before, events, checks);
            Place firstPlace = firstViolationIn(checks);
            if (firstPlace != null) {
                return Harms.fill(monitor.name(), monitor.rationale(), firstPlace);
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

    // ---- the violation of an invariant, in words

    private static Harm describeViolation(Invariant invariant, Place place, Machine m, StoreHistory stores) {
        String name = invariant.name();
        // Leaked tags and wrong reads have their own types of Harm, and need no template.
        if (name.equals(Harm.LeakedTags.PROPERTY)) {
            return new Harm.LeakedTags(name, fitted(place.toString()));
        }
        Kind wrongRead = WRONG_READS.get(name);
        // The place of a wrong read is a process and an address.
        if (wrongRead != null
                && place.parts().get(0) instanceof MmId mm
                && place.parts().get(1) instanceof Va va) {
            return new Harm.WrongRead(name, wrongRead, mm, va);
        }
        OwnStore ownStore = AFTER_OWN_STORE.get(name);
        if (ownStore != null && hasStoredAt(place, ownStore.kinds(), m, stores)) {
            return Harms.fill(name, ownStore.template(), place);
        }
        return Harms.fill(name, invariant.harm(), place);
    }

    private static boolean hasStoredAt(Place place, Set<Kind> kinds, Machine m, StoreHistory stores) {
        List<Object> parts = place.parts();
        if (parts.size() != 2) {
            return false;
        }
        if (parts.get(0) instanceof MmId mm && parts.get(1) instanceof Va va) {
            boolean isMapped = m.mms().has(mm) && m.mm(mm).vmas().has(va);
            return isMapped && stores.hasStoredPartOf(kinds, mm, va, m.stored(mm, va));
        }
        return parts.get(1) instanceof Offset offset
                && m.file().ghost().has(offset)
                && stores.hasAnyoneStoredPartOf(kinds, m.file().ghost().at(offset));
    }

    /** A design's description of a leak may be any text, and must fit on a line of a counterexample. */
    private static String fitted(String leak) {
        String line = leak.replaceAll("[^!-~]+", " ").strip();
        if (line.length() > MAX_LEAK_LENGTH) {
            return line.substring(0, MAX_LEAK_LENGTH - 3) + "...";
        }
        return line.isEmpty() ? "something" : line;
    }

    /** A template that may be used only if the process has itself stored one of these kinds. */
    private record OwnStore(String template, Set<Kind> kinds) {}
}
