package dev.pagetwin.spec.op.fork;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Actor.PROGRAM;
import static dev.pagetwin.spec.op.Ends.WORK;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Release;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Unpins a page, and frees it if that was the last reference. Locks: none. */
@Operation(kernel = "unpin_user_page", by = PROGRAM, ends = WORK, text = "{mm} unpins the page pinned at {va}")
public record Unpin(MmId mm, Va va) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        if (!m.alive(mm)) {
            return NO_SUCH_MM;
        }
        return m.mm(mm).pins().has(va) ? null : NOT_PINNED;
    }

    @Override
    public Outcome step(Machine m) {
        Mm space = m.mm(mm);
        Machine out = m.withMm(mm, space.withPins(space.pins().without(va)));
        return Outcome.ok(Release.put(out, space.pins().at(va).page()));
    }
}
