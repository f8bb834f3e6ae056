package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.FileEntry;

/** shmem swap-in frees the slot at once, so the slot must have no other user. */
final class ShmemSlotHasOneUser implements Invariant {
    @Override
    public String sentence() {
        return "A shmem swap slot has exactly one user.";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        m.file().entries().forEach((offset, entry) -> {
            if (entry instanceof FileEntry.Swapped s) {
                checks.expect(m.users(s.slot()) == 1, offset);
            }
        });
    }
}
