package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.state.Pte;

/** Every access to a tagged mapping must fault until the page has tag storage. */
final class PteWithoutStorageIsProtNone implements Invariant {
    @Override
    public String sentence() {
        return "A PTE that waits for tag storage is PROT_NONE and tagged, in a tagged VMA.";
    }

    @Override
    public String risk() {
        return "{0} may access its page at {1} before it has tag storage";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        m.mms()
                .forEach((mm, space) -> space.ptes().forEach((va, pte) -> {
                    if (pte instanceof Pte.Present entry && entry.waits()) {
                        boolean vma =
                                !space.vmas().has(va) || space.vmas().at(va).mte();
                        checks.expect(entry.prot() == Prot.NONE && entry.tagged() && vma, mm, va);
                    }
                }));
    }
}
