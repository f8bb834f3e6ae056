package dev.pagetwin.spec.op.shared;

import static dev.pagetwin.spec.state.AccessFlag.OLD;
import static dev.pagetwin.spec.state.AccessFlag.UNKNOWN;
import static dev.pagetwin.spec.state.AccessFlag.YOUNG;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.List;

/**
 * Sets and clears the access flag of PTEs. A PTE's age is {@code YOUNG} if the flag is set, {@code OLD} if it is clear,
 * and {@code UNKNOWN} if the model allows either.
 *
 * <p>Hardware may set the flag in any PTE of a contpte block, whichever page was accessed. So once one PTE of a folio
 * is young, the folio's old PTEs become {@code UNKNOWN}. As a result, in one address space either all PTEs of a folio
 * are {@code OLD}, or none is.
 */
public final class AccessFlags {
    private AccessFlags() {}

    public static List<Va> ptesOfFolio(Machine m, MmId mm, Pfn page) {
        Mm space = m.mm(mm);
        Pfn head = m.head(page);
        return space.ptes().keys().stream()
                .filter(va -> space.present(va) != null
                        && m.head(space.presentAt(va).page()).equals(head))
                .toList();
    }

    public static Machine makeOldPtesUnknown(Machine m, MmId mm, Va va) {
        Pte.Present entry = m.mm(mm).presentAt(va);
        if (entry.age() == OLD) {
            return m;
        }
        // A shortcut: if the process has no old PTE at all, the folio's PTEs need not be looked up.
        boolean hasOldPte = m.mm(mm).ptes().any(pte -> pte instanceof Pte.Present p && p.age() == OLD);
        if (!hasOldPte) {
            return m;
        }
        Machine out = m;
        for (Va other : ptesOfFolio(m, mm, entry.page())) {
            Pte.Present otherPte = m.mm(mm).presentAt(other);
            if (otherPte.age() == OLD) {
                out = out.withPte(mm, other, otherPte.withAge(UNKNOWN));
            }
        }
        return out;
    }

    /** Marks the PTE at {@code va} young. A PMD mapping is stored as one PTE for each page, and all are marked. */
    public static Machine markYoung(Machine m, MmId mm, Va va) {
        Machine out = m;
        for (Va address : m.mm(mm).pagesAt(va)) {
            Pte.Present pte = m.mm(mm).presentAt(address);
            if (pte.age() != YOUNG) {
                out = out.withPte(mm, address, pte.withAge(YOUNG));
            }
        }
        return makeOldPtesUnknown(out, mm, va);
    }

    public static Machine markYoungAndDirty(Machine m, MmId mm, Va va) {
        return markYoung(PteBatch.withDirty(m, mm, m.mm(mm).pagesAt(va), /* dirty= */ true), mm, va);
    }

    public static Machine markFolioOld(Machine m, MmId mm, Pfn page) {
        Machine out = m;
        for (Va va : ptesOfFolio(m, mm, page)) {
            out = out.withPte(mm, va, m.mm(mm).presentAt(va).withAge(OLD));
        }
        return out;
    }
}
