package dev.pagetwin.spec.op;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Actor.PROGRAM;
import static dev.pagetwin.spec.op.Operation.HARDWARE;
import static dev.pagetwin.spec.state.AccessFlag.OLD;
import static dev.pagetwin.spec.state.AccessFlag.UNKNOWN;
import static dev.pagetwin.spec.state.AccessFlag.YOUNG;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Setting and clearing the access flag. A folio's PTEs in one address space are all old or none is, because hardware
 * may set the flag in any PTE of a contpte block.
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
            return Outcome.ok(m.mm(mm).present(va) == null ? m : markYoung(m, mm, va));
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
            for (Va other : ptesOfFolio(m, mm, m.mm(mm).presentAt(va).page())) {
                if (rejection == null) {
                    rejection = Guards.canUnmapPte(m, mm, other);
                }
                if (rejection == null) {
                    rejection = Guards.notMlocked(m, mm, other, 1);
                }
            }
            return rejection;
        }

        @Override
        public Outcome step(Machine m) {
            return Outcome.ok(markFolioOld(m, mm, m.mm(mm).presentAt(va).page()));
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
                rejection = Guards.notMlocked(m, mm, va, 1);
            }
            if (rejection != null) {
                return rejection;
            }
            if (m.mm(mm).pmdMapped(va)) {
                return PMD_MAPPED;
            }
            if (PteBatch.wholeFolio(m, mm, va, /* write= */ false).isEmpty()) {
                return NOT_LARGE;
            }
            return races ? Guards.canAccess(m, mm, va, /* write= */ true) : null;
        }

        @Override
        public Outcome step(Machine m) {
            Pfn page = m.mm(mm).presentAt(va).page();
            Machine out = races ? new Store(mm, va, m.page(page).data()).step(m).machine() : m;
            boolean sole = Folios.mappings(m, page) == m.folio(page).pages();
            return Outcome.ok(sole ? markFolioOld(out, mm, page) : out);
        }
    }

    /** The present PTEs of the page's folio, in order. */
    private static List<Va> ptesOfFolio(Machine m, MmId mm, Pfn page) {
        Mm space = m.mm(mm);
        Pfn head = m.head(page);
        return space.ptes().keys().stream()
                .filter(va -> space.present(va) != null
                        && m.head(space.presentAt(va).page()).equals(head))
                .toList();
    }

    /** Unless this PTE is old, makes the access flag of the folio's old PTEs unknown. */
    static Machine makeOldPtesUnknown(Machine m, MmId mm, Va va) {
        Pte.Present entry = m.mm(mm).presentAt(va);
        boolean mixedAges =
                entry.age() != OLD && m.mm(mm).ptes().any(pte -> pte instanceof Pte.Present p && p.age() == OLD);
        if (!mixedAges) {
            return m;
        }
        Machine out = m;
        for (Va other : ptesOfFolio(m, mm, entry.page())) {
            Pte.Present old = m.mm(mm).presentAt(other);
            if (old.age() == OLD) {
                out = out.withPte(mm, other, old.withAge(UNKNOWN));
            }
        }
        return out;
    }

    /** Marks the PTE or PMD mapping young. */
    static Machine markYoung(Machine m, MmId mm, Va va) {
        Machine out = m;
        for (Va address : m.mm(mm).pagesAt(va)) {
            out = out.withPte(mm, address, m.mm(mm).presentAt(address).withAge(YOUNG));
        }
        return makeOldPtesUnknown(out, mm, va);
    }

    /** Marks the PTE or PMD mapping young and dirty. */
    static Machine markYoungAndDirty(Machine m, MmId mm, Va va) {
        return markYoung(PteBatch.withDirty(m, mm, m.mm(mm).pagesAt(va), /* dirty= */ true), mm, va);
    }

    /** Marks all of the folio's PTEs in the address space old. */
    static Machine markFolioOld(Machine m, MmId mm, Pfn page) {
        Machine out = m;
        for (Va va : ptesOfFolio(m, mm, page)) {
            out = out.withPte(mm, va, m.mm(mm).presentAt(va).withAge(OLD));
        }
        return out;
    }
}
