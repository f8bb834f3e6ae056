package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.impl.KernelView;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.AccessFlag;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Hides two harmless differences of contpte, where hardware records an access or a write for the whole block. A PTE may
 * be young or old where the specification leaves its access flag unknown. It may be dirty only because the process has
 * written to another page of the same folio: the bit has then spread.
 */
final class ContpteTolerance {
    private ContpteTolerance() {}

    static @Nullable Pte apply(KernelView view, MmId mm, @Nullable Pte pte, @Nullable Pte specified, Machine spec) {
        if (pte instanceof Pte.Present actual && specified instanceof Pte.Present expected && !pte.equals(specified)) {
            Pte.Present adjusted = expected.age() == AccessFlag.UNKNOWN ? actual.withAge(AccessFlag.UNKNOWN) : actual;
            boolean dirtyBitHasSpread =
                    view.usesContpte() && isDirtyCopyOf(adjusted, expected) && spec.anyPteDirty(mm, adjusted.page());
            return dirtyBitHasSpread ? adjusted.withDirty(expected.dirty()) : adjusted;
        }
        return pte;
    }

    private static boolean isDirtyCopyOf(Pte.Present actual, Pte.Present expected) {
        return actual.withAge(expected.age()).equals(expected.withDirty(true));
    }

    /** Copies the dirty bits that have spread into the specification's state, since later steps read them. */
    static Machine withSpreadDirtyBits(KernelView view, Bounds bounds, Machine spec) {
        if (!view.usesContpte()) {
            return spec;
        }
        Machine updated = spec;
        for (int mm = 0; mm < bounds.mms(); mm++) {
            Mm specified = spec.mms().get(MmId.of(mm));
            if (specified == null) {
                continue;
            }
            for (int va = 0; va < bounds.vas(); va++) {
                Pte.Present expected = specified.present(Va.of(va));
                if (expected != null && !expected.dirty() && view.pteDirty(mm, va)) {
                    updated = updated.withPte(MmId.of(mm), Va.of(va), expected.withDirty(true));
                }
            }
        }
        return updated;
    }
}
