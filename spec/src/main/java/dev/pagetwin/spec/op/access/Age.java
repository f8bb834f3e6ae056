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

/**
 * The steps that set and clear the access flag, by the rules of {@link AccessFlags}.
 *
 * <p>In each step, {@code guard} returns null if the step can be taken in state {@code m}, and otherwise the reason to
 * reject it. {@code step} returns the result and the next state.
 */
public final class Age {
    private Age() {}

    /** A CPU reads a page and hardware sets the access flag. Not tracked for the zero page. Locks: none. */
    @Operation(kernel = HARDWARE, by = PROGRAM, text = "{mm} reads {va}, setting the access flag")
    public record Touch(MmId mm, Va va) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            return Guards.canAccess(m, mm, va, /* write= */ false);
        }

        @Override
        public Outcome step(Machine m) {
            return Outcome.ok(m.mm(mm).present(va) == null ? m : AccessFlags.markYoung(m, mm, va));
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
            Rejection rejection = Guards.canUnmapPte(m, mm, va);
            if (rejection != null) {
                return rejection;
            }
            // Every PTE of the folio must be unlocked and outside mlocked VMAs. The first rejection is kept.
            for (Va other :
                    AccessFlags.ptesOfFolio(m, mm, m.mm(mm).presentAt(va).page())) {
                if (rejection == null) {
                    rejection = Guards.canUnmapPte(m, mm, other);
                }
                if (rejection == null) {
                    rejection = Guards.notMlocked(m, mm, other, /* len= */ 1);
                }
            }
            return rejection;
        }

        @Override
        public Outcome step(Machine m) {
            return Outcome.ok(
                    AccessFlags.markFolioOld(m, mm, m.mm(mm).presentAt(va).page()));
        }
    }

    /**
     * {@code MADV_COLD} on a whole large folio ({@code clear_young_dirty_ptes}, young only). Dirty bits survive, even
     * with a racing write. A folio that other processes map is skipped. Locks: {@code mmap_lock} (read); page table
     * lock.
     *
     * @param races whether a store of the same data races with clearing the flag
     */
    @Operation(
            kernel = "madvise_cold_or_pageout_pte_range",
            by = PROGRAM,
            text = "{mm}: MADV_COLD on the folio at {va}")
    public record Cold(MmId mm, Va va, boolean races) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = Guards.canBeginPrivateFault(m, mm, va);
            if (rejection == null) {
                rejection = Guards.notMlocked(m, mm, va, /* len= */ 1);
            }
            if (rejection != null) {
                return rejection;
            }
            if (m.mm(mm).pmdMapped(va)) {
                return PMD_MAPPED;
            }
            // The list is empty unless a whole large folio is mapped from va on.
            if (PteBatch.wholeFolio(m, mm, va, /* write= */ false).isEmpty()) {
                return NOT_LARGE;
            }
            return races ? Guards.canAccess(m, mm, va, /* write= */ true) : null;
        }

        @Override
        public Outcome step(Machine m) {
            Pfn page = m.mm(mm).presentAt(va).page();
            // The racing store writes the data that the page already has, so it only sets the PTE's flags.
            Machine out = races ? new Store(mm, va, m.page(page).data()).step(m).machine() : m;
            boolean isMappedOnlyHere = Folios.mappings(m, page) == m.folio(page).pages();
            return Outcome.ok(isMappedOnlyHere ? AccessFlags.markFolioOld(out, mm, page) : out);
        }
    }
}
