package dev.pagetwin.spec.op.access;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Actor.OBSERVATION;
import static dev.pagetwin.spec.op.Operation.HARDWARE;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A tag load instruction, on one granule; returns the tag. Locks: none.
 *
 * @param granule from 0
 */
@Operation(kernel = HARDWARE, by = OBSERVATION, text = "{mm} reads the tag of {va}")
public record Ldg(MmId mm, Va va, int granule) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        Rejection rejection = Guards.canAccess(m, mm, va, /* write= */ false);
        return rejection == null ? tagged(m, mm, va) : rejection;
    }

    @Override
    public Outcome step(Machine m) {
        return Outcome.value(m.mappedContent(mm, va).tags().get(granule), m);
    }

    /** Tag accesses through an untagged PTE mean nothing, so no program is assumed to make them. */
    static @Nullable Rejection tagged(Machine m, MmId mm, Va va) {
        Pte.Mapped entry = m.mm(mm).mapped(va);
        return entry != null && entry.tagged() ? null : NOT_TAGGED;
    }
}
