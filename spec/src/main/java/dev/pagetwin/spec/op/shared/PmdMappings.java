package dev.pagetwin.spec.op.shared;

import static dev.pagetwin.spec.id.Rejection.*;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds, splits and replaces PMD mappings. The model stores a PMD mapping as one PTE for each page, plus a {@code Leaf}
 * at the first address. So a split only has to remove the leaf.
 */
public final class PmdMappings {

    private PmdMappings() {}

    public static @Nullable Rejection startsAt(Machine m, MmId mm, Va va) {
        if (!m.alive(mm)) {
            return NO_SUCH_MM;
        }
        return m.mm(mm).leaves().has(va) ? null : NOT_PMD_MAPPED;
    }

    /**
     * Splits the PMD mapping at the address, if any, into PTEs ({@code __split_huge_pmd}). A dirty PMD marks its folio
     * dirty.
     */
    public static Machine split(Machine m, MmId mm, Va va) {
        Va first = m.mm(mm).leafOf(va);
        Pte.Present pmd = first == null ? null : m.mm(mm).present(first);
        Machine out = asPtes(m, mm, va);
        return pmd != null && pmd.dirty()
                ? out.withFolio(pmd.page(), m.folio(pmd.page()).withDirty(true))
                : out;
    }

    /**
     * Turns the PMD mapping at the address, if any, into PTEs by removing its leaf. Unlike {@link #split}, this does
     * not dirty the folio. That suits a caller that is about to unmap all the pages.
     */
    public static Machine asPtes(Machine m, MmId mm, Va va) {
        Va first = m.mm(mm).leafOf(va);
        return first == null ? m : m.withMm(mm, m.mm(mm).withoutLeaf(first));
    }

    /**
     * Splits each PMD mapping that lies partly inside and partly outside the range from {@code first} to {@code last}
     * ({@code vma_adjust_trans_huge}).
     */
    public static Machine splitAcross(Machine m, MmId mm, Va first, Va last) {
        if (m.mm(mm).leaves().isEmpty()) {
            return m;
        }
        Machine out = m;
        for (Va end : new Va[] {first, last}) {
            boolean crossesBoundary = m.mm(mm).pagesAt(end).stream()
                    .anyMatch(va -> va.index() < first.index() || va.index() > last.index());
            if (crossesBoundary) {
                out = split(out, mm, end);
            }
        }
        return out;
    }

    /** Splits the PMD mappings at {@code first} and at {@code last}, each only if it now spans more than one VMA. */
    public static Machine splitAtVmaBoundary(Machine m, MmId mm, Va first, Va last) {
        if (m.mm(mm).leaves().isEmpty()) {
            return m;
        }
        Machine out = m;
        for (Va end : new Va[] {first, last}) {
            long vmaCount = m.mm(mm).pagesAt(end).stream()
                    .map(m.mm(mm).vmas()::at)
                    .distinct()
                    .count();
            if (vmaCount > 1) {
                out = split(out, mm, end);
            }
        }
        return out;
    }

    public static boolean anyRefersTo(Machine m, Pfn page) {
        Pfn head = m.head(page);
        return m.mms().any(mm -> mm.leaves().keys().stream().anyMatch(va -> Objects.equals(head, mm.page(va))));
    }

    public static Machine toMigrationEntries(Machine m, MmId mm, Va va) {
        Machine out = m;
        for (Va address : m.mm(mm).pagesAt(va)) {
            Pte.Present entry = m.mm(mm).presentAt(address);
            boolean exclusive = m.page(entry.page()).exclusive();
            out = Mapping.replace(out, mm, address, entry.migrating(exclusive));
        }
        return out;
    }
}
