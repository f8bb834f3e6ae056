package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.TagState;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;

/** If a path leaves {@code PG_mte_lock} set without {@code PG_mte_tagged}, later tasks wait forever. */
final class TagLockHasOneHolder implements Invariant {
    @Override
    public String sentence() {
        return "A page with only PG_mte_lock set is having its tags cleared by exactly one call.";
    }

    @Override
    public String risk() {
        return "a task that tags page {0} may wait forever, or clear another task's tags";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        m.pages().forEach((page, content) -> {
            if (content.tagState() == TagState.LOCKED) {
                checks.expect(clearing(m, page) == 1, page);
            }
        });
    }

    private static int clearing(Machine m, Pfn page) {
        int[] n = {0};
        m.mms().forEach((id, mm) -> {
            boolean clears = mm.call() instanceof Call.Protecting p
                    && p.clearing()
                    && mm.ptes().get(p.next()) instanceof Pte.Present e
                    && e.page().equals(page);
            n[0] += clears ? 1 : 0;
        });
        return n[0];
    }
}
