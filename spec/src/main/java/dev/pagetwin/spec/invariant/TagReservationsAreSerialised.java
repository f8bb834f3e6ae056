package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.Call;

/** Tag storage reservations are serialised. */
final class TagReservationsAreSerialised implements Invariant {
    @Override
    public String sentence() {
        return "One fault at a time reserves tag storage, for a data folio that has none.";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        m.mms().forEach((mm, space) -> {
            if (space.call() instanceof Call.Reserving call) {
                boolean wants = m.pagesOf(call.page()).stream().allMatch(m::taggable)
                        && m.blocks(call.page()).contains(call.next())
                        && !m.hasStorage(call.page());
                boolean alone = m.mms().count(other -> other.call() instanceof Call.Reserving) == 1;
                checks.expect(wants && alone, mm);
            }
        });
    }
}
