package dev.pagetwin.checker.model.harm;

import static dev.pagetwin.checker.model.harm.Harms.describeHarm;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks.Place;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.invariant.Invariant;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Finds something wrong that has lost nothing yet but may, such as a dirty page that is marked clean. */
final class RiskFinder {
    private RiskFinder() {}

    /** Without {@code sameResult}, the two sides' folios may differ for a good reason, so they are not compared. */
    static @Nullable Harm findRisk(
            Machine before,
            Machine expected,
            Machine actual,
            Accounting accounting,
            StoreHistory stores,
            boolean sameResult) {
        for (Invariant invariant : Invariants.ALL) {
            // Only an invariant whose violation is a risk has a risk().
            Place place = invariant.risk().isEmpty() ? null : HarmFinder.firstViolation(invariant, actual, accounting);
            if (place != null) {
                return Harms.fill(invariant.name(), invariant.risk(), place);
            }
        }
        Harm risk = findWrongMapping(before, expected, actual);
        if (risk == null) {
            risk = findWronglyCleanPage(expected, actual, stores);
        }
        if (risk == null && sameResult) {
            risk = findWrongFolio(expected, actual);
        }
        return risk;
    }

    private static @Nullable Harm findWrongMapping(Machine before, Machine expected, Machine actual) {
        for (MmId id : actual.mms().keys()) {
            for (Va va : actual.mm(id).vmas().keys()) {
                Harm risk = findWrongMappingAt(id, va, before, expected, actual);
                if (risk != null) {
                    return risk;
                }
            }
        }
        return null;
    }

    private static @Nullable Harm findWrongMappingAt(MmId id, Va va, Machine before, Machine expected, Machine actual) {
        Vma vma = actual.mm(id).vmas().at(va);
        Pte pte = actual.mm(id).ptes().get(va);
        if (expected.mms().has(id)) {
            Mm requested = expected.mm(id);
            if (!requested.vmas().has(va)) {
                return describeHarm(id, " has a VMA at ", va, " that it did not request");
            }
            if (requested.vmas().at(va).mte() && !vma.mte()) {
                return describeHarm("accesses by ", id, " to ", va, " are no longer tag-checked");
            }
        }
        // An mlocked page that was already in swap before the step may stay there. Only a new swap-out is wrong.
        boolean wasPresent = before.mms().has(id) && before.mm(id).present(va) != null;
        if (vma.locked() && wasPresent && pte instanceof Pte.Swap) {
            return describeHarm(id, " has mlocked ", va, ", but it is swapped out");
        }
        // A call that holds the mmap lock may have changed the VMA, but not yet its PTEs.
        if (!actual.mmapLocked(id) && pte instanceof Pte.Mapped entry && permitsMore(entry, vma)) {
            return describeHarm(id, " has a PTE at ", va, " that permits more than its VMA");
        }
        return null;
    }

    private static boolean permitsMore(Pte.Mapped pte, Vma vma) {
        return pte.prot().compareTo(vma.prot()) > 0;
    }

    private static @Nullable Harm findWronglyCleanPage(Machine expected, Machine actual, StoreHistory stores) {
        for (MmId id : actual.mms().keys()) {
            if (!expected.mms().has(id)) {
                continue;
            }
            for (Va va : actual.mm(id).ptes().keys()) {
                if (isWronglyClean(id, va, expected, actual)) {
                    return describeWronglyClean(id, va, expected, stores).withConsequence("reclaim may discard it");
                }
            }
        }
        return null;
    }

    /** The sentence says that the process has stored the content only if that is true. */
    private static Harm.Event describeWronglyClean(MmId id, Va va, Machine expected, StoreHistory stores) {
        boolean wasStoredByProcess = expected.mm(id).vmas().has(va)
                && stores.hasStoredPartOf(StoreHistory.ANY_KIND, id, va, expected.stored(id, va));
        return wasStoredByProcess
                ? describeHarm("the content that ", id, " stored at ", va, " is wrongly marked clean")
                : describeHarm("the content of ", id, " at ", va, " is wrongly marked clean");
    }

    private static boolean isWronglyClean(MmId id, Va va, Machine expected, Machine actual) {
        Pte pte = actual.mm(id).ptes().at(va);
        Pfn expectedFolio = folioOf(expected, expected.mm(id).ptes().get(va));
        Pfn actualFolio = folioOf(actual, pte);
        boolean mustBeDirty = expectedFolio != null && isDirty(expected, expectedFolio);
        // A page that is only in swap counts as clean, because the implementation relies on the copy there.
        boolean countsAsClean = actualFolio == null ? pte instanceof Pte.Swap : !isDirty(actual, actualFolio);
        return mustBeDirty && countsAsClean;
    }

    /** The head page of the folio that holds a PTE's content, or null if that is not in memory. */
    private static @Nullable Pfn folioOf(Machine m, @Nullable Pte pte) {
        Pfn page = switch (pte) {
            case Pte.Present entry -> entry.page();
            case Pte.Swap nonPresent -> m.cachedAt(nonPresent.slot());
            case Pte.Migration moving -> m.migrationTarget(moving.page());
            case Pte.Zero _ -> null;
            case null -> null;
        };
        return page == null || m.free(page) ? null : m.head(page);
    }

    private static boolean isDirty(Machine m, Pfn head) {
        if (m.folio(head).dirty()) {
            return true;
        }
        int dirtyPteCount = m.entries(
                Pte.Present.class, pte -> pte.dirty() && m.head(pte.page()).equals(head));
        return dirtyPteCount > 0;
    }

    private static @Nullable Harm findWrongFolio(Machine expected, Machine actual) {
        boolean noCallInProgress = !actual.mms().any(mm -> mm.call() != null);
        for (Pfn page : expected.folios().keys()) {
            Folio folio = actual.folios().get(page);
            if (folio == null) {
                // No folio starts at this frame. That is a risk only if the frame is free, not if it is a tail page.
                if (actual.free(page)) {
                    return describeHarm("page frame ", page, " is freed while still in use");
                }
                continue;
            }
            boolean isLeftLocked =
                    noCallInProgress && folio.locked() && !expected.folio(page).locked();
            if (isLeftLocked) {
                return describeHarm("page frame ", page, " is never unlocked").withConsequence("its waiters hang");
            }
            if (isDirty(expected, page) && !isDirty(actual, page)) {
                return describeHarm("page frame ", page, " is wrongly marked clean")
                        .withConsequence("reclaim may discard its content");
            }
        }
        return null;
    }
}
