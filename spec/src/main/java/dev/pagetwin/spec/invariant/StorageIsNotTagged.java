package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;

/** Tag storage pages cannot be tagged. */
final class StorageIsNotTagged implements Invariant {
    @Override
    public String sentence() {
        return "A page of tag storage is without storage of its own.";
    }

    @Override
    public String risk() {
        return "page {0} may free tag storage that it never had, corrupting other pages' tags";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        m.folios()
                .forEach((head, folio) -> m.pagesOf(head).forEach(page -> {
                    if (m.blockAround(page) != null) {
                        checks.expect(!m.page(page).reserved(), page);
                    }
                }));
    }
}
