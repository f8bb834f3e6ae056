package dev.pagetwin.spec.op;

import static dev.pagetwin.spec.id.Rejection.*;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.state.Pfn;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Removes a page with swap count zero from the swap cache and frees its slot ({@code folio_free_swap}). Locks: folio
 * lock.
 */
@Operation(
        text = "{page} leaves the swap cache",
        weight = 2,
        ends = Ends.WORK,
        rejects = {PAGE_FREE, FOLIO_LOCKED, NOT_CACHED, UNDER_WRITEBACK, SLOT_HAS_USERS},
        trigger = "left to the kernel, then checked")
public record FreeSwap(Pfn page) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        Rejection no = Guards.cachedAndIdle(m, page);
        if (no != null) {
            return no;
        }
        return Release.canFreeSwap(m, page) ? null : SLOT_HAS_USERS;
    }

    @Override
    public Outcome step(Machine m) {
        return Outcome.ok(Release.uncache(m, page));
    }
}
