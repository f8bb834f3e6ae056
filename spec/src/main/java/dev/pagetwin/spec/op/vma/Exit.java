package dev.pagetwin.spec.op.vma;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Actor.PROGRAM;
import static dev.pagetwin.spec.op.Ends.MEMORY;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.ZapReason;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The process exits. {@code zap} then clears its PTEs one by one, and the last {@code zap} removes the address space.
 */
@Operation(kernel = "exit_mmap", by = PROGRAM, ends = MEMORY, text = "{mm} exits")
public record Exit(MmId mm) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        Rejection rejection = Guards.canBeginCall(m, mm);
        if (rejection != null) {
            return rejection;
        }
        return m.mms().count(space -> !space.exiting()) == 1 ? LAST_MM : null;
    }

    @Override
    public Outcome step(Machine m) {
        return Outcome.ok(Zap.begin(m, mm, Va.of(0), Guards.last(m.bounds()), ZapReason.EXIT));
    }
}
