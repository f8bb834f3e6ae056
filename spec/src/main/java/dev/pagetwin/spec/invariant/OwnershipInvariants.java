package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.invariant.Invariant.Attribute;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import java.util.List;

/**
 * Invariants that make copy-on-write safe: a private page that is writable, exclusive ({@code PageAnonExclusive}) or
 * pinned has one owner. Pages of the shmem file are shared on purpose, and exempt.
 */
final class OwnershipInvariants {
    static final List<Invariant> ALL = List.of(
            // Two processes that share a writable private page would see each other's stores.
            Invariant.named("WritablePageHasOneOwner")
                    .says("A private page with a writable PTE or migration entry is mapped exactly once.")
                    .risk("{0} can write to its page at {1}, which has other users")
                    .with(Attribute.COUNTS_HOLDERS)
                    .onKernels(KernelCheck.PAGES)
                    .checkedBy((m, _, checks) -> {
                        PteWalker.present(m, (mm, va, entry, _) -> {
                            if (entry.prot().writable() && isPrivate(m, entry.page())) {
                                checks.expect(countMappings(m, entry.page()) == 1, mm, va);
                            }
                        });
                        PteWalker.migrating(m, (mm, va, entry, _) -> {
                            if (entry.writable() && isPrivate(m, m.migrationTarget(entry.page()))) {
                                checks.expect(countMappings(m, m.migrationTarget(entry.page())) == 1, mm, va);
                            }
                        });
                    }),

            // fork must not share a page that a device may write to, and it looks for such pins only on pages with
            // PageAnonExclusive. So a writable page needs that flag.
            Invariant.named("WritableMeansExclusive")
                    .says("A writable private PTE maps an exclusive page.")
                    .risk("{0} can write to its page at {1}, which is not marked exclusive")
                    .onKernels(KernelCheck.PAGES)
                    .checkedBy((m, _, checks) -> {
                        PteWalker.present(m, (mm, va, entry, _) -> {
                            if (entry.prot().writable() && isPrivate(m, entry.page())) {
                                checks.expect(m.page(entry.page()).exclusive(), mm, va);
                            }
                        });
                    }),

            // A write fault reuses a PageAnonExclusive page without further checks, so it must not be shared.
            Invariant.named("ExclusivePageHasOneOwner")
                    .says("An exclusive page has exactly one PTE, swap entry or migration entry.")
                    .risk("the page of {0} at {1} is marked exclusive, but has other users")
                    .with(Attribute.COUNTS_HOLDERS)
                    .onKernels(KernelCheck.PAGES)
                    .checkedBy((m, _, checks) -> {
                        PteWalker.present(m, (mm, va, entry, _) -> {
                            if (m.page(entry.page()).exclusive()) {
                                checks.expect(countOwners(m, entry.page()) == 1, mm, va);
                            }
                        });
                        PteWalker.migrating(m, (mm, va, entry, _) -> {
                            if (entry.exclusive() && isPrivate(m, m.migrationTarget(entry.page()))) {
                                checks.expect(countOwners(m, m.migrationTarget(entry.page())) == 1, mm, va);
                            }
                        });
                        PteWalker.swapped(m, (mm, va, entry, _) -> {
                            if (entry.exclusive()) {
                                // The owners are the slot's swap entries. If the slot has a page in the swap cache, the
                                // PTEs of that page are owners too.
                                Pfn cached = m.cachedAt(entry.slot());
                                int owners = cached == null ? m.users(entry.slot()) : countOwners(m, cached);
                                checks.expect(owners == 1, mm, va);
                            }
                        });
                    }),

            // A write fault would copy a page that is not exclusive. The device that has pinned the page would then use
            // a page that the process no longer maps.
            Invariant.named("PinnedPageIsExclusive")
                    .says("A pinned private page that is mapped is exclusive.")
                    .risk("the page of {0} at {1} is pinned, but not marked exclusive")
                    .with(Attribute.COUNTS_HOLDERS)
                    .onKernels(KernelCheck.PAGES)
                    .checkedBy((m, _, checks) -> {
                        PteWalker.present(m, (mm, va, entry, _) -> {
                            if (m.pins(entry.page()) > 0 && isPrivate(m, entry.page())) {
                                checks.expect(m.page(entry.page()).exclusive(), mm, va);
                            }
                        });
                    }),

            // The device and the process must see each other's writes to a pinned page.
            Invariant.named("PinnedPageStays")
                    .says("A pinned private page stays mapped at its address until the process unmaps or moves it.")
                    .harm("the pinned page of {0} at {1} is no longer mapped there")
                    .onKernels(KernelCheck.READS)
                    .checkedBy((m, _, checks) -> {
                        m.mms().forEach((id, mm) -> checkPins(id, mm, checks));
                    }));

    private OwnershipInvariants() {}

    private static void checkPins(MmId id, Mm mm, Checks checks) {
        mm.pins().forEach((va, pin) -> {
            if (pin.placed()) { // the process has neither unmapped nor moved the address
                Pte.Present entry = mm.present(va);
                checks.expect(entry != null && entry.page().equals(pin.page()), id, va);
            }
        });
    }

    private static boolean isPrivate(Machine m, Pfn page) {
        return !m.file().holds(page);
    }

    private static int countMappings(Machine m, Pfn page) {
        return m.mappings(page)
                + m.entries(
                        Pte.Migration.class, e -> m.migrationTarget(e.page()).equals(page));
    }

    private static int countOwners(Machine m, Pfn page) {
        SlotId slot = m.slotOf(page);
        return countMappings(m, page) + (slot == null ? 0 : m.users(slot));
    }
}
