package dev.pagetwin.spec.op.large;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Actor.PROGRAM;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Op.Alloc;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.op.fork.Fork.CopyPte;
import dev.pagetwin.spec.op.shared.Folios;
import dev.pagetwin.spec.op.shared.Guards;
import dev.pagetwin.spec.op.shared.Mapping;
import dev.pagetwin.spec.op.shared.PteBatch;
import dev.pagetwin.spec.op.shared.TagStorageUse;
import dev.pagetwin.spec.op.swap.LazyFree;
import dev.pagetwin.spec.op.vma.Mprotect;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.state.Call.Forking;
import dev.pagetwin.spec.state.Call.Moving;
import dev.pagetwin.spec.state.Call.Protecting;
import dev.pagetwin.spec.state.Call.Zapping;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Steps that handle a batch: consecutive PTEs that map consecutive pages of one large folio with the same attributes
 * ({@code folio_pte_batch}). The first four continue the call in progress, by repeating its single-PTE step. The last
 * two apply {@code MADV_FREE} to a whole folio, and discard such a folio.
 *
 * <p>A step is rejected with {@code NOT_LARGE} if the batch has fewer than two PTEs or, in the last two steps, is not a
 * whole folio.
 */
public final class Batch {
    private static final Predicate<Pfn> ANY_PAGE = _ -> true;

    private Batch() {}

    /**
     * fork copies the next batch of a large folio's PTEs at once. The batch ends where the dirty bit changes.
     * Locks: both page table locks.
     */
    @Operation(kernel = "copy_present_ptes", text = "fork copies a PTE batch of {mm}")
    public record Fork(MmId mm) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = new CopyPte(mm, Alloc.OK).guard(m); // the single-PTE step, with no failed allocation
            return rejection == null && nextBatch(m).size() < 2 ? NOT_LARGE : rejection;
        }

        private List<Va> nextBatch(Machine m) {
            Va next = m.call(mm, Forking.class).next();
            Predicate<Pfn> canBeShared = page -> !Mapping.isExclusiveAndPinned(m, page);
            List<Va> batch = PteBatch.matching(m, mm, next, Guards.last(m.bounds()), /* write= */ false, canBeShared);
            return batch.stream()
                    .takeWhile(va -> m.mm(mm).presentAt(va).dirty()
                            == m.mm(mm).presentAt(next).dirty())
                    .toList();
        }

        @Override
        public Outcome step(Machine m) {
            Machine out = m;
            int ptes = nextBatch(m).size();
            for (int i = 0; i < ptes; i++) {
                out = new CopyPte(mm, Alloc.OK).step(out).machine();
            }
            return Outcome.ok(out);
        }
    }

    /**
     * Zaps the next batch of a large folio's PTEs at once, as {@code zap} would one by one. Locks: the page table lock.
     */
    @Operation(kernel = "zap_present_folio_ptes", text = "a PTE batch of {mm} is zapped")
    public record Zap(MmId mm) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = new dev.pagetwin.spec.op.vma.Zap(mm).guard(m);
            return rejection == null && nextBatch(m).size() < 2 ? NOT_LARGE : rejection;
        }

        private List<Va> nextBatch(Machine m) {
            Zapping call = m.call(mm, Zapping.class);
            Va first = m.mm(mm).firstPopulated(call.first(), call.last());
            return PteBatch.matching(m, mm, first, call.last(), /* write= */ false, ANY_PAGE);
        }

        @Override
        public Outcome step(Machine m) {
            return PteBatch.applyToEach(m, mm, nextBatch(m), new dev.pagetwin.spec.op.vma.Zap(mm));
        }
    }

    /**
     * mremap moves the next batch of a large folio's PTEs at once. If one of them is young or dirty, all become so.
     * Locks: both page table locks.
     */
    @Operation(kernel = "move_ptes", text = "mremap moves a PTE batch of {mm}")
    public record Move(MmId mm) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = new Mremap.MovePte(mm, Alloc.OK).guard(m);
            return rejection == null && nextBatch(m).size() < 2 ? NOT_LARGE : rejection;
        }

        private List<Va> nextBatch(Machine m) {
            Moving call = m.call(mm, Moving.class);
            return PteBatch.matching(m, mm, call.next(), call.lastMoved(), /* write= */ true, ANY_PAGE);
        }

        @Override
        public Outcome step(Machine m) {
            return PteBatch.applyToEach(m, mm, nextBatch(m), new Mremap.MovePte(mm, Alloc.OK));
        }
    }

    /**
     * mprotect changes the next PTE batch ({@code change_present_ptes}), up to the first page that needs its tags
     * initialised. Locks: the page table lock.
     */
    @Operation(kernel = "change_pte_range", text = "mprotect changes a PTE batch of {mm}")
    public record Protect(MmId mm) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = new Mprotect.ChangePte(mm).guard(m);
            return rejection == null && nextBatch(m).size() < 2 ? NOT_LARGE : rejection;
        }

        private List<Va> nextBatch(Machine m) {
            Protecting call = m.call(mm, Protecting.class);
            Pte.Present newPte = Mprotect.newPte(m, mm, call.next());
            Predicate<Pfn> needsNoTagInit =
                    page -> newPte == null || !TagStorageUse.needsTagInit(m, newPte.withPage(page));
            return PteBatch.matching(m, mm, call.next(), call.last(), /* write= */ true, needsNoTagInit);
        }

        @Override
        public Outcome step(Machine m) {
            return PteBatch.applyToEach(m, mm, nextBatch(m), new Mprotect.ChangePte(mm));
        }
    }

    /**
     * {@code MADV_FREE} on a whole large folio ({@code madvise_free_pte_range}, or {@code madvise_free_huge_pmd} if
     * PMD-mapped). Like {@code lazy-free.mark}, including {@code clear_young_dirty_ptes}. Locks: {@code mmap_lock}
     * (read); page table lock; folio lock.
     */
    @Operation(kernel = "madvise_free_pte_range", by = PROGRAM, text = "{mm}: MADV_FREE on the folio at {va}")
    public record Free(MmId mm, Va va) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = Guards.canBeginPrivateFault(m, mm, va);
            if (rejection == null) {
                rejection = Guards.requireNoMlock(m, mm, va, /* len= */ 1);
            }
            if (rejection != null) {
                return rejection;
            }
            return PteBatch.wholeFolio(m, mm, va, /* write= */ false).isEmpty() ? NOT_LARGE : null;
        }

        @Override
        public Outcome step(Machine m) {
            List<Va> batch = PteBatch.wholeFolio(m, mm, va, /* write= */ false);
            return Outcome.ok(
                    LargeLazyFree.advise(m, mm, batch, m.mm(mm).presentAt(va).page()));
        }
    }

    /**
     * Reclaim discards a whole large lazyfree folio ({@code folio_unmap_pte_batch}). Fails with EBUSY if it was
     * redirtied or has an extra reference. Some kernels do this to a PMD mapping too ({@code unmap_huge_pmd_locked});
     * others split it first. The mapping is cleared before the check and restored on failure, with the merged bits if
     * only some PTEs were dirty. Accesses wait meanwhile. Locks: folio lock and page table lock.
     *
     * @param busy whether another task holds a transient reference
     */
    @Operation(kernel = "try_to_unmap_one", text = "reclaim discards the folio at {va} of {mm}")
    public record Discard(MmId mm, Va va, boolean busy) implements Op {
        @Override
        public @Nullable Rejection guard(Machine m) {
            Rejection rejection = LazyFree.canDiscard(m, mm, va);
            if (rejection != null) {
                return rejection;
            }
            return PteBatch.wholeFolio(m, mm, va, /* write= */ true).isEmpty() ? NOT_LARGE : null;
        }

        @Override
        public Outcome step(Machine m) {
            List<Va> batch = PteBatch.wholeFolio(m, mm, va, /* write= */ true);
            Pfn page = m.mm(mm).presentAt(va).page();
            boolean dirty = m.folio(page).dirty() || PteBatch.anyDirty(m, mm, batch);
            boolean hasExtraReference = busy || m.references(page) > Folios.mappingReferences(m, page);
            if (dirty || hasExtraReference) {
                return Outcome.failed(Errno.EBUSY, LargeLazyFree.keep(m, mm, batch, page, dirty));
            }
            return Outcome.ok(LargeLazyFree.discard(m, mm, batch, page));
        }
    }
}
