package dev.pagetwin.spec.op.shmem;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Actor.PROGRAM;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Release;
import dev.pagetwin.spec.op.vma.Zap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Punches a hole in the shmem file, as {@code MADV_REMOVE} does. A resident page is unmapped everywhere and leaves the
 * page cache; a swapped page's slot is freed. This is one step, because faults wait for the folio lock, and an access
 * in between is equivalent to one just before. Locks: folio lock.
 */
@Operation(kernel = "shmem_undo_range", by = PROGRAM, text = "{off} is punched")
public record Punch(Offset off) implements Op {
    @Override
    public @Nullable Rejection guard(Machine m) {
        Pfn page = m.file().resident(off);
        if (page == null) {
            return null;
        }
        if (m.folio(page).locked()) {
            return FOLIO_LOCKED;
        }
        for (MmId mm : m.mms().keys()) {
            for (Va va : m.mm(mm).ptes().keys()) {
                if (m.pteLocked(mm, va) && Objects.equals(page, m.mm(mm).page(va))) {
                    return PTE_LOCKED;
                }
            }
        }
        return null;
    }

    @Override
    public Outcome step(Machine m) {
        Machine out = m.withFile(m.file().without(off).withGhost(off, m.zeroContent()));
        Pfn page = m.file().resident(off);
        SlotId slot = m.file().swapped(off);
        if (page != null) {
            for (MmId mm : m.mms().keys()) {
                for (Va va : m.mm(mm).ptes().keys()) {
                    boolean maps = Objects.equals(page, m.mm(mm).page(va));
                    if (maps) {
                        out = out.withMm(mm, out.mm(mm).withoutPte(va));
                    }
                }
            }
            out = Release.put(out, page);
        }
        return Outcome.ok(slot == null ? out : Zap.freeSwapAndCache(out, slot));
    }
}
