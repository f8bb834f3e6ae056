package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;

/** Swap, migration and shmem preserve data. */
final class NoLostData implements Invariant {
    @Override
    public String sentence() {
        return "Swap entries, migration entries and shmem preserve the data last stored.";
    }

    @Override
    public String harm() {
        return "the data that {0} stored at {1} is lost";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        PteWalker.nonPresent(m, (mm, va, back, stored) -> checks.expect(back.data() == stored.data(), mm, va));
    }
}
