package dev.pagetwin.spec.op.vma;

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
 * Removes the VMAs of a range. {@code zap} then clears the PTEs one by one. Locks: {@code mmap_lock} (write), until the
 * last zap.
 *
 * @param len pages, at least 1
 */
@Operation(kernel = "do_vmi_munmap", by = PROGRAM, ends = MEMORY, text = "{mm} unmaps {va}")
public record Munmap(MmId mm, Va va, int len) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        return Guards.canBeginRangeCall(m, mm, va, len);
    }

    @Override
    public Outcome step(Machine m) {
        return Outcome.ok(Zap.begin(m, mm, va, Guards.last(va, len), ZapReason.MUNMAP));
    }
}
