package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.Content;

/** An empty PTE or shmem hole reads as zero, so clearing one by mistake loses data. */
final class EmptyEntryReadsZero implements Invariant {
    @Override
    public String sentence() {
        return "An empty private PTE (unless being installed) or a shmem hole has zero expected content.";
    }

    @Override
    public String harm() {
        return "the page that {0} stored to at {1} is gone";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        m.mms()
                .forEach((id, mm) -> mm.vmas().forEach((va, vma) -> {
                    if (!vma.shared() && !mm.ptes().has(va) && !m.pteLocked(id, va)) {
                        Content stored = mm.ghost().get(va);
                        checks.expect(stored == null || stored.isZero(), id, va);
                    }
                }));
        m.file().ghost().forEach((offset, stored) -> {
            if (!m.file().entries().has(offset)) {
                checks.expect(stored.isZero(), "somebody", offset);
            }
        });
    }
}
