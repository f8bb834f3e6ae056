package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;

/** Without {@code PG_mte_tagged}, the next copy or swap-out drops the page's tags. */
final class ExposedTagsAreValid implements Invariant {
    @Override
    public String sentence() {
        return "A page mapped by an accessible tagged PTE has PG_mte_tagged.";
    }

    @Override
    public String risk() {
        return "the tags that {0} stores at {1} are lost when the page is copied or saved";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        PteWalker.present(m, (mm, va, entry, stored) -> {
            if (entry.exposesTags()) {
                checks.expect(m.page(entry.page()).tagged(), mm, va);
            }
        });
    }
}
