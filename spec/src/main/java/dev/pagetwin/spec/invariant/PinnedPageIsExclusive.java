package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;

/** COW of a pinned page would leave the device with a page that the process no longer maps. */
final class PinnedPageIsExclusive implements Invariant {
    @Override
    public String sentence() {
        return "A pinned page that is mapped is exclusive.";
    }

    @Override
    public String risk() {
        return "DMA to the page that {0} pinned at {1} is invisible to {0} after its next store";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        PteWalker.present(m, (mm, va, entry, stored) -> {
            if (m.pins(entry.page()) > 0) {
                checks.expect(m.page(entry.page()).exclusive(), mm, va);
            }
        });
    }
}
