package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.invariant.Invariant.Attribute;
import dev.pagetwin.spec.state.FileEntry;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Invariants of PMD mappings and of mappings of shmem. The model stores a PMD mapping as a <em>leaf</em> at its first
 * address, plus one PTE for each of its pages, so those PTEs must agree.
 *
 * <p>In the rules, {@code m} is the state, and {@code checks.expect(holds, location...)} records one check. Only a
 * shared VMA has an {@code offset} in the shmem file.
 */
final class MappingInvariants {
    static final List<Invariant> ALL = List.of(
            // Operations treat a PMD mapping as a unit, so it must not cover unrelated pages.
            Invariant.named("PmdMapsOneFolio")
                    .says("A PMD mapping covers one whole folio, in order, with uniform attributes, in one VMA.")
                    .onKernels(KernelCheck.PAGES)
                    .checkedBy((m, accounting, checks) -> m.mms()
                            .forEach((id, mm) -> mm.leaves()
                                    .forEach((va, leaf) -> checks.expect(
                                            isHeadOfFolio(m, mm.page(va), leaf.order())
                                                    && ptesAreConsecutive(mm, va, leaf.pages()),
                                            id,
                                            va)))),

            // All processes that map a shmem offset must see the same page.
            Invariant.named("SharedPteMapsFilePage")
                    .says("A PTE in a shared VMA maps the page cache page at its offset.")
                    .onKernels(KernelCheck.PAGE_TABLES)
                    .checkedBy((m, accounting, checks) -> {
                        m.mms()
                                .forEach((id, mm) -> mm.vmas().forEach((va, vma) -> {
                                    var offset = vma.offset();
                                    var page = mm.page(va);
                                    if (offset != null && page != null) {
                                        // A migration entry still names the old page after the page cache has got the
                                        // new page, so compare the page that the entry will map.
                                        checks.expect(
                                                Objects.equals(
                                                        m.migrationTarget(page),
                                                        m.file().resident(offset)),
                                                id,
                                                va);
                                    }
                                }));
                    }),

            // shmem swap-in frees the slot at once, so the slot must have no other user.
            Invariant.named("ShmemSlotHasOneUser")
                    .says("A shmem swap slot has exactly one user.")
                    .with(Attribute.COUNTS_HOLDERS)
                    .onKernels(KernelCheck.SWAP_SLOTS)
                    .checkedBy((m, accounting, checks) -> {
                        m.file().entries().forEach((offset, entry) -> {
                            if (entry instanceof FileEntry.Swapped s) {
                                // users() is the swap count.
                                checks.expect(m.users(s.slot()) == 1, offset);
                            }
                        });
                    }),

            // Shared memory cannot be wiped for only one of its users.
            Invariant.named("WipeOnForkVmaIsPrivate")
                    .says("A VM_WIPEONFORK VMA is private.")
                    .risk("memory that {0} shares at {1} may be wiped for all its users")
                    .onKernels(KernelCheck.none("VMAs are not read"))
                    .checkedBy((m, accounting, checks) -> {
                        m.mms()
                                .forEach((id, mm) -> mm.vmas().forEach((va, vma) -> {
                                    if (vma.wipeOnFork()) {
                                        checks.expect(!vma.shared(), id, va);
                                    }
                                }));
                    }));

    private MappingInvariants() {}

    private static boolean isHeadOfFolio(Machine m, @Nullable Pfn page, int order) {
        return page != null
                && !m.free(page)
                && m.head(page).equals(page)
                && m.folio(page).order() == order;
    }

    /** Whether the PTEs of the range lie in one VMA, map consecutive pages, and are otherwise equal. */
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

    /** Returns a copy of the PTE that maps the frame {@code pages} frames further on. */
    private static Pte withPageAdvanced(Pte pte, int pages) {
        if (pte instanceof Pte.Present p) {
            return new Pte.Present(p.page().plus(pages), p.prot(), p.tagged(), p.dirty(), p.age(), p.waits());
        }
        return pte instanceof Pte.Migration e ? new Pte.Migration(e.page().plus(pages), e.kind(), e.dirty()) : pte;
    }
}
