package dev.pagetwin.spec.op.vma;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Actor.PROGRAM;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.ForkAdvice;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.op.shared.PmdMappings;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Sets or clears {@code VM_DONTCOPY} or {@code VM_WIPEONFORK} for later forks. Only private memory can be wiped. Locks:
 * {@code mmap_lock} (write).
 *
 * @param len pages, at least 1
 */
@Operation(kernel = "madvise_vma_behavior", by = PROGRAM, text = "{mm}: madvise {advice} on {va}")
public record MadviseFork(MmId mm, Va va, int len, ForkAdvice advice) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        Rejection rejection = Guards.canBeginRangeCall(m, mm, va, len);
        if (rejection != null) {
            return rejection;
        }
        for (int i = 0; i < len; i++) {
            if (advice == ForkAdvice.WIPEONFORK
                    && m.mm(mm).vmas().at(va.plus(i)).shared()) {
                return FILE_BACKED;
            }
        }
        return null;
    }

    @Override
    public Outcome step(Machine m) {
        Mm space = m.mm(mm);
        for (int i = 0; i < len; i++) {
            Va page = va.plus(i);
            space = space.withVmas(space.vmas().with(page, space.vmas().at(page).advised(advice)));
        }
        return Outcome.ok(PmdMappings.splitAtVmaBoundary(m.withMm(mm, space), mm, va, Guards.last(va, len)));
    }
}
