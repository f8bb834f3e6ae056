package dev.pagetwin.spec.op.large;

import static dev.pagetwin.spec.id.Rejection.*;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Folios;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.op.shared.TagStorageUse;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The fault that allocates a large folio, and helpers that other operations on large folios share. The model's ordinary
 * operations, such as reclaim and migration, accept large folios too. A folio is freed as a whole when its last
 * reference is dropped.
 */
public final class Large {
    private Large() {}

    /**
     * A write fault on an empty, aligned range allocates a zeroed large folio ({@code alloc_anon_folio}), and maps each
     * page with its own PTE. Locks: {@code mmap_lock} (read), and the page table lock.
     *
     * @param va the first page of the range
     * @param page the first frame to use, or null if no such folio can be allocated
     */
    @Operation(kernel = "do_anonymous_page", text = "{mm} faults in large folio {page} at {va}")
    public record Fault(MmId mm, Va va, int order, @Nullable Pfn page) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = alignedPrivateRange(m, mm, va, order);
            if (rejection != null) {
                return rejection;
            }
            if (!m.mm(mm).vmas().at(va).prot().writable()) {
                return NOT_PERMITTED;
            }
            for (int i = 0; i < 1 << order; i++) {
                if (m.mm(mm).ptes().has(va.plus(i))) {
                    return POPULATED;
                }
            }
            return Folios.canAllocate(m, page, order, m.mm(mm).vmas().at(va).mte());
        }

        @Override
        public Outcome step(Machine m) {
            if (page == null) {
                return Outcome.failed(Errno.ENOMEM, m);
            }
            Vma vma = m.mm(mm).vmas().at(va);
            Machine out = TagStorageUse.allocateFolio(m, page, Folio.of(order), vma.mte());
            return Outcome.ok(mapZeroed(out, mm, va, page));
        }
    }

    /** Zeroes the new folio that starts at the frame {@code head}, and maps it writable and dirty at {@code va}. */
    public static Machine mapZeroed(Machine m, MmId mm, Va va, Pfn head) {
        boolean mte = m.mm(mm).vmas().at(va).mte();
        Machine out = m;
        for (int i = 0; i < m.folio(head).pages(); i++) {
            Pte.Present entry = new Pte.Present(head.plus(i), Prot.RW, mte, /* dirty= */ true);
            Pte.Present installed = TagStorageUse.withStorageCheck(out, entry);
            out = dev.pagetwin.spec.op.access.Fault.zeroed(out, head.plus(i), mte);
            out = out.withPte(mm, va.plus(i), installed);
        }
        return out;
    }

    static @Nullable Rejection alignedPrivateRange(Machine m, MmId mm, Va va, int order) {
        Rejection rejection = Guards.canBeginRangeCall(m, mm, va, 1 << order);
        if (rejection != null) {
            return rejection;
        }
        if (!Bounds.aligned(va.index(), order, m.bounds().vas())) {
            return NOT_ALIGNED;
        }
        Mm space = m.mm(mm);
        if (space.vmas().at(va).shared()) {
            return FILE_BACKED;
        }
        // The model stores a VMA's attributes for each page. Pages with equal attributes count as one VMA.
        for (int i = 1; i < 1 << order; i++) {
            if (!space.vmas().at(va.plus(i)).equals(space.vmas().at(va))) {
                return SPANS_VMAS;
            }
        }
        return null;
    }
}
