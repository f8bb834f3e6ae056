package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;

/** {@code _refcount} must match the references actually held. */
final class RefcountMatchesReferences implements Invariant {
    @Override
    public String sentence() {
        return "A page's reference count is the number of its holders.";
    }

    @Override
    public String risk() {
        return "page frame {0} is freed while in use";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        m.pages()
                .forEach(
                        (page, content) -> checks.expect(accounting.references().at(page) == m.references(page), page));
    }
}
