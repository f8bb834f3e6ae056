package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;

/** fork relies on {@code PageAnonExclusive} to avoid sharing a page that a device writes to. */
final class WritableMeansExclusive implements Invariant {
    @Override
    public String sentence() {
        return "A writable private PTE maps an exclusive page.";
    }

    @Override
    public String risk() {
        return "after fork, DMA to {1} of {0} may be visible to the child";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        PteWalker.present(m, (mm, va, entry, stored) -> {
            if (entry.prot().writable() && !m.file().holds(entry.page())) {
                checks.expect(m.page(entry.page()).exclusive(), mm, va);
            }
        });
    }
}
