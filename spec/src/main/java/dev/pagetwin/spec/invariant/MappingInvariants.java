package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.invariant.Invariant.Attribute;
import dev.pagetwin.spec.state.FileEntry;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Invariants of PMD mappings and of mappings of shmem. */
final class MappingInvariants {
    static final List<Invariant> ALL = List.of(
            // The kernel treats a PMD mapping as a unit, so it must not cover unrelated pages.
            Invariant.named("PmdMapsOneFolio")
                    .says("A PMD mapping covers one whole folio, in order, with uniform attributes, in one VMA.")
                    .onKernels(KernelCheck.PAGES)
                    .checkedBy((m, _, checks) -> checkPmdMappings(m, checks)),

            // All processes that map a shmem offset must see the same page.
            Invariant.named("SharedPteMapsFilePage")
                    .says("A PTE in a shared VMA maps the page cache page at its offset.")
                    .onKernels(KernelCheck.PAGE_TABLES)
                    .checkedBy((m, _, checks) -> checkSharedPtes(m, checks)),

            // shmem swap-in frees the slot at once, so the slot must have no other user.
            Invariant.named("ShmemSlotHasOneUser")
                    .says("A shmem swap slot has exactly one user.")
                    .with(Attribute.COUNTS_HOLDERS)
                    .onKernels(KernelCheck.SWAP_SLOTS)
                    .checkedBy((m, _, checks) -> checkShmemSlots(m, checks)),

            // Shared memory cannot be wiped for only one of its users.
            Invariant.named("WipeOnForkVmaIsPrivate")
                    .says("A VM_WIPEONFORK VMA is private.")
                    .risk("memory that {0} shares at {1} may be wiped for all its users")
                    .onKernels(KernelCheck.none("VMAs are not read"))
                    .checkedBy((m, _, checks) -> checkWipeOnForkVmas(m, checks)));

    private MappingInvariants() {}

    /** The model stores a PMD mapping as one PTE for each of its pages, plus an entry in {@code leaves()}. */
    private static void checkPmdMappings(Machine m, Checks checks) {
        m.mms().forEach((id, mm) -> {
            mm.leaves().forEach((first, pmd) -> {
                boolean mapsOneFolio =
                        isHeadOfFolio(m, mm.page(first), pmd.order()) && ptesAreConsecutive(mm, first, pmd.pages());
                checks.expect(mapsOneFolio, id, first);
            });
        });
    }

    private static boolean isHeadOfFolio(Machine m, @Nullable Pfn page, int order) {
        return page != null
                && !m.free(page)
                && m.head(page).equals(page)
                && m.folio(page).order() == order;
    }

    private static boolean ptesAreConsecutive(Mm mm, Va first, int pages) {
        Pte pte = mm.ptes().at(first);
        for (int i = 1; i < pages; i++) {
            Va va = first.plus(i);
            if (!withPageAdvanced(pte, i).equals(mm.ptes().get(va))
                    || !Objects.equals(mm.vmas().get(first), mm.vmas().get(va))) {
                return false;
            }
        }
        return true;
    }

    private static Pte withPageAdvanced(Pte pte, int distance) {
        if (pte instanceof Pte.Present old) {
            Pfn page = old.page().plus(distance);
            return new Pte.Present(page, old.prot(), old.tagged(), old.dirty(), old.age(), old.waits());
        }
        if (pte instanceof Pte.Migration old) {
            return new Pte.Migration(old.page().plus(distance), old.kind(), old.dirty());
        }
        return pte;
    }

    private static void checkSharedPtes(Machine m, Checks checks) {
        m.mms().forEach((id, mm) -> {
            mm.vmas().forEach((va, vma) -> {
                Offset offset = vma.offset();
                Pfn page = mm.page(va);
                if (offset != null && page != null) {
                    // During migration, the page cache gets the new page while the migration entry still names the old
                    // page. So compare the page that the entry will map.
                    Pfn mappedPage = m.migrationTarget(page);
                    Pfn pageCachePage = m.file().resident(offset);
                    checks.expect(Objects.equals(mappedPage, pageCachePage), id, va);
                }
            });
        });
    }

    private static void checkShmemSlots(Machine m, Checks checks) {
        m.file().entries().forEach((offset, entry) -> {
            if (entry instanceof FileEntry.Swapped swapped) {
                int swapCount = m.users(swapped.slot());
                checks.expect(swapCount == 1, offset);
            }
        });
    }

    private static void checkWipeOnForkVmas(Machine m, Checks checks) {
        m.mms().forEach((id, mm) -> {
            mm.vmas().forEach((va, vma) -> {
                if (vma.wipeOnFork()) {
                    checks.expect(!vma.shared(), id, va);
                }
            });
        });
    }
}
