package dev.pagetwin.spec.op.access;

import static dev.pagetwin.spec.op.Actor.PROGRAM;
import static dev.pagetwin.spec.op.Operation.HARDWARE;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.AccessFlags;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A tag store instruction, on one granule; for permission and dirtiness it is a write. Locks: none.
 *
 * @param granule from 0
 * @param tag 0 to 15
 */
@Operation(kernel = HARDWARE, by = PROGRAM, text = "{mm} tags {va}")
public record Stg(MmId mm, Va va, int granule, int tag) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        Rejection rejection = Guards.canAccess(m, mm, va, /* write= */ true);
        return rejection == null ? Ldg.tagged(m, mm, va) : rejection;
    }

    @Override
    public Outcome step(Machine m) {
        Pfn page = m.mm(mm).presentAt(va).page();
        Page content = m.page(page);
        return Outcome.ok(AccessFlags.markYoungAndDirty(m, mm, va)
                .withPage(page, content.withTags(content.tags().with(granule, tag)))
                .withGhost(mm, va, ghost -> ghost.withTags(ghost.tags().with(granule, tag))));
    }
}
