package dev.pagetwin.checker.model.twin.harm;

import dev.pagetwin.checker.model.twin.harm.Stores.Kind;
import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.invariant.Invariant;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.invariant.Liveness;
import dev.pagetwin.spec.monitor.HardwareEvent;
import dev.pagetwin.spec.monitor.Monitor;
import dev.pagetwin.spec.monitor.Monitors;
import dev.pagetwin.spec.state.Content;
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
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The user-visible effect of a bug.
 *
 * @param property the violated property
 * @param words a description, such as {@code the tags that A stored at v0 are lost}
 */
public record Harm(String property, String words) {
    /** A sentence that is true only if the process has itself stored content of a given kind at the address. */
    private record OwnStore(String words, Set<Kind> kinds) {}

    private static final Set<Kind> ANY_KIND = Set.of(Kind.values());

    /** The sentence that replaces the general one of each invariant after a store by the process. */
    private static final Map<String, OwnStore> AFTER_OWN_STORE = Map.of(
            "NoLostData", new OwnStore("the data that {0} stored at {1} is lost", Set.of(Kind.DATA)),
            "NoLostTags", new OwnStore("the tags that {0} stored at {1} are lost", Set.of(Kind.TAGS)),
            "EmptyEntryReadsZero", new OwnStore("the page that {0} stored to at {1} is gone", ANY_KIND),
            "ZeroPageReadsZero", new OwnStore("{0} reads zeroes at {1} where it stored something", ANY_KIND),
            "OnlyLazyFreeIsDiscardable",
                    new OwnStore("the content that {0} stored at {1} is lost under memory pressure", ANY_KIND));

    /** The first user-visible violation after a step, or null. */
    static @Nullable Harm of(
            Machine before, List<HardwareEvent> events, Machine after, Accounting accounting, Stores stores) {
        for (Invariant invariant : Invariants.ALL) {
            if (!invariant.harm().isEmpty()) {
                Checks checks = new Checks();
                invariant.judge(after, accounting, checks);
                if (!checks.broken().isEmpty()) {
                    return describe(
                            invariant.name(), wordsOf(invariant, checks.broken().get(0), after, stores), checks);
                }
            }
        }
        for (Monitor monitor : Monitors.ALL) {
            Checks checks = new Checks();
            monitor.judge(before, events, checks);
            if (!checks.broken().isEmpty()) {
                return describe(monitor.name(), monitor.rationale().harm(), checks);
            }
        }
        Harm kept = leak(after, accounting);
        return kept == null ? unchecked(after) : kept;
    }

    /** @param place where the invariant is broken, such as {@code A v0} */
    private static String wordsOf(Invariant invariant, String place, Machine m, Stores stores) {
        OwnStore sentence = AFTER_OWN_STORE.get(invariant.name());
        Content expected = expectedAt(place, m);
        if (sentence != null && expected != null && stores.explain(sentence.kinds(), place, expected)) {
            return sentence.words();
        }
        return invariant.harm();
    }

    private static @Nullable Content expectedAt(String place, Machine m) {
        for (MmId id : m.mms().keys()) {
            for (Va va : m.mm(id).vmas().keys()) {
                if (place.equals(id + " " + va)) {
                    return m.stored(id, va);
                }
            }
        }
        for (Offset offset : m.file().ghost().keys()) {
            if (place.equals(Stores.ANY_MAPPER + " " + offset)) {
                return m.file().ghost().at(offset);
            }
        }
        return null;
    }

    /**
     * The potential effect of a step that has caused no loss yet, or null.
     *
     * @param expected the specification's state after the step
     * @param sameResult whether the step's results matched
     */
    static @Nullable Harm risk(
            Machine before, Machine expected, Machine after, Accounting accounting, Stores stores, boolean sameResult) {
        for (Invariant invariant : Invariants.ALL) {
            Checks checks = new Checks();
            if (!invariant.risk().isEmpty()) {
                invariant.judge(after, accounting, checks);
            }
            if (!checks.broken().isEmpty()) {
                return describe(invariant.name(), invariant.risk(), checks);
            }
        }
        Harm device = device(before, expected, after);
        Harm stored = device == null ? unwritten(expected, after, stores) : device;
        return stored == null && sameResult ? frame(expected, after) : stored;
    }

    /** Finds a mapping whose attributes differ from those requested. */
    private static @Nullable Harm device(Machine before, Machine expected, Machine after) {
        for (MmId id : after.mms().keys()) {
            Mm actual = after.mm(id);
            Mm specified = expected.mms().has(id) ? expected.mm(id) : actual;
            for (Va va : actual.vmas().keys()) {
                Vma vma = actual.vmas().at(va);
                boolean taken = vma.locked()
                        && actual.ptes().get(va) instanceof Pte.Swap
                        && before.mms().has(id)
                        && before.mm(id).present(va) != null;
                boolean open = !after.mmapLocked(id)
                        && actual.ptes().get(va) instanceof Pte.Mapped entry
                        && entry.prot().compareTo(vma.prot()) > 0;
                String harm = "";
                if (!specified.vmas().has(va)) {
                    harm = id + " has a VMA at " + va + " that it did not request";
                } else if (specified.vmas().at(va).mte() && !vma.mte()) {
                    harm = "accesses by " + id + " to " + va + " are no longer tag-checked";
                } else if (taken) {
                    harm = id + " has mlocked " + va + ", but it is swapped out";
                } else if (open) {
                    harm = id + " has a PTE at " + va + " that permits more than its VMA";
                }
                if (!harm.isEmpty()) {
                    return new Harm("Agreement", harm);
                }
            }
        }
        return null;
    }

    /**
     * Finds a page that is treated as clean although the specification would write it to swap before freeing it.
     *
     * @param expected the specification's state after the step
     */
    private static @Nullable Harm unwritten(Machine expected, Machine after, Stores stores) {
        for (MmId id : after.mms().keys()) {
            for (Va va : expected.mms().has(id) ? after.mm(id).ptes().keys() : List.<Va>of()) {
                Pfn specified = place(expected, expected.mm(id).ptes().get(va));
                Pfn actual = place(after, after.mm(id).ptes().at(va));
                boolean newer = specified != null && isDirty(expected, specified);
                boolean passes =
                        actual == null ? after.mm(id).ptes().at(va) instanceof Pte.Swap : !isDirty(after, actual);
                if (newer && passes) {
                    boolean isOwn = expected.mm(id).vmas().has(va)
                            && stores.explain(ANY_KIND, id + " " + va, expected.stored(id, va));
                    String owner = isOwn ? "that " + id + " stored" : "of " + id;
                    return new Harm(
                            "Agreement",
                            "the content " + owner + " at " + va
                                    + " is wrongly marked clean, so reclaim may discard it");
                }
            }
        }
        return null;
    }

    /** The folio that holds a PTE's content, or null. */
    private static @Nullable Pfn place(Machine m, @Nullable Pte pte) {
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

    private static boolean isDirty(Machine m, Pfn head) {
        return m.folio(head).dirty()
                || m.entries(
                                Pte.Present.class,
                                e -> e.dirty() && m.head(e.page()).equals(head))
                        > 0;
    }

    /** Finds a folio that is wrongly free, wrongly clean, or left locked with no call in progress. */
    private static @Nullable Harm frame(Machine expected, Machine after) {
        boolean quiet = !after.mms().any(mm -> mm.call() != null);
        for (Pfn page : expected.folios().keys()) {
            Folio specified = expected.folio(page);
            Folio actual = after.folios().get(page);
            String harm = "";
            if (actual == null) {
                if (after.free(page)) {
                    harm = " is freed while still in use";
                }
            } else if (quiet && actual.locked() && !specified.locked()) {
                harm = " is never unlocked, so its waiters hang";
            } else if (isDirty(expected, page) && !isDirty(after, page)) {
                harm = " is wrongly marked clean, so reclaim may discard its content";
            }
            if (!harm.isEmpty()) {
                return new Harm("Agreement", "page frame " + page + harm);
            }
        }
        return null;
    }

    /** A livelock: the step is retried from an unchanged state. */
    static Harm endless(String step) {
        return new Harm("Agreement", step + " retries forever");
    }

    /** The effect of violating one of the {@link Liveness} properties. */
    static Harm stalled(String property) {
        return new Harm(
                property,
                property.equals(Liveness.CALLS_FINISH.property()) ? "a task hangs" : "memory leaks at teardown");
    }

    /** Finds a PTE whose memory type disagrees with its VMA's VM_MTE. */
    private static @Nullable Harm unchecked(Machine m) {
        for (MmId id : m.mms().keys()) {
            Mm mm = m.mm(id);
            for (Va va : m.mmapLocked(id) ? List.<Va>of() : mm.vmas().keys()) {
                Pte.Present entry = mm.present(va);
                if (entry != null && entry.tagged() != mm.vmas().at(va).mte()) {
                    return new Harm(
                            "Agreement",
                            "accesses by " + id + " to " + va + " are "
                                    + (entry.tagged() ? "tag-checked without PROT_MTE" : "no longer tag-checked"));
                }
            }
        }
        return null;
    }

    /** A wrong value returned to user space. */
    static Harm read(String call, String expected, String answer) {
        return new Harm("Agreement", call + " should return " + expected + ", but returns " + answer);
    }

    /** A page taken away despite an extra reference. */
    static Harm stolenPage(String step) {
        return new Harm("Agreement", step + " takes away a page that is still referenced");
    }

    /** Finds a page, swap slot or tag storage block that leaks because its count is too high. */
    private static @Nullable Harm leak(Machine m, Accounting counted) {
        Accounting expected = Accounting.of(m);
        Object page = tooMany(expected.references(), counted.references());
        Object slot = tooMany(expected.users(), counted.users());
        Object block = tooMany(expected.storageUsers(), counted.storageUsers());
        if (page != null) {
            return new Harm("RefcountMatchesReferences", "page frame " + page + " leaks: it is never freed");
        }
        if (slot != null) {
            return new Harm("SwapCountMatchesEntries", "swap slot " + slot + " leaks: it is never freed");
        }
        return block == null
                ? null
                : new Harm(
                        "TagBlockCountMatchesUsers",
                        "tag storage block " + block + " leaks: it is never reused for data");
    }

    private static <K extends Id> @Nullable K tooMany(IdMap<K, Integer> expected, IdMap<K, Integer> counted) {
        for (K id : counted.keys()) {
            if (counted.at(id) > (expected.has(id) ? expected.at(id) : 0)) {
                return id;
            }
        }
        return null;
    }

    private static Harm describe(String property, String words, Checks checks) {
        String place = checks.broken().get(0);
        int gap = words.contains("{1}") ? place.indexOf(' ') : -1;
        return new Harm(
                property,
                words.replace("{0}", gap < 0 ? place : place.substring(0, gap))
                        .replace("{1}", place.substring(gap + 1)));
    }
}
