package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import java.util.List;

/**
 * Checks that reclaim writes a dirty page to swap before it frees the page. While a page is in the swap cache, the
 * model keeps no separate copy of its data on the swap device. So a skipped write would not show up as wrong data, and
 * this invariant has to catch it, by comparing the states before and after each step.
 */
final class DirtyPageInvariants {
    static final List<Invariant> ALL = List.of(Invariant.named("DirtyPageIsWrittenBack")
            .says(
                    "A page that is newer than its copy in swap stays dirty until it is unmapped and written back, or given up.")
            .onKernels(KernelCheck.NEEDS_STEPS)
            .checkedOnSteps(DirtyPageInvariants::checkPages));

    private DirtyPageInvariants() {}

    private static void checkPages(TakenStep step, Checks checks) {
        Machine before = step.before();
        Machine after = step.after();
        if (before == after || (isSwapCacheEmpty(before) && isSwapCacheEmpty(after))) {
            return;
        }
        for (Pfn page : before.bounds().pfns()) {
            SlotId slot = before.slotOf(page);
            if (slot == null) {
                checkPageWithoutSlot(step, page, checks);
            } else if (after.free(page)) {
                checkFreedPage(step, page, slot, checks);
            } else if (isReliablyDirty(before, page) || changesData(step, page)) {
                checkPageNewerThanSwap(step, page, slot, checks);
            }
        }
    }

    private static boolean isSwapCacheEmpty(Machine m) {
        return !m.folios().any(Folio::cached);
    }

    private static boolean changesData(TakenStep step, Pfn page) {
        return step.before().page(page).data() != step.after().page(page).data();
    }

    /** If the page gets an unused slot, it has no copy in swap yet, so it must be dirty. */
    private static void checkPageWithoutSlot(TakenStep step, Pfn page, Checks checks) {
        SlotId newSlot = step.after().slotOf(page);
        if (newSlot != null && step.before().slot(newSlot).state() != SlotState.IN_USE) {
            checks.expect(step.after().folio(page).dirty(), page);
        }
    }

    /** A swap cache page may be freed only if swap has its content, or if nobody needs that content. */
    private static void checkFreedPage(TakenStep step, Pfn page, SlotId slot, Checks checks) {
        boolean losesNothing = !isReliablyDirty(step.before(), page) || !hasSwapEntries(step.after(), slot);
        checks.expect(!step.before().folio(page).writeback() && losesNothing, page);
    }

    /** The page must stay dirty, unless this step writes it back, or nobody needs its copy in swap any more. */
    private static void checkPageNewerThanSwap(TakenStep step, Pfn page, SlotId slot, Checks checks) {
        Machine after = step.after();
        Pfn currentPage = after.migrationTarget(page);
        boolean hasLeftSwapCache = after.slotOf(currentPage) == null;
        boolean isCopyUnneeded = !hasSwapEntries(after, slot) && (hasLeftSwapCache || !isMapped(after, page));
        checks.expect(isCopyUnneeded || isReliablyDirty(after, currentPage) || writesBack(step, page), page);
    }

    /**
     * Whether the page is dirty in a way that the kernel cannot forget. The folio's dirty flag is such a way. A single
     * dirty PTE is not: when zap or COW removes the PTE of an anonymous page, the dirty bit is discarded. So dirty PTEs
     * count only if every PTE of the page is dirty, and no swap entry refers to its slot.
     */
    private static boolean isReliablyDirty(Machine m, Pfn page) {
        if (m.free(page)) {
            return false;
        }
        if (m.folio(page).dirty() || m.mms().any(mm -> isPtraceAboutToDirty(mm, page))) {
            return true;
        }
        SlotId slot = m.slotOf(page);
        int dirtyPtes = m.entries(Pte.Present.class, pte -> pte.dirty() && page.equals(pte.page()));
        return dirtyPtes > 0 && dirtyPtes == m.mappings(page) && (slot == null || !hasSwapEntries(m, slot));
    }

    private static boolean isPtraceAboutToDirty(Mm mm, Pfn page) {
        return mm.call() instanceof Call.Poking poke && poke.page().equals(page);
    }

    private static boolean hasSwapEntries(Machine m, SlotId slot) {
        return m.users(slot) > 0;
    }

    private static boolean isMapped(Machine m, Pfn page) {
        return m.mms().any(mm -> mm.ptes().keys().stream().anyMatch(va -> page.equals(mm.page(va))));
    }

    /**
     * Whether the step properly writes the page to swap. The folio must be unmapped, since a store during the write
     * could leave an inconsistent copy. After the step, the folio must be under writeback if and only if the swap
     * device is asynchronous.
     */
    private static boolean writesBack(TakenStep step, Pfn page) {
        Machine m = step.before();
        return step.op() instanceof Reclaim.Writeback write
                && !step.failed()
                && m.head(write.page()).equals(m.head(page))
                && m.mappingsOfFolio(page) == 0
                && step.after().folio(page).writeback() == (m.bounds().profile().device() == Profile.Device.ASYNC);
    }
}
