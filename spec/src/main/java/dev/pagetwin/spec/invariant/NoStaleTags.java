package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;

/** A process must never see a previous owner's tags. */
final class NoStaleTags implements Invariant {
    @Override
    public String sentence() {
        return "A tagged page mapped without tag access holds its owner's tags, which mprotect may expose.";
    }

    @Override
    public String harm() {
        return "the page of {0} at {1} has stale tags, which mprotect would expose";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        PteWalker.present(m, (mm, va, entry, stored) -> {
            if (!entry.exposesTags() && m.page(entry.page()).tagged()) {
                checks.expect(m.page(entry.page()).tags().equals(stored.tags()), mm, va);
            }
        });
    }
}
