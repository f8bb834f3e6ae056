package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.state.SlotId;

/** A swap cache page must keep its slot allocated, or the slot's next owner finds a stale page. */
final class CachedSlotIsInUse implements Invariant {
    @Override
    public String sentence() {
        return "The slot of a swap cache page is in use.";
    }

    @Override
    public String risk() {
        return "the next owner of a swap slot may find stale page {0}";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        m.folios().forEach((page, folio) -> {
            SlotId slot = folio.slot();
            if (slot != null) {
                for (int i = 0; i < folio.pages(); i++) {
                    checks.expect(m.slot(slot.plus(i)).state() == SlotState.IN_USE, page, slot);
                }
            }
        });
    }
}
