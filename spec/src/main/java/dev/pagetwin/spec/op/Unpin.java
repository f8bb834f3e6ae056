package dev.pagetwin.spec.op;

import static dev.pagetwin.spec.id.Rejection.*;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Unpins a page ({@code unpin_user_page}), and frees it if that was the last reference. Locks: none. */
@Operation(
        by = Actor.PROGRAM,
        text = "{mm} unpins the page pinned at {va}",
        weight = 2,
        ends = Ends.WORK,
        rejects = {NO_SUCH_MM, NOT_PINNED},
        call = "unregistering the fixed buffer")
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
