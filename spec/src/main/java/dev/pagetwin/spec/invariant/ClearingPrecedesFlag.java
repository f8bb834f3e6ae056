package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.TagState;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Pte;

/** Lockless readers trust {@code PG_mte_tagged}, so it is set only after the tags are cleared. */
final class ClearingPrecedesFlag implements Invariant {
    @Override
    public String sentence() {
        return "During tag initialisation a page has PG_mte_lock; PG_mte_tagged is set afterwards.";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        m.mms().forEach((id, mm) -> {
            if (mm.call() instanceof Call.Protecting p
                    && p.clearing()
                    && mm.ptes().get(p.next()) instanceof Pte.Present e) {
                checks.expect(m.page(e.page()).tagState() == TagState.LOCKED, id, p.next());
            }
        });
    }
}
