package dev.pagetwin.spec.op.vma;

import static dev.pagetwin.spec.op.Actor.PROGRAM;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Clears {@code VM_LOCKED} on a range ({@code munlock}). Locks: {@code mmap_lock} (write).
 *
 * @param len pages, at least 1
 */
@Operation(kernel = "apply_vma_lock_flags", by = PROGRAM, text = "{mm} unlocks {va}")
public record Munlock(MmId mm, Va va, int len) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        return Guards.canBeginRangeCall(m, mm, va, len);
    }

    @Override
    public Outcome step(Machine m) {
        return Outcome.ok(Mlock.setVmLocked(m, mm, va, len, false));
    }
}
