package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;

/** A write fault reuses a {@code PageAnonExclusive} page without further checks, so it must not be shared. */
final class ExclusivePageHasOneOwner implements Invariant {
    @Override
    public String sentence() {
        return "An exclusive page has exactly one PTE, swap entry or migration entry.";
    }

    @Override
    public String risk() {
        return "stores by {0} at {1} may be visible to other users of the page";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        PteWalker.present(m, (mm, va, entry, stored) -> {
            if (m.page(entry.page()).exclusive()) {
                checks.expect(owners(m, entry.page()) == 1, mm, va);
            }
        });
        PteWalker.migrating(m, (mm, va, entry, stored) -> {
            if (entry.exclusive() && !m.file().holds(m.migrationTarget(entry.page()))) {
                checks.expect(owners(m, m.migrationTarget(entry.page())) == 1, mm, va);
            }
        });
        PteWalker.swapped(m, (mm, va, entry, stored) -> {
            if (entry.exclusive()) {
                Pfn cached = m.cachedAt(entry.slot());
                checks.expect((cached == null ? m.users(entry.slot()) : owners(m, cached)) == 1, mm, va);
            }
        });
    }

    /** The number of PTEs, migration entries and swap entries for the page. */
    private static int owners(Machine m, Pfn page) {
        SlotId slot = m.slotOf(page);
        return m.mappings(page)
                + m.entries(pte -> pte instanceof Pte.Migration e
                        && m.migrationTarget(e.page()).equals(page))
                + (slot == null ? 0 : m.users(slot));
    }
}
