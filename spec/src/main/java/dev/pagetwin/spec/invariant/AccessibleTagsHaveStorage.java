package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.Pte;

/** Hardware tag accesses must only reach memory that is reserved for tags. */
final class AccessibleTagsHaveStorage implements Invariant {
    @Override
    public String sentence() {
        return "A page mapped by an accessible tagged PTE has tag storage.";
    }

    @Override
    public String harm() {
        return "the tags that {0} stores at {1} overwrite another page's data";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        m.mms()
                .forEach((mm, space) -> space.ptes().forEach((va, pte) -> {
                    if (m.managed() && pte instanceof Pte.Present entry && entry.exposesTags()) {
                        checks.expect(m.hasStorage(entry.page()), mm, va);
                    }
                }));
    }
}
