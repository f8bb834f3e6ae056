package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.Folio;

/** Reclaim may only discard content that {@code MADV_FREE} covers. */
final class OnlyLazyFreeIsDiscardable implements Invariant {
    @Override
    public String sentence() {
        return "A page that reclaim may discard is covered by MADV_FREE or is all zero.";
    }

    @Override
    public String harm() {
        return "the content that {0} stored at {1} is lost under memory pressure";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        PteWalker.present(m, (mm, va, entry, stored) -> {
            Folio folio = m.folios().get(entry.page());
            boolean clean = folio != null && folio.lazyFree() && !folio.dirty() && !entry.dirty();
            if (clean && m.references(entry.page()) == m.mappings(entry.page())) {
                checks.expect(stored.discardable() || stored.isZero(), mm, va);
            }
        });
    }
}
