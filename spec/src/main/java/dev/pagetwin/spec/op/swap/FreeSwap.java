package dev.pagetwin.spec.op.swap;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Ends.WORK;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.op.shared.Release;
import dev.pagetwin.spec.state.Pfn;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Removes a page with swap count zero from the swap cache and frees its slot. Locks: folio lock. */
@Operation(kernel = "folio_free_swap", ends = WORK, text = "{page} leaves the swap cache")
public record FreeSwap(Pfn page) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        Rejection rejection = Guards.requireCachedAndIdle(m, page);
        if (rejection != null) {
            return rejection;
        }
        return Release.canFreeSwap(m, page) ? null : SLOT_HAS_USERS;
    }

    @Override
    public Outcome step(Machine m) {
        return Outcome.ok(Release.deleteFromSwapCache(m, page));
    }
}
