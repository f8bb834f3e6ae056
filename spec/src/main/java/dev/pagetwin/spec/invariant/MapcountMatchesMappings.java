package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;

/** {@code _mapcount} must match the page tables. */
final class MapcountMatchesMappings implements Invariant {
    @Override
    public String sentence() {
        return "A page's map count is the number of PTEs that map it.";
    }

    @Override
    public String risk() {
        return "page frame {0} is reclaimed too early or never: its map count is wrong";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        m.pages().forEach((page, content) -> checks.expect(accounting.mappings().at(page) == m.mappings(page), page));
    }
}
