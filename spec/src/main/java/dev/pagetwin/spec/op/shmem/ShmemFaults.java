package dev.pagetwin.spec.op.shmem;

import static dev.pagetwin.spec.id.Rejection.*;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.op.shared.Mapping;
import dev.pagetwin.spec.op.shared.Release;
import dev.pagetwin.spec.state.FileEntry;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Fault handling and swap-in shared by the {@link Shmem} steps. */
final class ShmemFaults {

    private ShmemFaults() {}

    static @Nullable Rejection canBeginFault(Machine m, MmId mm, Va va) {
        Rejection rejection = Guards.canBeginFault(m, mm, va);
        if (rejection != null) {
            return rejection;
        }
        Vma vma = m.mm(mm).vmas().at(va);
        if (!vma.shared()) {
            return NOT_FILE_BACKED;
        }
        return vma.prot().readable() ? null : NOT_PERMITTED;
    }

    static Offset offset(Machine m, MmId mm, Va va) {
        Offset offset = m.offset(mm, va);
        if (offset == null) {
            throw new IllegalStateException(mm + " " + va + " is private");
        }
        return offset;
    }

    /**
     * {@code arch_swap_restore}, {@code shmem_add_to_page_cache}, {@code delete_from_swap_cache} and {@code swap_free}:
     * the slot is freed now, so the tags are restored now, and not when the page is mapped.
     */
    static Machine moveToPageCache(Machine m, Offset off, Pfn page, SlotId slot) {
        Machine out = Mapping.restoreTags(m, page, slot);
        return Release.deleteFromSwapCache(out.withFile(out.file().with(off, new FileEntry.Resident(page))), page);
    }
}
