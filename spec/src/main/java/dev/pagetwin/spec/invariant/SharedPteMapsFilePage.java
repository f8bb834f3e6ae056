package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import java.util.Objects;

/** All processes that map a shmem offset must see the same page. */
final class SharedPteMapsFilePage implements Invariant {
    @Override
    public String sentence() {
        return "A PTE in a shared VMA maps the page cache page at its offset.";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        m.mms()
                .forEach((id, mm) -> mm.vmas().forEach((va, vma) -> {
                    var offset = vma.offset();
                    var page = mm.page(va);
                    if (offset != null && page != null) {
                        checks.expect(
                                Objects.equals(m.migrationTarget(page), m.file().resident(offset)), id, va);
                    }
                }));
    }
}
