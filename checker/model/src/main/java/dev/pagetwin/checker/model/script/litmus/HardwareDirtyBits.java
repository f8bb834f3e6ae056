package dev.pagetwin.checker.model.script.litmus;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Knows which PTEs only hardware has made dirty, so that they lack the software bit. The implementation tells the two apart
 * only in contpte's page tables.
 */
final class HardwareDirtyBits {
    /** A PTE or PMD keeps its bits when mremap moves it, so it goes by its page. */
    private record Mapping(MmId mm, Pfn page, boolean isPmd, boolean tagged) {}

    private final Set<Mapping> mappings = new HashSet<>();

    void afterStep(Op op, Machine before, Machine after) {
        if (op instanceof Store store) {
            afterWrite(before, store.mm(), store.va());
        } else if (op instanceof Stg stg) {
            afterWrite(before, stg.mm(), stg.va());
        }
        // The kernel moves the state into the software bit whenever it changes a PTE.
        mappings.removeIf(mapping -> !exists(after, mapping));
    }

    private void afterWrite(Machine before, MmId mm, Va va) {
        Mapping mapping = writable(before, mm, va);
        boolean isTracked = before.bounds().cont() <= 1 || before.mm(mm).pmdMapped(va);
        if (mapping != null && isTracked && !before.mm(mm).presentAt(va).dirty()) {
            mappings.add(mapping);
        }
    }

    private static boolean exists(Machine m, Mapping mapping) {
        MmId mm = mapping.mm();
        return m.alive(mm)
                && m.mm(mm).ptes().keys().stream()
                        .anyMatch(va -> Objects.equals(mapping, writable(m, mm, va))
                                && m.mm(mm).presentAt(va).dirty());
    }

    private static @Nullable Mapping writable(Machine m, MmId mm, Va va) {
        Pte.Present pte = m.mm(mm).present(va);
        if (pte == null || !pte.prot().writable()) {
            return null;
        }
        boolean isPmd = m.mm(mm).pmdMapped(va);
        return new Mapping(mm, isPmd ? m.head(pte.page()) : pte.page(), isPmd, pte.tagged());
    }

    boolean lacksSoftwareBit(Machine m, MmId mm, Va va) {
        Mapping mapping = writable(m, mm, va);
        return mapping != null && mappings.contains(mapping);
    }
}
