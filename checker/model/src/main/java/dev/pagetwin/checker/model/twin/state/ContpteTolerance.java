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
 * Hides two harmless differences between the implementation's PTEs and the specification's, for the {@link
 * Abstraction}. Both arise with <em>contpte</em>, where a block of neighbouring PTEs shares one TLB entry. Hardware
 * then records an access or a write for the whole block.
 *
 * <ul>
 *   <li>A PTE may be young although its own page was not accessed. Where that could have happened, the specification
 *       leaves the access flag unknown, and the PTE may be young or old.
 *   <li>A PTE may be dirty only because the process has written to another page of the same folio. The dirty bit has
 *       then <em>spread</em> to this PTE.
 * </ul>
 *
 * <p>{@code view} reads the implementation, and {@code spec} is the specification's state.
 */
final class ContpteTolerance {
    private ContpteTolerance() {}

    /**
     * Returns the implementation's PTE without these two differences.
     *
     * @param specified the specification's PTE at the same address
     */
    static @Nullable Pte apply(KernelView view, MmId mm, @Nullable Pte pte, @Nullable Pte specified, Machine spec) {
        if (pte instanceof Pte.Present actual && specified instanceof Pte.Present expected && !pte.equals(specified)) {
            Pte.Present adjusted = expected.age() == AccessFlag.UNKNOWN ? actual.withAge(AccessFlag.UNKNOWN) : actual;
            boolean dirtyBitHasSpread =
                    view.usesContpte() && isDirtyCopyOf(adjusted, expected) && spec.anyPteDirty(mm, adjusted.page());
            return dirtyBitHasSpread ? adjusted.withDirty(expected.dirty()) : adjusted;
        }
        return pte;
    }

    /** Whether {@code actual} is {@code expected} with the dirty bit set. Ignores the access flag. */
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
