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
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A store instruction, with a pointer whose tag matches. Locks: none.
 *
 * @param data the value, 0 to 15
 */
@Operation(kernel = HARDWARE, by = PROGRAM, text = "{mm} stores to {va}")
public record Store(MmId mm, Va va, int data) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        return Guards.canAccess(m, mm, va, /* write= */ true);
    }

    @Override
    public Outcome step(Machine m) {
        Pfn page = m.mm(mm).presentAt(va).page();
        return Outcome.ok(AccessFlags.markYoungAndDirty(m, mm, va)
                .withPage(page, m.page(page).withData(data))
                .withGhost(mm, va, ghost -> ghost.withData(data)));
    }
}
