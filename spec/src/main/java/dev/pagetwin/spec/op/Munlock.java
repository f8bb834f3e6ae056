package dev.pagetwin.spec.op;

import static dev.pagetwin.spec.id.Rejection.*;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Clears {@code VM_LOCKED} on a range ({@code munlock}). Locks: {@code mmap_lock} (write).
 *
 * @param len pages, at least 1
 */
@Operation(
        by = Actor.PROGRAM,
        text = "{mm} unlocks {va}",
        weight = 2,
        rejects = {NO_SUCH_MM, MMAP_LOCKED, OUT_OF_RANGE, NOT_MAPPED},
        call = "munlock")
public record Munlock(MmId mm, Va va, int len) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        return Guards.canBeginRangeCall(m, mm, va, len);
    }

    @Override
    public Outcome step(Machine m) {
        return Outcome.ok(Mlock.locked(m, mm, va, len, false));
    }
}
