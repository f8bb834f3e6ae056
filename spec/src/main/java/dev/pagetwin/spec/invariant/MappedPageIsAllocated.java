package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.FileEntry;

/** A page that is freed while mapped would be shared with its next owner. */
final class MappedPageIsAllocated implements Invariant {
    @Override
    public String sentence() {
        return "A page that is mapped or in the page cache is allocated.";
    }

    @Override
    public String risk() {
        return "the page of {0} at {1} is reallocated while in use";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        PteWalker.present(m, (mm, va, entry, stored) -> checks.expect(!m.free(entry.page()), mm, va));
        m.file().entries().forEach((offset, entry) -> {
            if (entry instanceof FileEntry.Resident r) {
                checks.expect(!m.free(r.page()), offset);
            }
        });
    }
}
