package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;

/** Tag storage is reserved per folio, for head and tail pages alike. */
final class TagStorageCoversFolio implements Invariant {
    @Override
    public String sentence() {
        return "Either all pages of a folio have tag storage reserved, or none has.";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        m.folios().forEach((head, folio) -> {
            if (m.managed() && folio.large()) {
                checks.expect(
                        m.pagesOf(head).stream()
                                        .map(page -> m.page(page).reserved())
                                        .distinct()
                                        .count()
                                == 1,
                        head);
            }
        });
    }
}
