package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.op.shmem.Punch;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import java.util.BitSet;
import java.util.List;

/**
 * Invariants of reclaim: it writes a dirty page back before it frees the page, leaves mlocked pages alone, and takes
 * only available swap slots.
 *
 * <p>Each rule compares the states ({@link Machine}) before and after one step, so it cannot be checked on a real
 * kernel. {@code checks.expect(holds, location...)} records one check. In a state, {@code users(slot)} is the swap
 * count, and {@code slotOf(page)} is the slot of a page in the swap cache, or else null. States share their unchanged
 * parts, so {@code ==} is true of a part that the step has not touched.
 */
final class ReclaimInvariants {
    static final List<Invariant> ALL = List.of(
            // While a page is in the swap cache, the model keeps no separate copy of its data on the swap device. So
            // a skipped write would not show up as wrong data, and this invariant has to catch it.
            // A page is "given up" when nobody needs its copy in swap any more.
            Invariant.named("DirtyPageIsWrittenBack")
                    .says(
                            "A page that is newer than its copy in swap stays dirty until it is unmapped and written back, or given up.")
                    .onKernels(KernelCheck.NEEDS_STEPS)
                    .checkedOnSteps(ReclaimInvariants::checkDirtyPages),
            Invariant.named("MlockedPageStays")
                    .says("A page in a VM_LOCKED VMA stays mapped until the program moves it or punches it out.")
                    .onKernels(KernelCheck.NEEDS_STEPS)
                    .checkedOnSteps((step, checks) ->
                            step.forChangedMms((id, old, now) -> checkMlocked(step, id, old, now, checks))),

            // Swapoff scans its device only once, so it would miss a slot that is allocated meanwhile. A slot that
            // waits in the swap slot cache to be freed is not available either: it still has its last owner's tags.
            Invariant.named("NewSlotWasAvailable")
                    .says(
                            "A page gets a swap slot that was free, on the enabled swap device of highest priority that has room.")
                    .onKernels(KernelCheck.NEEDS_STEPS)
                    .checkedOnSteps(ReclaimInvariants::checkNewSlots));

    private ReclaimInvariants() {}

    /**
     * Checks that no mlocked page is swapped out. Such a page may lose its PTE only by mremap or by a punched hole.
     * {@code old} and {@code now} are one address space before and after the step.
     */
    private static void checkMlocked(TakenStep step, MmId id, Mm old, Mm now, Checks checks) {
        old.vmas().forEach((va, vma) -> {
            if (vma.locked() && old.present(va) != null) {
                boolean isSwappedOut = now.swap(va) != null;
                boolean stays = now.ptes().has(va) && !isSwappedOut; // a migration entry counts as staying
                boolean isMovedByMremap = old.call() instanceof Call.Moving && !isSwappedOut;
                checks.expect(stays || isMovedByMremap || step.op() instanceof Punch, id, va);
            }
        });
    }

    /** The pages whose folio is dirty: by its flag, by a PTE, or by a ptrace write that is about to set the flag. */
    static BitSet dirtyPages(Machine m) {
        BitSet dirty = new BitSet();
        m.folios().forEach((head, folio) -> {
            if (folio.dirty()) {
                dirty.set(head.index(), head.index() + folio.pages());
            }
        });
        m.mms().forEach((id, mm) -> {
            mm.ptes().forEach((va, pte) -> {
                if (pte instanceof Pte.Present entry && entry.dirty()) {
                    addFolio(m, entry.page(), dirty);
                }
            });
            if (mm.call() instanceof Call.Poking tracer) { // a ptrace write in progress
                addFolio(m, tracer.page(), dirty);
            }
        });
        return dirty;
    }

    /** Adds all pages of the page's folio to the set. */
    private static void addFolio(Machine m, Pfn page, BitSet pages) {
        // Folios are added whole, so a page that is already in the set needs no work.
        if (!pages.get(page.index()) && !m.free(page)) {
            int head = m.head(page).index();
            pages.set(head, head + m.folio(page).pages());
        }
    }

    private static void checkDirtyPages(TakenStep step, Checks checks) {
        Machine before = step.before();
        Machine after = step.after();
        // There is nothing to check if the state is unchanged, or if the swap cache is empty in both states.
        if (before == after
                || (!before.folios().any(Folio::cached) && !after.folios().any(Folio::cached))) {
            return;
        }
        for (Pfn page : before.bounds().pfns()) {
            SlotId slot = before.slotOf(page);
            if (slot == null) {
                // A page that gets a new slot has no copy in swap yet, so it must be dirty.
                SlotId newSlot = after.slotOf(page);
                if (newSlot != null && before.slot(newSlot).state() != SlotState.IN_USE) {
                    checks.expect(after.folio(page).dirty(), page);
                }
            } else if (after.free(page)) {
                // A swap cache page may be freed only if swap has its content, or if nobody needs that content.
                boolean losesNothing = !isNewerThanSwap(before, page) || after.users(slot) == 0;
                checks.expect(!before.folio(page).writeback() && losesNothing, page);
            } else if (isNewerThanSwap(before, page)
                    || before.page(page).data() != after.page(page).data()) {
                // The page differs from its copy in swap, so it must stay dirty. There are two exceptions: this step
                // writes it back, or it is given up. A page is given up if no swap entry refers to its slot, and it
                // has left the swap cache or is unmapped.
                // currentPage is the page itself, or its destination if the page has been migrated.
                Pfn currentPage = after.migrationTarget(page);
                boolean isGivenUp =
                        after.users(slot) == 0 && (after.slotOf(currentPage) == null || !isMapped(after, page));
                checks.expect(isGivenUp || isNewerThanSwap(after, currentPage) || writesBack(step, page), page);
            }
        }
    }

    /**
     * Whether the kernel has reliably recorded that the page is newer than its copy in swap. The folio's dirty flag is
     * such a record. A single dirty PTE is not: when zap or COW removes the PTE of an anonymous page, the dirty bit is
     * discarded. So dirty PTEs count only if every PTE of the page is dirty, and no swap entry refers to its slot.
     */
    private static boolean isNewerThanSwap(Machine m, Pfn page) {
        if (m.free(page)) {
            return false;
        }
        // A ptrace write in progress (Poking) is about to set the dirty flag.
        if (m.folio(page).dirty()
                || m.mms()
                        .any(mm -> mm.call() instanceof Call.Poking tracer
                                && tracer.page().equals(page))) {
            return true;
        }
        SlotId slot = m.slotOf(page);
        // Count the dirty PTEs that map the page, in all address spaces.
        int dirtyPtes = m.mms()
                .sum(mm -> mm.ptes()
                        .count(pte -> pte instanceof Pte.Present entry
                                && entry.dirty()
                                && entry.page().equals(page)));
        return dirtyPtes > 0 && dirtyPtes == m.mappings(page) && (slot == null || m.users(slot) == 0);
    }

    /** Whether a PTE or a migration entry refers to the page. */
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

    /** Checks each slot that the step has taken into use. */
    private static void checkNewSlots(TakenStep step, Checks checks) {
        Machine before = step.before();
        if (before.slots() != step.after().slots()) {
            step.after().slots().forEach((id, slot) -> {
                SlotState old = before.slot(id).state();
                if (slot.state() == SlotState.IN_USE && old != SlotState.IN_USE) {
                    checks.expect(isAvailable(before, id) && !skipsHigherPriorityDevice(step, id), id);
                }
            });
        }
    }

    private static boolean isAvailable(Machine m, SlotId slot) {
        return m.slot(slot).state() == SlotState.FREE && m.deviceStateOf(slot) == SwapDeviceState.ON;
    }

    /**
     * Whether the step took this slot although a device of higher priority (a lower index) had a free slot. Returns
     * false for the slots of a large folio, because the other device may have lacked enough contiguous slots.
     */
    private static boolean skipsHigherPriorityDevice(TakenStep step, SlotId slot) {
        Bounds bounds = step.before().bounds();
        int device = bounds.swapDeviceOf(slot).index();
        return device > 0
                && !step.after().folios().any(folio -> folio.large() && folio.caches(slot))
                && bounds.slotIds().stream()
                        .anyMatch(other ->
                                bounds.swapDeviceOf(other).index() < device && isAvailable(step.before(), other));
    }
}
