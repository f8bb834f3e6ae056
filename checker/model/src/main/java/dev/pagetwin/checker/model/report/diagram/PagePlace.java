package dev.pagetwin.checker.model.report.diagram;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.FileEntry;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The frame and the swap slot that hold the content of an address. Each is null if there is none. */
public record PagePlace(@Nullable Pfn frame, @Nullable SlotId slot) {
    /** Follows the PTE or the shmem file, and then the swap cache. */
    public static PagePlace of(Machine m, MmId mm, Va va) {
        if (!m.alive(mm)) {
            return new PagePlace(/* frame= */ null, /* slot= */ null);
        }
        Pfn frame = m.mm(mm).page(va);
        SlotId slot = m.mm(mm).ptes().get(va) instanceof Pte.Swap entry ? entry.slot() : null;
        Offset offset = m.offset(mm, va);
        if (frame == null && offset != null) {
            frame = m.file().entries().get(offset) instanceof FileEntry.Resident resident ? resident.page() : null;
            slot = m.file().swapped(offset);
        }
        if (frame != null) {
            return new PagePlace(frame, m.slotOf(frame));
        }
        return new PagePlace(slot == null ? null : m.cachedAt(slot), slot);
    }
}
