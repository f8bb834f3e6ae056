package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;

/** The count in {@code swap_map} must match the swap entries. */
final class SwapCountMatchesEntries implements Invariant {
    @Override
    public String sentence() {
        return "A slot's swap count is the number of its swap entries, including shmem's.";
    }

    @Override
    public void judge(Machine m, Accounting ledger, Checks reach) {
        m.slots().forEach((id, slot) -> reach.expect(ledger.users().at(id) == m.users(id), id));
    }
}
