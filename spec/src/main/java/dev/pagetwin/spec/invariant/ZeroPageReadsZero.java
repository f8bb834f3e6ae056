package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;

/** The zero page reads as zero, data and tags, so it is right only where that was last stored. */
final class ZeroPageReadsZero implements Invariant {
    @Override
    public String sentence() {
        return "The zero page is mapped only where the expected data and tags are zero.";
    }

    @Override
    public String harm() {
        return "{0} reads zeroes at {1} where it stored something";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        PteWalker.zero(m, (mm, va, entry, stored) -> checks.expect(stored.isZero(), mm, va));
    }
}
