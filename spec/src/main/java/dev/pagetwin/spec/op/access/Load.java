package dev.pagetwin.spec.op.access;

import static dev.pagetwin.spec.op.Actor.OBSERVATION;
import static dev.pagetwin.spec.op.Operation.HARDWARE;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/** A load instruction, with a pointer whose tag matches; returns the data. Locks: none. */
@Operation(kernel = HARDWARE, by = OBSERVATION, text = "{mm} reads {va}")
public record Load(MmId mm, Va va) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        return Guards.canAccess(m, mm, va, /* write= */ false);
    }

    @Override
    public Outcome step(Machine m) {
        return Outcome.value(m.mappedContent(mm, va).data(), m);
    }
}
