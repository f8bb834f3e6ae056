package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.SlotId;
import java.util.Objects;

/** Two swap cache pages for one slot would diverge. */
final class SlotHasOnePage implements Invariant {
    @Override
    public String sentence() {
        return "A slot has at most one swap cache page.";
    }

    @Override
    public String risk() {
        return "two pages cache one swap slot: page {0} may be lost";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        m.folios().forEach((page, folio) -> {
            SlotId slot = folio.slot();
            if (slot != null) {
                for (int i = 0; i < folio.pages(); i++) {
                    checks.expect(Objects.equals(page.plus(i), m.cachedAt(slot.plus(i))), page, slot);
                }
            }
        });
    }
}
