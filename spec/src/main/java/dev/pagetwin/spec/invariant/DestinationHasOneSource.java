package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.state.Destination;

/** A migration destination without a source stays locked; with two, both pages end up in one frame. */
final class DestinationHasOneSource implements Invariant {
    @Override
    public String sentence() {
        return "A migration destination has exactly one source.";
    }

    @Override
    public String harm() {
        return "page frame {0} leaks: it is a migration destination without a source";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        m.folios().forEach((page, folio) -> {
            if (folio.lock() == FolioLock.DESTINATION) {
                int sources = m.folios().count(source -> {
                    Destination to = source.to();
                    return source.lock() == FolioLock.MIGRATION
                            && to != null
                            && to.page().equals(page);
                });
                checks.expect(sources == 1, page);
            }
        });
    }
}
