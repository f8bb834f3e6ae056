package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;

/** The main invariant for data: a load returns the last store. */
final class ProgramReadsItsData implements Invariant {
    @Override
    public String sentence() {
        return "A load through a present PTE returns the data last stored.";
    }

    @Override
    public String harm() {
        return "{0} reads wrong data at {1}";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        PteWalker.present(
                m, (mm, va, entry, stored) -> checks.expect(m.page(entry.page()).data() == stored.data(), mm, va));
    }
}
