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
 * Punches a hole at one offset of the shmem file, as {@code MADV_REMOVE} does. If the page is in the page cache, it is
 * unmapped from every process and leaves that cache. If it is swapped out, its slot is freed. Locks: folio lock.
 *
 * <p>The model does all this in one step, because no process can tell the difference. A fault during the punch would
 * wait for the folio lock. A load or store during the punch has the same effect as one just before it.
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
                    boolean mapsThePage = Objects.equals(page, m.mm(mm).page(va));
                    if (mapsThePage) {
                        out = out.withMm(mm, out.mm(mm).withoutPte(va));
                    }
                }
            }
            out = Release.put(out, page);
        }
        return Outcome.ok(slot == null ? out : Zap.freeSwapAndCache(out, slot));
    }
}
