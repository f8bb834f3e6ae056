package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.invariant.Invariant.Attribute;
import dev.pagetwin.spec.state.Content;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Va;
import java.util.List;

/**
 * The central invariants: user space reads the data and tags that it last stored, and nothing else.
 *
 * <p>Beside memory, the state keeps the expected content of each page: the data and tags last stored there. Most checks
 * walk over the PTEs, and compare what each leads to with the expected content at its address.
 */
final class ContentInvariants {
    static final List<Invariant> ALL = List.of(
            Invariant.named("ProgramReadsItsData")
                    .says("A load through a present PTE returns the data last stored.")
                    .harm("{0} reads wrong data at {1}")
                    .with(Attribute.SHOWS_AS_WRONG_READ)
                    .onKernels(KernelCheck.PAGE_TABLES)
                    .checkedBy((m, _, checks) -> checkPresentData(m, checks)),
            Invariant.named("ProgramReadsItsTags")
                    .says("A tag load through an accessible tagged PTE returns the tags last stored.")
                    .harm("{0} reads wrong tags at {1}")
                    .with(Attribute.SHOWS_AS_WRONG_READ)
                    .onKernels(KernelCheck.PAGE_TABLES)
                    .checkedBy((m, _, checks) -> checkAccessibleTags(m, checks)),

            // Without PG_mte_tagged, the next copy or swap-out drops the page's tags.
            Invariant.named("ExposedTagsAreValid")
                    .says("A page mapped by an accessible tagged PTE has PG_mte_tagged.")
                    .risk("{0} can access tags at {1}, but the page lacks PG_mte_tagged")
                    .onKernels(KernelCheck.PAGES)
                    .checkedBy((m, _, checks) -> checkTaggedFlag(m, checks)),

            // A process must never see a previous owner's tags. This PTE hides the tags for now, but mprotect could
            // expose them, and it would not clear the tags of a page that has PG_mte_tagged.
            Invariant.named("NoStaleTags")
                    .says("A tagged page mapped without tag access holds its owner's tags, which mprotect may expose.")
                    .harm("the page of {0} at {1} has stale tags")
                    .onKernels(KernelCheck.READS)
                    .checkedBy((m, _, checks) -> checkHiddenTags(m, checks)),
            Invariant.named("NoLostData")
                    .says("Swap entries, migration entries and shmem preserve the data last stored.")
                    .harm("the page of {0} at {1} has wrong data")
                    .with(Attribute.SHOWS_AS_WRONG_READ)
                    .onKernels(KernelCheck.PAGE_TABLES)
                    .checkedBy((m, _, checks) -> checkNonPresentData(m, checks)),

            // Swap, migration, shmem and PROT_NONE preserve tags, whichever way the kernel saves them.
            Invariant.named("NoLostTags")
                    .says("Swap entries, migration entries, shmem and PROT_NONE PTEs preserve the tags last stored.")
                    .harm("the page of {0} at {1} has wrong tags")
                    .with(Attribute.SHOWS_AS_WRONG_READ)
                    .onKernels(KernelCheck.PAGE_TABLES)
                    .checkedBy((m, _, checks) -> {
                        checkNonPresentTags(m, checks);
                        checkUntaggedPages(m, checks);
                    }),

            // The owner of saved tags is a swap slot in use. Tags without an owner leak memory, and may be restored to
            // the wrong page.
            Invariant.named("NoLeakedTagStorage")
                    .says("All saved tags have an owner.")
                    .harm("saved tags leak: {0}")
                    .with(Attribute.SHOWS_AS_LEAK)
                    .onKernels(KernelCheck.SAVED_TAGS)
                    .checkedBy(ContentInvariants::checkSavedTags),

            // An empty PTE or shmem hole reads as zero, so clearing an entry by mistake loses data.
            Invariant.named("EmptyEntryReadsZero")
                    .says("An empty private PTE (unless being installed) or a shmem hole has zero expected content.")
                    .harm("the page of {0} at {1} is gone")
                    .onKernels(KernelCheck.PAGE_TABLES)
                    .checkedBy((m, _, checks) -> {
                        m.mms().forEach((id, mm) -> checkEmptyPtes(m, id, mm, checks));
                        checkShmemHoles(m, checks);
                    }),

            // The zero page has zero data and zero tags, so it must not replace any other content.
            Invariant.named("ZeroPageReadsZero")
                    .says("The zero page is mapped only where the expected data and tags are zero.")
                    .harm("{0} reads zeroes at {1} instead of its content")
                    .onKernels(KernelCheck.PAGE_TABLES)
                    .checkedBy((m, _, checks) -> checkZeroPage(m, checks)),

            // Reclaim may discard a page only if the program has allowed that, or if the page is zero anyway.
            Invariant.named("OnlyLazyFreeIsDiscardable")
                    .says("A page that reclaim may discard is covered by MADV_FREE or is all zero.")
                    .harm("the content of {0} at {1} is lost under memory pressure")
                    .with(Attribute.SHOWS_AS_WRONG_READ)
                    .onKernels(KernelCheck.READS)
                    .checkedBy((m, _, checks) -> checkLazyFreePages(m, checks)));

    private ContentInvariants() {}

    private static void checkPresentData(Machine m, Checks checks) {
        PteWalker.present(m, (mm, va, pte, expected) -> {
            checks.expect(m.page(pte.page()).data() == expected.data(), mm, va);
        });
    }

    private static void checkAccessibleTags(Machine m, Checks checks) {
        PteWalker.present(m, (mm, va, pte, expected) -> {
            if (pte.exposesTags()) {
                checks.expect(m.page(pte.page()).tags().equals(expected.tags()), mm, va);
            }
        });
    }

    private static void checkTaggedFlag(Machine m, Checks checks) {
        PteWalker.present(m, (mm, va, pte, _) -> {
            if (pte.exposesTags()) {
                checks.expect(m.page(pte.page()).tagged(), mm, va);
            }
        });
    }

    private static void checkHiddenTags(Machine m, Checks checks) {
        PteWalker.present(m, (mm, va, pte, expected) -> {
            if (!pte.exposesTags() && m.page(pte.page()).tagged()) {
                checks.expect(m.page(pte.page()).tags().equals(expected.tags()), mm, va);
            }
        });
    }

    private static void checkNonPresentData(Machine m, Checks checks) {
        PteWalker.nonPresent(m, (mm, va, pageAfterFault, expected) -> {
            checks.expect(pageAfterFault.data() == expected.data(), mm, va);
        });
    }

    private static void checkNonPresentTags(Machine m, Checks checks) {
        PteWalker.nonPresent(m, (mm, va, pageAfterFault, expected) -> {
            checks.expect(pageAfterFault.tags().equals(expected.tags()), mm, va);
        });
    }

    /** A page without {@code PG_mte_tagged} has zero tags, so its expected tags must be zero too. */
    private static void checkUntaggedPages(Machine m, Checks checks) {
        PteWalker.present(m, (mm, va, pte, expected) -> {
            if (!pte.exposesTags()) {
                Page page = m.page(pte.page());
                checks.expect(page.tagged() || page.tags().equals(expected.tags()), mm, va);
            }
        });
    }

    private static void checkSavedTags(Machine m, Accounting accounting, Checks checks) {
        m.tagStore().saved().forEach((slot, _) -> checks.expect(m.slot(slot).state() == SlotState.IN_USE, slot));
        // The code under test may also keep tags that belong to no slot. It reports those itself.
        List<String> leaked = accounting.leakedTags();
        checks.expect(leaked.isEmpty(), leaked.isEmpty() ? "" : leaked.get(0));
    }

    /** Skips a PTE whose page table lock is held, because a fault may be about to install it. */
    private static void checkEmptyPtes(Machine m, MmId id, Mm mm, Checks checks) {
        IdMap<Va, Content> expectedContents = mm.ghost();
        mm.vmas().forEach((va, vma) -> {
            if (!vma.shared() && !mm.ptes().has(va) && !m.pteLocked(id, va)) {
                Content expected = expectedContents.get(va);
                checks.expect(expected == null || expected.isZero(), id, va);
            }
        });
    }

    private static void checkShmemHoles(Machine m, Checks checks) {
        IdMap<Offset, Content> expectedContents = m.file().ghost();
        expectedContents.forEach((offset, expected) -> {
            if (!m.file().entries().has(offset)) {
                // A shmem page belongs to no single process, so the report calls its owner "somebody".
                checks.expect(expected.isZero(), "somebody", offset);
            }
        });
    }

    private static void checkZeroPage(Machine m, Checks checks) {
        PteWalker.zero(m, (mm, va, _, expected) -> checks.expect(expected.isZero(), mm, va));
    }

    /** Reclaim discards a clean lazyfree page that has no reference besides its mappings. */
    private static void checkLazyFreePages(Machine m, Checks checks) {
        PteWalker.present(m, (mm, va, pte, expected) -> {
            Folio folio = m.folios().get(pte.page());
            boolean isCleanLazyFree = folio != null && folio.lazyFree() && !folio.dirty() && !pte.dirty();
            if (isCleanLazyFree && m.references(pte.page()) == m.mappings(pte.page())) {
                checks.expect(expected.discardable() || expected.isZero(), mm, va);
            }
        });
    }
}
