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
    public void judge(Machine m, Accounting accounting, Checks checks) {
        m.slots().forEach((id, slot) -> checks.expect(accounting.users().at(id) == m.users(id), id));
    }
}
