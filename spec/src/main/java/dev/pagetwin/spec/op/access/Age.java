package dev.pagetwin.spec.op.access;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Actor.PROGRAM;
import static dev.pagetwin.spec.op.Operation.HARDWARE;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.shared.AccessFlags;
import dev.pagetwin.spec.op.shared.Folios;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.op.shared.PteBatch;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The steps that set and clear the access flag of PTEs. */
public final class Age {
    private Age() {}

    /**
     * A CPU reads a page, and hardware sets the access flag. The model does not track that flag for the zero page.
     * Locks: none.
     */
    @Operation(kernel = HARDWARE, by = PROGRAM, text = "{mm} reads {va}, setting the access flag")
    public record Touch(MmId mm, Va va) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            return Guards.canAccess(m, mm, va, /* write= */ false);
        }

        @Override
        public Outcome step(Machine m) {
            boolean mapsZeroPage = m.mm(mm).present(va) == null;
            return Outcome.ok(mapsZeroPage ? m : AccessFlags.markYoung(m, mm, va));
        }
    }

    /**
     * Reclaim clears the access flag in each of a folio's PTEs in one address space, and flushes the TLB
     * ({@code ptep_clear_flush_young}). Locks: the page table lock.
     */
    @Operation(kernel = "folio_referenced_one", text = "reclaim ages the folio at {va} of {mm}")
    public record Reference(MmId mm, Va va) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            // Nothing is unmapped here, but the precondition is the same: a present PTE whose page table is unlocked.
            Rejection rejection = Guards.canUnmapPte(m, mm, va);
            if (rejection != null) {
                return rejection;
            }
            // The same goes for every PTE of the folio, and none may be mlocked.
            for (Va other :
                    AccessFlags.ptesOfFolio(m, mm, m.mm(mm).presentAt(va).page())) {
                rejection = Guards.canUnmapPte(m, mm, other);
                if (rejection == null) {
                    rejection = Guards.requireNoMlock(m, mm, other, /* len= */ 1);
                }
                if (rejection != null) {
                    return rejection;
                }
            }
            return null;
        }

        @Override
        public Outcome step(Machine m) {
            return Outcome.ok(
                    AccessFlags.markFolioOld(m, mm, m.mm(mm).presentAt(va).page()));
        }
    }

    /**
     * {@code MADV_COLD} clears the access flags of a whole large folio ({@code clear_young_dirty_ptes}). It keeps the
     * dirty bits, even one that a racing write sets. A folio that other processes map is skipped. Locks:
     * {@code mmap_lock} (read); page table lock.
     *
     * @param races whether another CPU stores to the page while the flags are cleared. The store does not change the
     *     data
     */
    @Operation(
            kernel = "madvise_cold_or_pageout_pte_range",
            by = PROGRAM,
            text = "{mm}: MADV_COLD on the folio at {va}")
    public record Cold(MmId mm, Va va, boolean races) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            // madvise has the preconditions of a fault: a private VMA, and no other call in progress.
            Rejection rejection = Guards.canBeginPrivateFault(m, mm, va);
            if (rejection == null) {
                rejection = Guards.requireNoMlock(m, mm, va, /* len= */ 1);
            }
            if (rejection != null) {
                return rejection;
            }
            if (m.mm(mm).pmdMapped(va)) {
                return PMD_MAPPED;
            }
            boolean startsWholeLargeFolio =
                    !PteBatch.wholeFolio(m, mm, va, /* write= */ false).isEmpty();
            if (!startsWholeLargeFolio) {
                return NOT_LARGE;
            }
            return races ? Guards.canAccess(m, mm, va, /* write= */ true) : null;
        }

        @Override
        public Outcome step(Machine m) {
            Pfn page = m.mm(mm).presentAt(va).page();
            // The racing store writes the data that the page already has, so it only sets the PTE's flags.
            Machine out = races ? new Store(mm, va, m.page(page).data()).step(m).machine() : m;
            // This process has one PTE for each page of the folio, so a higher count means other mappings.
            boolean isMappedOnlyHere =
                    Folios.mappingReferences(m, page) == m.folio(page).pages();
            return Outcome.ok(isMappedOnlyHere ? AccessFlags.markFolioOld(out, mm, page) : out);
        }
    }
}
