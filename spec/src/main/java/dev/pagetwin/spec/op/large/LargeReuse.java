package dev.pagetwin.spec.op.large;

import static dev.pagetwin.spec.id.Rejection.NOT_LARGE;
import static dev.pagetwin.spec.id.Rejection.SHARED;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.fork.Cow;
import dev.pagetwin.spec.op.shared.Release;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A write fault reuses a page of a large folio that only this process refers to. Linux 7.3 does so where 6.12 copies.
 * Unless the page is exclusive already, the folio leaves the swap cache, and only this page becomes exclusive. Locks:
 * as for {@code cow.reuse}.
 */
@Operation(kernel = "__wp_can_reuse_large_anon_folio", text = "{mm} reuses the page of its large folio at {va}")
public record LargeReuse(MmId mm, Va va) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        Rejection rejection = Cow.canBeginWriteFault(m, mm, va);
        if (rejection != null) {
            return rejection;
        }
        Pfn page = m.mm(mm).presentAt(va).page();
        if (!m.folio(page).large()) {
            return NOT_LARGE;
        }
        return m.page(page).exclusive() || hasSingleOwner(m, page) ? null : SHARED;
    }

    /**
     * Whether the only references are this process's PTEs and a swap cache that can be freed. The last mapped page of a
     * folio is copied all the same, which frees the folio.
     */
    private boolean hasSingleOwner(Machine m, Pfn page) {
        Pfn head = m.head(page);
        int ownPtes = m.mm(mm)
                .ptes()
                .count(pte -> pte instanceof Pte.Present p && m.head(p.page()).equals(head));
        int cacheReferences = m.folio(page).cached() ? m.folio(page).pages() : 0;
        return ownPtes > 1
                && m.references(page) == ownPtes + cacheReferences
                && (cacheReferences == 0 || Release.canFreeSwap(m, page));
    }

    @Override
    public Outcome step(Machine m) {
        return new Cow.Reuse(mm, va).step(m);
    }
}
