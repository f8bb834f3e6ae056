package dev.pagetwin.spec.op.vma;

import static dev.pagetwin.spec.op.Actor.PROGRAM;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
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
 * Sets {@code VM_LOCKED} on a range, so reclaim skips its PTEs; migration, KSM and zap do not. Swapped pages return
 * through separate faults ({@code mm_populate}), so a locked VMA may hold swap entries for a while. A PMD mapping
 * that now spans two VMAs is split. Locks: {@code mmap_lock} (write).
 *
 * @param len pages, at least 1
 */
@Operation(kernel = "do_mlock", by = PROGRAM, text = "{mm} locks {va} in memory")
public record Mlock(MmId mm, Va va, int len) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        return Guards.canBeginRangeCall(m, mm, va, len);
    }

    @Override
    public Outcome step(Machine m) {
        return Outcome.ok(setVmLocked(m, mm, va, len, true));
    }

    static Machine setVmLocked(Machine m, MmId mm, Va va, int len, boolean value) {
        Mm space = m.mm(mm);
        for (int i = 0; i < len; i++) {
            Va page = va.plus(i);
            space = space.withVmas(space.vmas().with(page, space.vmas().at(page).withLocked(value)));
        }
        return PmdMappings.splitAtVmaBoundary(m.withMm(mm, space), mm, va, Guards.last(va, len));
    }
}
