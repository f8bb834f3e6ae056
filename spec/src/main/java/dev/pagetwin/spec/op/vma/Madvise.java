package dev.pagetwin.spec.op.vma;

import static dev.pagetwin.spec.op.Actor.PROGRAM;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Advice;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.ZapReason;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * {@code MADV_DONTNEED} clears the range in {@code zap} steps; shmem keeps its content. {@code MADV_PAGEOUT} is only a
 * hint to reclaim. The kernel zaps the VMAs that precede a locked one; the model rejects the whole call. Locks:
 * {@code mmap_lock} (read).
 *
 * @param len pages, at least 1
 */
@Operation(kernel = "do_madvise", by = PROGRAM, text = "{mm}: madvise {advice} on {va}")
public record Madvise(MmId mm, Va va, int len, Advice advice) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        Rejection rejection = Guards.canBeginRangeCall(m, mm, va, len);
        return rejection == null ? Guards.requireNoMlock(m, mm, va, len) : rejection;
    }

    @Override
    public Outcome step(Machine m) {
        return switch (advice) {
            case DONTNEED -> Outcome.ok(Zap.begin(m, mm, va, Guards.last(va, len), ZapReason.DONTNEED));
            case PAGEOUT -> Outcome.ok(m);
        };
    }
}
