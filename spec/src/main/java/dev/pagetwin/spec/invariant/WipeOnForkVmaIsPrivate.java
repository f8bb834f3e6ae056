package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;

/** Shared memory cannot be wiped for only one of its users. */
final class WipeOnForkVmaIsPrivate implements Invariant {
    @Override
    public String sentence() {
        return "A VM_WIPEONFORK VMA is private.";
    }

    @Override
    public String risk() {
        return "memory that {0} shares at {1} may be wiped for all its users";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        m.mms()
                .forEach((id, mm) -> mm.vmas().forEach((va, vma) -> {
                    if (vma.wipeOnFork()) {
                        checks.expect(!vma.shared(), id, va);
                    }
                }));
    }
}
