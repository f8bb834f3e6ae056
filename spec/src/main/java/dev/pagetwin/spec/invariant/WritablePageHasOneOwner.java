package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;

/** Two processes that share a writable private page would see each other's stores. */
final class WritablePageHasOneOwner implements Invariant {
    @Override
    public String sentence() {
        return "A private page with a writable PTE or migration entry is mapped exactly once.";
    }

    @Override
    public String risk() {
        return "stores by {0} at {1} are visible to other users of the page";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        PteWalker.present(m, (mm, va, entry, stored) -> {
            if (entry.prot().writable() && !m.file().holds(entry.page())) {
                checks.expect(mappings(m, entry.page()) == 1, mm, va);
            }
        });
        PteWalker.migrating(m, (mm, va, entry, stored) -> {
            if (entry.writable() && !m.file().holds(m.migrationTarget(entry.page()))) {
                checks.expect(mappings(m, m.migrationTarget(entry.page())) == 1, mm, va);
            }
        });
    }

    /** Present mappings plus migration entries. */
    private static int mappings(Machine m, Pfn page) {
        return m.mappings(page)
                + m.entries(pte -> pte instanceof Pte.Migration e
                        && m.migrationTarget(e.page()).equals(page));
    }
}
