package dev.pagetwin.checker.model.twin.harm;

import dev.pagetwin.checker.model.twin.harm.Stores.Kind;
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
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds out what a wrong state of the implementation means for user space. {@link ImpactRun} calls it after a run has
 * failed. There are two grades:
 *
 * <ul>
 *   <li>{@link #findHarm}: something has already happened, such as lost tags or a leak.
 *   <li>{@link #findRisk}: nothing is lost yet, but a loss may follow. An example is a dirty page that is marked clean.
 * </ul>
 *
 * <p>The result is a {@link Harm}: a sentence for the report, and the name of the <i>property</i> (the rule) that was
 * violated. Two kinds of rule supply most sentences. An <i>invariant</i> judges a state, and a <i>monitor</i> judges
 * the hardware events of a step, such as PTE writes and TLB flushes. Both record each violation in a {@link Checks}, as
 * a <i>place</i>: a list of ids, such as the process A and the address v0.
 *
 * <p>Each rule has a <i>template</i> for its sentence, such as <code>the data that {0} stored at {1} is lost</code>.
 * <code>{0}</code> stands for the first id of the place, and <code>{1}</code> for the rest. Without a <code>{1}</code>,
 * <code>{0}</code> is the whole place. A template may end in a consequence, after the separator {@link Harm.Event#SO}.
 *
 * <p>Throughout, {@code before} is the state before the step, {@code after} is the implementation's state after the
 * step, and {@code expected} is the specification's. An {@link Accounting} holds reference counts. {@link Stores}
 * records which data and tags the processes have stored during the run.
 */
final class HarmFinder {
    /** The property of a harm that no invariant names: the implementation must agree with the specification. */
    private static final String AGREEMENT = "Agreement";

    /** Splits a template into text and placeholders. It matches the empty string before and after each placeholder. */
    private static final Pattern AROUND_PLACEHOLDER = Pattern.compile("(?=\\{[01]})|(?<=\\{[01]})");

    /**
     * A template that says that a process has stored something. It may be used only if the process really has.
     *
     * @param kinds what the process must have stored: data, tags, or either
     */
    private record OwnStore(String template, Set<Kind> kinds) {}

    private static final Set<Kind> ANY_KIND = Set.of(Kind.values());

    /**
     * More specific templates, by the name of the invariant. They replace the invariant's general template if the
     * process has itself stored the content.
     */
    private static final Map<String, OwnStore> AFTER_OWN_STORE = Map.of(
            "NoLostData", new OwnStore("the data that {0} stored at {1} is lost", Set.of(Kind.DATA)),
            "NoLostTags", new OwnStore("the tags that {0} stored at {1} are lost", Set.of(Kind.TAGS)),
            "EmptyEntryReadsZero", new OwnStore("the page that {0} stored to at {1} is gone", ANY_KIND),
            "ZeroPageReadsZero", new OwnStore("{0} reads zeroes at {1} where it stored something", ANY_KIND),
            "OnlyLazyFreeIsDiscardable",
                    new OwnStore("the content that {0} stored at {1} is lost under memory pressure", ANY_KIND));

    /** What a process reads wrongly, by the name of the invariant that it breaks. */
    private static final Map<String, Kind> WRONG_READS =
            Map.of("ProgramReadsItsData", Kind.DATA, "ProgramReadsItsTags", Kind.TAGS);

    private HarmFinder() {}

    /** The first user-visible violation after a step, or null. */
    static @Nullable Harm findHarm(
            Machine before, List<HardwareEvent> events, Machine after, Accounting accounting, Stores stores) {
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
                return fillTemplate(monitor.name(), template, firstPlace);
            }
        }
        Harm leak = findLeak(after, accounting);
        return leak != null ? leak : findWrongMemoryType(after);
    }

    /**
     * The potential effect of a step that has caused no loss yet, or null.
     *
     * @param expected the specification's state after the step
     * @param sameResult whether both sides returned the same result. If not, their folios may differ for a good reason,
     *     and are not compared
     */
    static @Nullable Harm findRisk(
            Machine before, Machine expected, Machine after, Accounting accounting, Stores stores, boolean sameResult) {
        for (Invariant invariant : Invariants.ALL) {
            // risk() is the template for a violation that may lead to a loss. It is empty if there is no such danger.
            Place place = invariant.risk().isEmpty() ? null : firstViolation(invariant, after, accounting);
            if (place != null) {
                return fillTemplate(invariant.name(), invariant.risk(), place);
            }
        }
        Harm risk = findWrongMapping(before, expected, after);
        if (risk == null) {
            risk = findWronglyCleanPage(expected, after, stores);
        }
        if (risk == null && sameResult) {
            risk = findWrongFolio(expected, after);
        }
        return risk;
    }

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

    /** A page taken away despite an extra reference. */
    static Harm stolenPage(String step) {
        return disagreement(step, " takes away a page that is still referenced");
    }

    private static @Nullable Place firstViolation(Invariant invariant, Machine m, Accounting accounting) {
        Checks checks = new Checks();
        invariant.judge(m, accounting, checks);
        return checks.broken().isEmpty() ? null : checks.broken().get(0);
    }

    /** The effect of a broken invariant, in the most specific words that the run's stores justify. */
    private static Harm harmOf(Invariant invariant, Place place, Machine m, Stores stores) {
        String name = invariant.name();
        // Leaked tags and wrong reads have their own types of Harm, and need no template.
        if (name.equals(Harm.LeakedTags.PROPERTY)) {
            return new Harm.LeakedTags(name, place.toString());
        }
        Kind wrongRead = WRONG_READS.get(name);
        if (wrongRead != null
                && place.parts().get(0) instanceof MmId mm
                && place.parts().get(1) instanceof Va va) {
            return new Harm.WrongRead(name, wrongRead, mm, va);
        }
        OwnStore ownStore = AFTER_OWN_STORE.get(name);
        if (ownStore != null && hasStoredAt(place, ownStore.kinds(), m, stores)) {
            return fillTemplate(name, ownStore.template(), place);
        }
        return fillTemplate(name, invariant.harm(), place);
    }

    /**
     * Whether the content that belongs at the place was written by a store of one of these kinds. Only two forms of
     * place have content: a process with an address, and a pair that ends in an offset in the shmem file.
     */
    private static boolean hasStoredAt(Place place, Set<Kind> kinds, Machine m, Stores stores) {
        List<Object> parts = place.parts();
        if (parts.size() != 2) {
            return false;
        }
        if (parts.get(0) instanceof MmId mm && parts.get(1) instanceof Va va) {
            boolean isMapped = m.mms().has(mm) && m.mm(mm).vmas().has(va);
            // stored() is the content that the process should find there. explain() says whether a recorded store
            // accounts for that content.
            return isMapped && stores.explain(kinds, mm, va, m.stored(mm, va));
        }
        // The ghost state is the specification's record of what user space has last stored.
        return parts.get(1) instanceof Offset offset
                && m.file().ghost().has(offset)
                && stores.explainSharedPage(kinds, m.file().ghost().at(offset));
    }

    /** Finds a VMA or PTE whose attributes differ from those that the process has requested. */
    private static @Nullable Harm findWrongMapping(Machine before, Machine expected, Machine after) {
        for (MmId id : after.mms().keys()) {
            Mm actual = after.mm(id);
            // A process that the specification lacks is compared with itself, which leaves only the PTE checks.
            Mm specified = expected.mms().has(id) ? expected.mm(id) : actual;
            for (Va va : actual.vmas().keys()) {
                Vma vma = actual.vmas().at(va);
                Pte pte = actual.ptes().get(va);
                if (!specified.vmas().has(va)) {
                    return disagreement(id, " has a VMA at ", va, " that it did not request");
                }
                if (specified.vmas().at(va).mte() && !vma.mte()) {
                    return disagreement("accesses by ", id, " to ", va, " are no longer tag-checked");
                }
                boolean wasPresent = before.mms().has(id) && before.mm(id).present(va) != null;
                // A page that was in swap before the step may stay there. Only a new swap-out is wrong.
                if (vma.locked() && wasPresent && pte instanceof Pte.Swap) {
                    return disagreement(id, " has mlocked ", va, ", but it is swapped out");
                }
                // Protections are ordered by how much they permit. A call that holds the mmap lock may have changed the
                // VMA, but not yet its PTEs.
                if (!after.mmapLocked(id)
                        && pte instanceof Pte.Mapped entry
                        && entry.prot().compareTo(vma.prot()) > 0) {
                    return disagreement(id, " has a PTE at ", va, " that permits more than its VMA");
                }
            }
        }
        return null;
    }

    /** Finds a mapped page that is treated as clean, although the specification would write it to swap first. */
    private static @Nullable Harm findWronglyCleanPage(Machine expected, Machine after, Stores stores) {
        for (MmId id : after.mms().keys()) {
            if (!expected.mms().has(id)) {
                continue;
            }
            for (Va va : after.mm(id).ptes().keys()) {
                Pte pte = after.mm(id).ptes().at(va);
                Pfn specified = folioOf(expected, expected.mm(id).ptes().get(va));
                Pfn actual = folioOf(after, pte);
                boolean mustBeDirty = specified != null && isDirty(expected, specified);
                // If the PTE is a swap entry and no folio is in the swap cache, the implementation relies on the copy
                // in swap. That amounts to treating the page as clean.
                boolean countsAsClean = actual == null ? pte instanceof Pte.Swap : !isDirty(after, actual);
                if (mustBeDirty && countsAsClean) {
                    boolean wasStoredByProcess =
                            expected.mm(id).vmas().has(va) && stores.explain(ANY_KIND, id, va, expected.stored(id, va));
                    Harm.Event event = wasStoredByProcess
                            ? disagreement("the content that ", id, " stored at ", va, " is wrongly marked clean")
                            : disagreement("the content of ", id, " at ", va, " is wrongly marked clean");
                    return event.so("reclaim may discard it");
                }
            }
        }
        return null;
    }

    /**
     * The head page of the folio that holds a PTE's content: the mapped page, the page in the swap cache, or the page
     * to which a migration entry will be remapped. Null if the content is not in memory.
     */
    private static @Nullable Pfn folioOf(Machine m, @Nullable Pte pte) {
        Pfn page = null;
        if (pte instanceof Pte.Present entry) {
            page = entry.page();
        } else if (pte instanceof Pte.Swap nonPresent) {
            page = m.cachedAt(nonPresent.slot());
        } else if (pte instanceof Pte.Migration moving) {
            page = m.migrationTarget(moving.page());
        }
        return page == null || m.free(page) ? null : m.head(page);
    }

    /** Whether the folio, or any PTE that maps it, is dirty. */
    private static boolean isDirty(Machine m, Pfn head) {
        if (m.folio(head).dirty()) {
            return true;
        }
        int dirtyPtes = m.entries(
                Pte.Present.class, pte -> pte.dirty() && m.head(pte.page()).equals(head));
        return dirtyPtes > 0;
    }

    /** Finds a folio that is wrongly free, wrongly clean, or left locked with no call in progress. */
    private static @Nullable Harm findWrongFolio(Machine expected, Machine after) {
        boolean noCallInProgress = !after.mms().any(mm -> mm.call() != null);
        for (Pfn page : expected.folios().keys()) {
            Folio actual = after.folios().get(page);
            if (actual == null) {
                // No folio starts at this frame. That is a risk only if the frame is free, not if it is a tail page.
                if (after.free(page)) {
                    return disagreement("page frame ", page, " is freed while still in use");
                }
            } else if (noCallInProgress
                    && actual.locked()
                    && !expected.folio(page).locked()) {
                return disagreement("page frame ", page, " is never unlocked").so("its waiters hang");
            } else if (isDirty(expected, page) && !isDirty(after, page)) {
                return disagreement("page frame ", page, " is wrongly marked clean")
                        .so("reclaim may discard its content");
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

    /**
     * Finds a page, swap slot or tag storage block that leaks because its count is too high. A tag storage block is a
     * group of frames that holds the tags of other pages.
     *
     * @param counted the implementation's counters
     */
    private static @Nullable Harm findLeak(Machine m, Accounting counted) {
        // The counts that follow from the state. The users of a slot are its swap entries, and the users of a tag
        // storage block are the pages with tags in it.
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

    /** An effect that no invariant names. The words and ids of {@code phrase} are concatenated to form its sentence. */
    private static Harm.Event disagreement(Object... phrase) {
        return Harm.Event.of(AGREEMENT, phrase);
    }

    /** Puts the place of a violation into the template of its property; see the class comment. */
    private static Harm fillTemplate(String property, String template, Place place) {
        String[] eventAndConsequence = template.split(Harm.Event.SO, 2);
        List<Object> parts = place.parts();
        boolean splitsPlace = template.contains("{1}") && parts.size() > 1;
        List<Object> phrase = new ArrayList<>();
        for (String piece : AROUND_PLACEHOLDER.split(eventAndConsequence[0])) {
            switch (piece) {
                case "{0}" -> addSpaced(phrase, splitsPlace ? parts.subList(0, 1) : parts);
                case "{1}" -> addSpaced(phrase, splitsPlace ? parts.subList(1, parts.size()) : parts);
                default -> phrase.add(piece);
            }
        }
        Harm.Event event = Harm.Event.of(property, phrase.toArray());
        return eventAndConsequence.length == 1 ? event : event.so(eventAndConsequence[1]);
    }

    private static void addSpaced(List<Object> phrase, List<Object> parts) {
        for (int i = 0; i < parts.size(); i++) {
            if (i > 0) {
                phrase.add(" ");
            }
            phrase.add(parts.get(i));
        }
    }
}
