package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;

/** The main invariant for tags: a tag load returns the last tag store. */
final class ProgramReadsItsTags implements Invariant {
    @Override
    public String sentence() {
        return "A tag load through an accessible tagged PTE returns the tags last stored.";
    }

    @Override
    public String harm() {
        return "{0} reads wrong tags at {1}";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        PteWalker.present(m, (mm, va, entry, stored) -> {
            if (entry.exposesTags()) {
                checks.expect(m.page(entry.page()).tags().equals(stored.tags()), mm, va);
            }
        });
    }
}
