package dev.pagetwin.spec.op;

import static dev.pagetwin.spec.id.Rejection.*;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/** A load instruction, with a pointer whose tag matches; returns the data. Locks: none. */
@Operation(
        by = Actor.OBSERVATION,
        text = "{mm} reads {va}",
        weight = 2,
        rejects = {NO_SUCH_MM, NOT_PRESENT, PTE_LOCKED, NOT_ACCESSIBLE},
        call = "a load")
public record Load(MmId mm, Va va) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        return Guards.accesses(m, mm, va, false);
    }

    @Override
    public Outcome step(Machine m) {
        return Outcome.value(m.mappedContent(mm, va).data(), m);
    }
}
