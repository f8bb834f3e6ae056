package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.invariant.Invariant.Attribute;
import dev.pagetwin.spec.state.FileEntry;
import dev.pagetwin.spec.state.SlotId;
import java.util.List;
import java.util.Objects;

/**
 * Invariants of swap slots: a slot is in use exactly while something refers to it. That can be a swap entry, a page in
 * the swap cache, or a read that bypasses the swap cache.
 */
final class SwapInvariants {
    static final List<Invariant> ALL = List.of(
            // A freed slot can be reused. An old swap entry would then lead to the data of the slot's next owner.
            Invariant.named("SwapEntrySlotIsInUse")
                    .says("A swap entry, in a page table or in shmem, points to a slot in use.")
                    .risk("the page of {0} at {1} is lost as soon as its swap slot is reused")
                    .onKernels(KernelCheck.SWAP_SLOTS)
                    .checkedBy((m, _, checks) -> {
                        PteWalker.swapped(
                                m,
                                (mm, va, entry, _) ->
                                        checks.expect(m.slot(entry.slot()).state() == SlotState.IN_USE, mm, va));
                        m.file().entries().forEach((offset, entry) -> {
                            if (entry instanceof FileEntry.Swapped swapped) {
                                checks.expect(m.slot(swapped.slot()).state() == SlotState.IN_USE, offset);
                            }
                        });
                    }),

            // A swap cache page must keep its slot allocated, or the slot's next owner finds a stale page.
            Invariant.named("CachedSlotIsInUse")
                    .says("The slot of a swap cache page is in use.")
                    .risk("the next owner of a swap slot may find stale page {0}")
                    .onKernels(KernelCheck.SWAP_SLOTS)
                    .checkedBy((m, _, checks) -> {
                        m.folios().forEach((page, folio) -> {
                            SlotId slot = folio.slot();
                            if (slot != null) {
                                for (int i = 0; i < folio.pages(); i++) {
                                    checks.expect(m.slot(slot.plus(i)).state() == SlotState.IN_USE, page, slot);
                                }
                            }
                        });
                    }),

            // An allocated swap slot without a reference is never freed.
            Invariant.named("SlotInUseIsReferenced")
                    .says("A slot in use is held by a swap entry, shmem, the swap cache or a swap cache bypass read.")
                    .harm("swap slot {0} leaks: it is allocated but unreferenced")
                    .with(Attribute.COUNTS_HOLDERS, Attribute.SHOWS_AS_LEAK)
                    .onKernels(KernelCheck.SWAP_SLOTS)
                    .checkedBy((m, _, checks) -> {
                        m.slots().forEach((id, slot) -> {
                            if (slot.state() == SlotState.IN_USE) {
                                checks.expect(m.users(id) > 0 || m.cachedAt(id) != null || m.claimed(id), id);
                            }
                        });
                    }),

            // Two swap cache pages for one slot could get different contents. cachedAt returns just one page for a
            // slot, so a second page would fail the comparison below.
            Invariant.named("SlotHasOnePage")
                    .says("A slot has at most one swap cache page.")
                    .risk("two pages cache one swap slot: page {0} may be lost")
                    .onKernels(KernelCheck.SWAP_SLOTS)
                    .checkedBy((m, _, checks) -> {
                        m.folios().forEach((page, folio) -> {
                            SlotId slot = folio.slot();
                            if (slot != null) {
                                for (int i = 0; i < folio.pages(); i++) {
                                    checks.expect(Objects.equals(page.plus(i), m.cachedAt(slot.plus(i))), page, slot);
                                }
                            }
                        });
                    }),

            // Any page that swapoff leaves on the device is lost.
            Invariant.named("DisabledSwapDeviceIsEmpty")
                    .says("Every slot of a disabled swap device is free.")
                    .harm("the content of swap slot {0} is lost: its swap device is disabled")
                    .onKernels(KernelCheck.none("swapoff frees the counts with the device"))
                    .checkedBy((m, _, checks) -> {
                        m.slots().forEach((id, slot) -> {
                            if (m.deviceStateOf(id) == SwapDeviceState.OFF) {
                                checks.expect(slot.state() == SlotState.FREE, id);
                            }
                        });
                    }));

    private SwapInvariants() {}
}
