package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.access.Stg;
import dev.pagetwin.spec.op.access.Store;
import dev.pagetwin.spec.op.large.Batch;
import dev.pagetwin.spec.op.vma.Mremap;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Tracks the PTEs that only the hardware has dirtied: on arm64, a store clears the read-only bit, and leaves the
 * software dirty bit unset. The implementation tells these apart only for PTEs on a machine with contpte, so this class
 * covers the rest.
 */
final class HardwareDirtyBits {
    /** For a PMD mapping, {@code va} and {@code page} are the first of its range. */
    private record Mapping(MmId mm, Va va, Pfn page, boolean isPmd, boolean tagged) {}

    /** The mappings that are dirty without the software bit. */
    private final Set<Mapping> hardwareDirty = new HashSet<>();

    void afterStep(Op op, Machine before, Machine after) {
        if (op instanceof Store store) {
            afterWrite(before, store.mm(), store.va());
        } else if (op instanceof Stg stg) {
            afterWrite(before, stg.mm(), stg.va());
        }
        // Any change of a PTE moves its dirty state into the software bit, except a move by mremap.
        List<Mapping> changed = hardwareDirty.stream()
                .filter(mapping -> !isDirtyIn(after, mapping))
                .toList();
        for (Mapping mapping : changed) {
            hardwareDirty.remove(mapping);
            if (op instanceof Mremap.MovePte || op instanceof Batch.Move) {
                addIfMoved(mapping, before, after);
            }
        }
    }

    private void addIfMoved(Mapping old, Machine before, Machine after) {
        for (Va va : after.mm(old.mm()).ptes().keys()) {
            Mapping moved = new Mapping(old.mm(), va, old.page(), old.isPmd(), old.tagged());
            if (isDirtyIn(after, moved) && !isDirtyIn(before, moved)) {
                hardwareDirty.add(moved);
            }
        }
    }

    private void afterWrite(Machine before, MmId mm, Va va) {
        Mapping mapping = writableMapping(before, mm, va);
        boolean hasContpte = before.bounds().cont() > 1;
        boolean needsTrackingHere = !hasContpte || before.mm(mm).pmdMapped(va);
        if (mapping != null && needsTrackingHere && !before.mm(mm).presentAt(va).dirty()) {
            hardwareDirty.add(mapping);
        }
    }

    private static boolean isDirtyIn(Machine m, Mapping mapping) {
        MmId mm = mapping.mm();
        return m.alive(mm)
                && Objects.equals(mapping, writableMapping(m, mm, mapping.va()))
                && m.mm(mm).presentAt(mapping.va()).dirty();
    }

    private static @Nullable Mapping writableMapping(Machine m, MmId mm, Va va) {
        Pte.Present pte = m.mm(mm).present(va);
        if (pte == null || !pte.prot().writable()) {
            return null;
        }
        Va pmdStart = m.mm(mm).leafOf(va); // null unless a PMD maps va
        return pmdStart == null
                ? new Mapping(mm, va, pte.page(), /* isPmd= */ false, pte.tagged())
                : new Mapping(mm, pmdStart, m.head(pte.page()), /* isPmd= */ true, pte.tagged());
    }

    /** Whether the mapping at an address was made dirty by the hardware alone, as far as this class tracks it. */
    boolean lacksSoftwareBit(Machine m, MmId mm, Va va) {
        Mapping mapping = writableMapping(m, mm, va);
        return mapping != null && hardwareDirty.contains(mapping);
    }
}
