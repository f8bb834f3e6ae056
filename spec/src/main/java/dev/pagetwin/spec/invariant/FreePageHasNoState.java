package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;

/** A freed page must not pass state to its next owner. */
final class FreePageHasNoState implements Invariant {
    @Override
    public String sentence() {
        return "A free page is blank: no content, no PG_mte_tagged.";
    }

    @Override
    public String risk() {
        return "the next owner of page frame {0} may see stale content";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        m.pages().forEach((id, page) -> {
            if (m.free(id)) {
                checks.expect(page.equals(m.blank()), id);
            }
        });
    }
}
