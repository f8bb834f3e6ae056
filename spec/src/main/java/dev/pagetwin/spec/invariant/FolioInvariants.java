package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.invariant.Invariant.Attribute;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import java.util.List;

/**
 * Checks that the fields of each folio of the model fit together. That catches an operation which builds an impossible
 * state, such as a large KSM page.
 */
final class FolioInvariants {
    static final List<Invariant> ALL = List.of(Invariant.named("FolioIsWellFormed")
            .says("A folio is aligned and referenced, and its lock, flags and caches fit together.")
            .with(Attribute.COUNTS_HOLDERS)
            .onKernels(StructureInvariants.MODEL_ONLY)
            .checkedBy(FolioInvariants::checkFolios));

    private FolioInvariants() {}

    private static void checkFolios(Machine m, Accounting accounting, Checks checks) {
        m.folios().forEach((head, folio) -> {
            boolean isWellFormed = accounting.references().at(head) > 0
                    && isAligned(m, head, folio)
                    && hasValidLockHolder(m, head, folio)
                    && hasCompatibleFlags(m, head, folio)
                    && hasValidPages(m, accounting, head, folio);
            checks.expect(isWellFormed, head);
        });
    }

    private static boolean isAligned(Machine m, Pfn head, Folio folio) {
        Bounds sizes = m.bounds();
        int maxOrder = sizes.order();
        SlotId firstSlot = folio.slot();
        return folio.order() <= maxOrder
                && Bounds.aligned(head.index(), folio.order(), sizes.pages())
                && (firstSlot == null || Bounds.aligned(firstSlot.index(), folio.order(), sizes.slots()));
    }

    private static boolean hasValidLockHolder(Machine m, Pfn head, Folio folio) {
        boolean isInSwapCache = folio.cached();
        boolean hasMigrationDestination = folio.to() != null;
        if (hasMigrationDestination) {
            // Once the destination has replaced the folio (moved), the folio must have left the swap cache.
            return folio.lock() == FolioLock.MIGRATION && !(folio.moved() && isInSwapCache);
        }
        // Khugepaged locks exactly the folios that it collapses.
        boolean isLockedByKhugepaged = folio.lock() == FolioLock.COLLAPSE;
        if (isLockedByKhugepaged != m.mms().any(mm -> isCollapsing(m, mm, head))) {
            return false;
        }
        return switch (folio.lock()) {
            case RECLAIM -> isInSwapCache;
            case PAGEOUT -> isShmem(m, head); // PAGEOUT is the reclaim of shmem
            default -> true;
        };
    }

    private static boolean isCollapsing(Machine m, Mm mm, Pfn head) {
        return mm.call() instanceof Call.Collapsing call
                && mm.ptes().keys().stream()
                        .anyMatch(va -> call.ptesLocked(va)
                                && mm.ptes().get(va) instanceof Pte.Present entry
                                && m.head(entry.page()).equals(head));
    }

    private static boolean hasCompatibleFlags(Machine m, Pfn head, Folio folio) {
        boolean isInSwapCache = folio.cached();
        boolean isAnonymous = isInSwapCache || folio.ksm() || folio.lazyFree();
        if (isAnonymous && isShmem(m, head)) {
            return false;
        }
        // A folio under writeback is unlocked, unless khugepaged has locked it. Khugepaged only reads the folio, so it
        // does not wait for the writeback to end.
        boolean mayBeUnderWriteback = isInSwapCache && (!folio.locked() || folio.lock() == FolioLock.COLLAPSE);
        if (folio.writeback() && !mayBeUnderWriteback) {
            return false;
        }
        // A lazyfree folio is never in the swap cache, and a KSM page is never large.
        return !(folio.lazyFree() && isInSwapCache) && !(folio.ksm() && folio.large());
    }

    private static boolean hasValidPages(Machine m, Accounting accounting, Pfn head, Folio folio) {
        boolean isCopiedByMigration = folio.to() != null && !folio.awaitsCopy();
        for (int i = 0; i < folio.pages(); i++) {
            Pfn page = head.plus(i);
            boolean isMapped = accounting.mappings().at(page) > 0;
            boolean isInTwoFolios = i > 0 && m.folios().has(page);
            boolean isWronglyExclusive = m.page(page).exclusive() && !mayBeExclusive(m, folio, page, isMapped);
            if (isInTwoFolios || (isCopiedByMigration && isMapped) || isWronglyExclusive) {
                return false;
            }
        }
        return true;
    }

    private static boolean mayBeExclusive(Machine m, Folio folio, Pfn page, boolean isMapped) {
        boolean hasOwner = isMapped || m.installs(page); // installs: a swap fault is about to map the page
        return hasOwner && !folio.ksm() && !isShmem(m, page);
    }

    private static boolean isShmem(Machine m, Pfn page) {
        return m.file().holds(page);
    }
}
