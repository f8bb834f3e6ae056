package dev.pagetwin.spec.op.shared;

import static dev.pagetwin.spec.state.AccessFlag.YOUNG;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Helpers for PTE batches ({@code folio_pte_batch}). A batch is a run of consecutive PTEs in one VMA that map
 * consecutive pages of one folio with the same attributes. It is represented by the list of its addresses.
 */
public final class PteBatch {
    private PteBatch() {}

    /**
     * Returns the longest batch that starts at {@code from} and ends at or before {@code last}. The PTEs of a batch may
     * differ in their young and dirty bits.
     *
     * @param from the first address; the batch is empty if this is null, or has no present PTE
     * @param write whether the PTEs must also agree in their write bit ({@code FPB_RESPECT_WRITE})
     * @param wanted the batch ends before the first page that fails this test
     */
    public static List<Va> matching(
            Machine m, MmId mm, @Nullable Va from, Va last, boolean write, Predicate<Pfn> wanted) {
        List<Va> batch = new ArrayList<>();
        Mm space = m.mm(mm);
        Pte.Present first = from == null ? null : space.present(from);
        if (from == null || first == null) {
            return batch;
        }
        Pte.Present bitsOfFirst = comparableBits(first, write);
        for (int i = from.index(); i <= last.index(); i++) {
            Va va = Va.of(i);
            Pte.Present entry = space.present(va);
            Pfn expectedPage = first.page().plus(batch.size());
            boolean matches = entry != null
                    && !space.pmdMapped(va)
                    && expectedPage.index() < m.bounds().pages()
                    && comparableBits(entry, write).equals(bitsOfFirst.withPage(expectedPage))
                    && m.head(expectedPage).equals(m.head(first.page()))
                    && Objects.equals(space.vmas().get(va), space.vmas().get(from));
            if (!matches || !wanted.test(expectedPage)) {
                return batch;
            }
            batch.add(va);
        }
        return batch;
    }

    /**
     * Normalises a PTE, so that {@code equals} ignores the bits that may differ within a batch. Those are the young and
     * dirty bits, and also the write bit unless {@code compareWriteBit} is set.
     */
    private static Pte.Present comparableBits(Pte.Present entry, boolean compareWriteBit) {
        Pte.Present youngAndClean = entry.unmarked();
        boolean dropsWriteBit = !compareWriteBit && entry.prot().writable();
        return dropsWriteBit ? youngAndClean.withProt(Prot.RO) : youngAndClean;
    }

    /** Makes all PTEs of the batch young if one is young, and all dirty if one is dirty. */
    public static Machine gatherYoungAndDirty(Machine m, MmId mm, List<Va> batch) {
        boolean young = batch.stream().anyMatch(va -> m.mm(mm).presentAt(va).age() == YOUNG);
        Machine out = withDirty(m, mm, batch, anyDirty(m, mm, batch));
        if (young) {
            for (Va va : batch) {
                out = AccessFlags.markYoung(out, mm, va);
            }
        }
        return out;
    }

    public static boolean anyDirty(Machine m, MmId mm, List<Va> batch) {
        return batch.stream().anyMatch(va -> m.mm(mm).presentAt(va).dirty());
    }

    public static Machine withDirty(Machine m, MmId mm, List<Va> batch, boolean dirty) {
        Machine out = m;
        for (Va va : batch) {
            Pte.Present pte = m.mm(mm).presentAt(va);
            if (pte.dirty() != dirty) {
                out = out.withPte(mm, va, pte.withDirty(dirty));
            }
        }
        return out;
    }

    /**
     * Handles a batch within a system call such as munmap or mprotect. First calls {@link #gatherYoungAndDirty}, and
     * then runs {@code singleStep} once for each PTE.
     *
     * @param singleStep an operation that handles the system call's next PTE. It needs no address, because the state
     *     records how far the system call has come
     */
    public static Outcome applyToEach(Machine m, MmId mm, List<Va> batch, Op singleStep) {
        Machine out = gatherYoungAndDirty(m, mm, batch);
        for (int i = 0; i < batch.size(); i++) {
            out = singleStep.step(out).machine();
        }
        return Outcome.ok(out);
    }

    /**
     * Returns the addresses of a large folio that is mapped whole, starting at {@code va}, by a PMD or by one batch of
     * PTEs. Returns an empty list if there is no such folio.
     *
     * @param write whether the PTEs must also agree in their write bit
     */
    public static List<Va> wholeFolio(Machine m, MmId mm, Va va, boolean write) {
        boolean pmdStartsHere = m.mm(mm).leaves().has(va);
        if (pmdStartsHere) {
            return m.mm(mm).present(va) == null ? List.of() : m.mm(mm).pagesAt(va);
        }
        List<Va> batch = matching(m, mm, va, Guards.last(m.bounds()), write, _ -> true);
        if (batch.size() <= 1) {
            return List.of();
        }
        int folioPages = m.folio(m.mm(mm).presentAt(va).page()).pages();
        return batch.size() == folioPages ? batch : List.of();
    }
}
