package dev.pagetwin.spec.op.fork;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Ends.WORK;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.op.shared.MigrationEntries;
import dev.pagetwin.spec.state.Call.Forking;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import dev.pagetwin.spec.state.Vma;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The steps for the shared zero page, which a read fault may map. The zero page's data and tags are always zero. So the
 * model has no frame for it, only a special kind of PTE ({@code Pte.Zero}), and never clears, saves or copies its tags.
 */
public final class ZeroPage {
    private ZeroPage() {}

    /**
     * A read fault on an empty private PTE maps the shared zero page, with a special PTE. Locks: {@code mmap_lock}
     * (read), and the page table lock.
     */
    @Operation(kernel = "do_anonymous_page", text = "{mm} reads the zero page at {va}")
    public record Fault(MmId mm, Va va) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = Guards.canBeginPrivateFault(m, mm, va);
            if (rejection != null) {
                return rejection;
            }
            if (!m.mm(mm).vmas().at(va).prot().readable()) {
                return NOT_PERMITTED;
            }
            return m.mm(mm).ptes().has(va) ? POPULATED : null;
        }

        @Override
        public Outcome step(Machine m) {
            Vma vma = m.mm(mm).vmas().at(va);
            return Outcome.ok(m.withPte(mm, va, new Pte.Zero(vma.prot().readable(), vma.mte())));
        }
    }

    /**
     * A write fault replaces the zero page with a new, zeroed page, which has zero tags in a tagged VMA. This is one
     * step: there is nothing to copy, and only this fault can change the PTE. Locks: {@code mmap_lock} (read), and the
     * page table lock.
     *
     * @param page the frame to use, or null if none can be allocated
     */
    @Operation(kernel = "wp_page_copy", text = "{mm} writes to the zero page at {va} and gets {page}")
    public record Cow(MmId mm, Va va, @Nullable Pfn page) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = Guards.canBeginFault(m, mm, va);
            if (rejection != null) {
                return rejection;
            }
            if (!m.mm(mm).vmas().at(va).prot().writable()) {
                return NOT_PERMITTED;
            }
            boolean mte = m.mm(mm).vmas().at(va).mte();
            boolean mapsZeroPage = m.mm(mm).zero(va) != null;
            return mapsZeroPage ? Guards.canAllocate(m, page, mte) : NOT_ZERO_PAGE;
        }

        @Override
        public Outcome step(Machine m) {
            return page == null
                    ? Outcome.failed(Errno.ENOMEM, m)
                    : Outcome.ok(dev.pagetwin.spec.op.access.Fault.mapZeroed(m, mm, va, page, /* write= */ true));
        }
    }

    /**
     * After a folio split, maps the zero page instead of an untagged, zero-filled page
     * ({@code try_to_map_unused_to_zeropage}, since 6.12). The model also allows this after an aborted migration, as it
     * does not track why a folio was isolated. Locks: folio lock and page table lock.
     */
    @Operation(
            kernel = "try_to_map_unused_to_zeropage",
            ends = WORK,
            text = "{va} of {mm} is remapped to the zero page")
    public record Remap(MmId mm, Va va) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            // A folio split replaces the PTEs with migration entries, as migration does. This step removes one of them.
            Rejection rejection = MigrationEntries.canRemapPte(m, mm, va);
            if (rejection != null) {
                return rejection;
            }
            Pte.Migration entry = Guards.guaranteed(m.mm(mm).migration(va));
            Folio folio = m.folio(entry.page());
            if (folio.large()) {
                return LARGE;
            }
            if (folio.moved()) { // a migration has replaced the folio with its copy
                return MOVED;
            }
            if (m.file().holds(entry.page())) {
                return FILE_BACKED;
            }
            rejection = Guards.requireNoMlock(m, mm, va, /* len= */ 1);
            if (rejection != null) {
                return rejection;
            }
            Page page = m.page(entry.page());
            boolean differsFromZeroPage = page.data() != 0 || page.tagged();
            return differsFromZeroPage ? DIFFERENT : null;
        }

        @Override
        public Outcome step(Machine m) {
            Vma vma = m.mm(mm).vmas().at(va);
            return Outcome.ok(m.withPte(mm, va, new Pte.Zero(vma.prot().readable(), vma.mte())));
        }
    }

    /**
     * fork passes over the next PTE, which maps the zero page. Linux does so in a VMA that has never had an anonymous
     * page. Locks: {@code mmap_lock} of both (write).
     */
    @Operation(kernel = "vma_needs_copy", text = "fork passes over a zero page of {mm}")
    public record Skip(MmId mm) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            if (!m.alive(mm)) {
                return NO_SUCH_MM;
            }
            if (!(m.mm(mm).call() instanceof Forking call)) {
                return NO_SUCH_CALL;
            }
            return m.mm(mm).ptes().get(call.next()) instanceof Pte.Zero ? null : NOT_ZERO_PAGE;
        }

        @Override
        public Outcome step(Machine m) {
            return Outcome.ok(Fork.proceedPastPte(m, mm, m.call(mm, Forking.class)));
        }
    }
}
