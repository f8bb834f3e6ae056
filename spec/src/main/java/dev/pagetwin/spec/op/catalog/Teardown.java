package dev.pagetwin.spec.op.catalog;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.fork.Unpin;
import dev.pagetwin.spec.op.shmem.Punch;
import dev.pagetwin.spec.op.swap.FlushSlot;
import dev.pagetwin.spec.op.swap.FreeSwap;
import dev.pagetwin.spec.op.vma.Exit;
import dev.pagetwin.spec.op.vma.Munmap;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Id;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Chooses the steps that free all memory of a machine, in order to find leaks: whatever is still allocated afterwards
 * has leaked. The machine must be idle, with no system call or other work in progress.
 *
 * <p>One after the other, the processes unpin their pages and exit. The model does not let the last process exit, so
 * that process unmaps its VMAs instead. Then holes are punched in the model's one shmem file until it is empty.
 * Finally, the swap cache and the swap slot cache are emptied.
 */
public final class Teardown {
    private Teardown() {}

    public static boolean uses(Op op) {
        return op instanceof Unpin
                || op instanceof Exit
                || op instanceof Munmap
                || op instanceof Punch
                || op instanceof FreeSwap
                || op instanceof FlushSlot;
    }

    /** The next step for an idle machine, or null if no step is left. */
    public static @Nullable Op next(Machine m) {
        MmId id = m.mms().keys().get(0);
        Va pinned = m.mm(id).pins().first(_ -> true);
        if (pinned != null) {
            return new Unpin(id, pinned);
        }
        if (m.mms().size() > 1) {
            return new Exit(id);
        }
        Va mapped = m.mm(id).vmas().first(_ -> true);
        if (mapped != null) {
            return new Munmap(id, mapped, /* len= */ 1);
        }
        Offset offset = m.file().entries().first(_ -> true);
        if (offset != null) {
            return new Punch(offset);
        }
        Pfn inSwapCache = m.folios().first(Folio::cached);
        if (inSwapCache != null) {
            return new FreeSwap(inSwapCache);
        }
        SlotId slot = m.slots().first(candidate -> candidate.state() == SlotState.IN_SLOT_CACHE);
        return slot == null ? null : new FlushSlot(slot);
    }

    /** Names the pages and swap slots that are not free, as in "page p0". */
    public static List<String> allocated(Machine m) {
        return allocatedIds(m).stream()
                .map(id -> (id instanceof Pfn ? "page " : "slot ") + id)
                .toList();
    }

    /** The pages and swap slots that are not free, except soft-offlined pages, which are never freed. */
    public static List<Id> allocatedIds(Machine m) {
        List<Id> allocated = new ArrayList<>();
        m.folios().forEach((page, folio) -> {
            if (folio.lock() != FolioLock.OFFLINE) {
                allocated.add(page);
            }
        });
        m.slots().forEach((id, slot) -> {
            if (slot.state() != SlotState.FREE) {
                allocated.add(id);
            }
        });
        return allocated;
    }
}
