package dev.pagetwin.checker.model.twin.harm;

import dev.pagetwin.checker.model.twin.harm.StoreHistory.Kind;
import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Checks.Place;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.invariant.Invariant;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.invariant.Liveness;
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

/**
 * Describes a failure in terms of the harm that it has already done to user space, such as lost tags or a leak. {@link
 * ImpactRun} calls this class after the implementation has departed from the specification. {@link RiskFinder} looks
 * for harm that may still follow.
 *
 * <p>Most harms are violations of a <em>property</em>. That is an invariant (a rule about a state) or a monitor (a rule
 * about the PTE writes, TLB flushes and other hardware events of a step). The {@link Place} of a violation is a list of
 * ids, such as the process A and the address v0. Each property has a template for the sentence in the report, and
 * {@link HarmTemplates} fills in these ids.
 */
final class HarmFinder {
    /** The property name for a harm that violates no particular rule, but differs from the specification. */
    private static final String AGREEMENT = "Agreement";

    /**
     * A template that speaks of what a process has stored. It may be used only if the process has made such a store.
     *
     * @param kinds what the process must have stored: data, tags, or either
     */
    private record OwnStore(String template, Set<Kind> kinds) {}

    /**
     * More specific templates, by the name of the invariant. Such a template replaces the invariant's general template
     * if the process has itself stored the lost content, and has not just inherited it from a fork, for example.
     */
    private static final Map<String, OwnStore> AFTER_OWN_STORE = Map.of(
            "NoLostData", new OwnStore("the data that {0} stored at {1} is lost", Set.of(Kind.DATA)),
            "NoLostTags", new OwnStore("the tags that {0} stored at {1} are lost", Set.of(Kind.TAGS)),
            "EmptyEntryReadsZero", new OwnStore("the page that {0} stored to at {1} is gone", StoreHistory.ANY_KIND),
            "ZeroPageReadsZero",
                    new OwnStore("{0} reads zeroes at {1} where it stored something", StoreHistory.ANY_KIND),
            "OnlyLazyFreeIsDiscardable",
                    new OwnStore(
                            "the content that {0} stored at {1} is lost under memory pressure", StoreHistory.ANY_KIND));

    /** The invariants that are violated by a wrong read, each with the kind of content that was read. */
    private static final Map<String, Kind> WRONG_READS =
            Map.of("ProgramReadsItsData", Kind.DATA, "ProgramReadsItsTags", Kind.TAGS);

    private HarmFinder() {}

    /**
     * The first user-visible violation after a step, or null.
     *
     * @param after the implementation's state after the step
     * @param accounting the implementation's reference counts
     * @param stores the data and tags that each process has stored during the run
     */
    static @Nullable Harm findHarm(
            Machine before, List<HardwareEvent> events, Machine after, Accounting accounting, StoreHistory stores) {
        for (Invariant invariant : Invariants.ALL) {
            // harm() is the invariant's template. It is empty if user space cannot see a violation.
            Place place = invariant.harm().isEmpty() ? null : firstViolation(invariant, after, accounting);
            if (place != null) {
                return harmOf(invariant, place, after, stores);
            }
        }
        for (Monitor monitor : Monitors.ALL) {
            Checks checks = new Checks();
            monitor.judge(before, events, checks);
            if (!checks.broken().isEmpty()) {
                String template = monitor.rationale().harm();
                Place firstPlace = checks.broken().get(0);
                return HarmTemplates.fill(monitor.name(), template, firstPlace);
            }
        }
        Harm leak = findLeak(after, accounting);
        return leak != null ? leak : findWrongMemoryType(after);
    }

    /** The place of the invariant's first violation, or null if the invariant holds. */
    static @Nullable Place firstViolation(Invariant invariant, Machine m, Accounting accounting) {
        Checks checks = new Checks();
        invariant.judge(m, accounting, checks);
        return checks.broken().isEmpty() ? null : checks.broken().get(0);
    }

    /** The harm of a violated invariant. Uses a template from {@link #AFTER_OWN_STORE} if one applies. */
    private static Harm harmOf(Invariant invariant, Place place, Machine m, StoreHistory stores) {
        String name = invariant.name();
        // Leaked tags and wrong reads have their own types of Harm, and need no template.
        if (name.equals(Harm.LeakedTags.PROPERTY)) {
            return new Harm.LeakedTags(name, place.toString());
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
            return HarmTemplates.fill(name, ownStore.template(), place);
        }
        return HarmTemplates.fill(name, invariant.harm(), place);
    }

    /**
     * Whether a store of one of these kinds has written the content that the place should have. The place must consist
     * of two ids: either a process and an address, or any id and then an offset in the shmem file. Otherwise the result
     * is false.
     */
    private static boolean hasStoredAt(Place place, Set<Kind> kinds, Machine m, StoreHistory stores) {
        List<Object> parts = place.parts();
        if (parts.size() != 2) {
            return false;
        }
        if (parts.get(0) instanceof MmId mm && parts.get(1) instanceof Va va) {
            boolean isMapped = m.mms().has(mm) && m.mm(mm).vmas().has(va);
            return isMapped && stores.hasStoredContent(kinds, mm, va, m.stored(mm, va));
        }
        // ghost() is the specification's record of what user space has last stored at each offset.
        return parts.get(1) instanceof Offset offset
                && m.file().ghost().has(offset)
                && stores.hasStoredSharedContent(kinds, m.file().ghost().at(offset));
    }

    /**
     * Finds a page, swap slot or tag storage block that leaks because its count is too high. A tag storage block is a
     * group of frames that holds the tags of other pages.
     *
     * @param counted the implementation's counters
     */
    private static @Nullable Harm findLeak(Machine m, Accounting counted) {
        // The correct counts for this state. references() has the refcount of each page, users() the swap count of each
        // slot, and storageUsers() the number of pages that have their tags in each block.
        Accounting expected = Accounting.of(m);
        Id page = firstCountedTooHigh(expected.references(), counted.references());
        if (page != null) {
            return Harm.Event.of("RefcountMatchesReferences", "page frame ", page, " leaks: it is never freed");
        }
        Id slot = firstCountedTooHigh(expected.users(), counted.users());
        if (slot != null) {
            return Harm.Event.of("SwapCountMatchesEntries", "swap slot ", slot, " leaks: it is never freed");
        }
        Id block = firstCountedTooHigh(expected.storageUsers(), counted.storageUsers());
        if (block != null) {
            return Harm.Event.of(
                    "TagBlockCountMatchesUsers", "tag storage block ", block, " leaks: it is never reused for data");
        }
        return null;
    }

    private static <K extends Id> @Nullable K firstCountedTooHigh(
            IdMap<K, Integer> expected, IdMap<K, Integer> counted) {
        for (K id : counted.keys()) {
            int expectedCount = expected.has(id) ? expected.at(id) : 0;
            if (counted.at(id) > expectedCount) {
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
                    return disagreement("accesses by ", id, " to ", va, " are ", effect);
                }
            }
        }
        return null;
    }

    // ---- sentences for harms that ImpactRun or RiskFinder has detected

    /** A livelock: the step is retried from an unchanged state. */
    static Harm livelock(String step) {
        return disagreement(step, " retries forever");
    }

    /**
     * The effect of violating a {@link Liveness} property. There are two: every call can finish, and all memory can be
     * freed in the end.
     */
    static Harm stalled(String property) {
        boolean hangs = property.equals(Liveness.CALLS_FINISH.property());
        return Harm.Event.of(property, hangs ? "a task hangs" : "memory leaks at teardown");
    }

    /** A wrong value returned to user space. */
    static Harm wrongResult(String call, String expected, String answer) {
        return disagreement(call, " should return ", expected, ", but returns ", answer);
    }

    /** A step has taken a page away, although someone else still holds a reference to it. */
    static Harm stolenPage(String step) {
        return disagreement(step, " takes away a page that is still referenced");
    }

    /** A harm with the property {@link #AGREEMENT}. The words and ids of {@code phrase} are joined to a sentence. */
    static Harm.Event disagreement(Object... phrase) {
        return Harm.Event.of(AGREEMENT, phrase);
    }
}
