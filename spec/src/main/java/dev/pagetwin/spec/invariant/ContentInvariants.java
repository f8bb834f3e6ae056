package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.invariant.Invariant.Attribute;
import dev.pagetwin.spec.state.Content;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Page;
import java.util.List;

/**
 * The central invariants: user space reads the data and tags that it last stored, and nothing else.
 *
 * <p>Beside memory, the state {@code m} keeps the <em>expected content</em> of each page, in its {@code ghost} maps:
 * the data and tags last stored there. {@link PteWalker} visits each PTE, and passes the expected content as
 * {@code stored}. The checks compare that with the page that the PTE maps. If the page is not present, they compare it
 * with {@code restored}, the content that a fault would bring back. A PTE <em>exposes</em> tags if it is tagged and
 * readable.
 *
 * <p>{@code checks.expect(condition, mm, va)} records one check. If it fails, the report uses the text of {@code harm}
 * (damage that is done) or {@code risk} (damage that may follow), with {@code mm} and {@code va} for {@code {0}} and
 * {@code {1}}. {@code with} and {@code onKernels} say how the invariant is tested on a real kernel.
 */
final class ContentInvariants {
    static final List<Invariant> ALL = List.of(
            // The main invariant for data: a load returns the last store.
            Invariant.named("ProgramReadsItsData")
                    .says("A load through a present PTE returns the data last stored.")
                    .harm("{0} reads wrong data at {1}")
                    .with(Attribute.SHOWS_AS_WRONG_READ)
                    .onKernels(KernelCheck.PAGE_TABLES)
                    .checkedBy((m, accounting, checks) -> PteWalker.present(
                            m,
                            (mm, va, entry, stored) ->
                                    checks.expect(m.page(entry.page()).data() == stored.data(), mm, va))),

            // The main invariant for tags: a tag load returns the last tag store.
            Invariant.named("ProgramReadsItsTags")
                    .says("A tag load through an accessible tagged PTE returns the tags last stored.")
                    .harm("{0} reads wrong tags at {1}")
                    .with(Attribute.SHOWS_AS_WRONG_READ)
                    .onKernels(KernelCheck.PAGE_TABLES)
                    .checkedBy((m, accounting, checks) -> {
                        PteWalker.present(m, (mm, va, entry, stored) -> {
                            if (entry.exposesTags()) {
                                checks.expect(m.page(entry.page()).tags().equals(stored.tags()), mm, va);
                            }
                        });
                    }),

            // Without PG_mte_tagged, the next copy or swap-out drops the page's tags.
            Invariant.named("ExposedTagsAreValid")
                    .says("A page mapped by an accessible tagged PTE has PG_mte_tagged.")
                    .risk("{0} can access tags at {1}, but the page lacks PG_mte_tagged")
                    .onKernels(KernelCheck.PAGES)
                    .checkedBy((m, accounting, checks) -> {
                        PteWalker.present(m, (mm, va, entry, stored) -> {
                            if (entry.exposesTags()) {
                                checks.expect(m.page(entry.page()).tagged(), mm, va);
                            }
                        });
                    }),

            // A process must never see a previous owner's tags. This PTE hides the tags for now, but mprotect could
            // expose them, and it would not clear the tags of a page that has PG_mte_tagged.
            Invariant.named("NoStaleTags")
                    .says("A tagged page mapped without tag access holds its owner's tags, which mprotect may expose.")
                    .harm("the page of {0} at {1} has stale tags")
                    .onKernels(KernelCheck.READS)
                    .checkedBy((m, accounting, checks) -> {
                        PteWalker.present(m, (mm, va, entry, stored) -> {
                            if (!entry.exposesTags() && m.page(entry.page()).tagged()) {
                                checks.expect(m.page(entry.page()).tags().equals(stored.tags()), mm, va);
                            }
                        });
                    }),

            // Swap, migration and shmem preserve data.
            Invariant.named("NoLostData")
                    .says("Swap entries, migration entries and shmem preserve the data last stored.")
                    .harm("the page of {0} at {1} has wrong data")
                    .with(Attribute.SHOWS_AS_WRONG_READ)
                    .onKernels(KernelCheck.PAGE_TABLES)
                    .checkedBy((m, accounting, checks) -> PteWalker.nonPresent(
                            m, (mm, va, restored, stored) -> checks.expect(restored.data() == stored.data(), mm, va))),

            // Swap, migration, shmem and PROT_NONE preserve tags, whichever way the kernel saves them.
            Invariant.named("NoLostTags")
                    .says("Swap entries, migration entries, shmem and PROT_NONE PTEs preserve the tags last stored.")
                    .harm("the page of {0} at {1} has wrong tags")
                    .with(Attribute.SHOWS_AS_WRONG_READ)
                    .onKernels(KernelCheck.PAGE_TABLES)
                    .checkedBy((m, accounting, checks) -> {
                        PteWalker.nonPresent(
                                m,
                                (mm, va, restored, stored) ->
                                        checks.expect(restored.tags().equals(stored.tags()), mm, va));
                        PteWalker.present(m, (mm, va, entry, stored) -> {
                            if (!entry.exposesTags()) {
                                Page page = m.page(entry.page());
                                // NoStaleTags checks the pages with PG_mte_tagged. A page without that flag has zero
                                // tags, so its expected tags must be zero too.
                                checks.expect(page.tagged() || page.tags().equals(stored.tags()), mm, va);
                            }
                        });
                    }),

            // The owner of saved tags is a swap slot in use. Tags without an owner leak memory, and may be restored to
            // the wrong page.
            Invariant.named("NoLeakedTagStorage")
                    .says("All saved tags have an owner.")
                    .harm("saved tags leak: {0}")
                    .with(Attribute.SHOWS_AS_LEAK)
                    .onKernels(KernelCheck.SAVED_TAGS)
                    .checkedBy((m, accounting, checks) -> {
                        m.tagStore()
                                .saved()
                                .forEach((slot, tags) ->
                                        checks.expect(m.slot(slot).state() == SlotState.IN_USE, slot));
                        // The code under test may also keep tags that belong to no slot. It reports those itself.
                        List<String> leaked = accounting.leakedTags();
                        checks.expect(leaked.isEmpty(), leaked.isEmpty() ? "" : leaked.get(0));
                    }),

            // An empty PTE or shmem hole reads as zero, so clearing an entry by mistake loses data. A locked PTE is
            // exempt, because a fault may be about to install it.
            Invariant.named("EmptyEntryReadsZero")
                    .says("An empty private PTE (unless being installed) or a shmem hole has zero expected content.")
                    .harm("the page of {0} at {1} is gone")
                    .onKernels(KernelCheck.PAGE_TABLES)
                    .checkedBy((m, accounting, checks) -> {
                        m.mms()
                                .forEach((id, mm) -> mm.vmas().forEach((va, vma) -> {
                                    if (!vma.shared() && !mm.ptes().has(va) && !m.pteLocked(id, va)) {
                                        Content stored = mm.ghost().get(va);
                                        checks.expect(stored == null || stored.isZero(), id, va);
                                    }
                                }));
                        m.file().ghost().forEach((offset, stored) -> {
                            if (!m.file().entries().has(offset)) {
                                // A shmem page belongs to no single process, so the report calls its owner "somebody".
                                checks.expect(stored.isZero(), "somebody", offset);
                            }
                        });
                    }),

            // The zero page has zero data and zero tags, so it must not replace any other content.
            Invariant.named("ZeroPageReadsZero")
                    .says("The zero page is mapped only where the expected data and tags are zero.")
                    .harm("{0} reads zeroes at {1} instead of its content")
                    .onKernels(KernelCheck.PAGE_TABLES)
                    .checkedBy((m, accounting, checks) ->
                            PteWalker.zero(m, (mm, va, entry, stored) -> checks.expect(stored.isZero(), mm, va))),

            // Reclaim may discard a page only if the program has allowed that with MADV_FREE (discardable()), or if the
            // page is zero anyway.
            Invariant.named("OnlyLazyFreeIsDiscardable")
                    .says("A page that reclaim may discard is covered by MADV_FREE or is all zero.")
                    .harm("the content of {0} at {1} is lost under memory pressure")
                    .with(Attribute.SHOWS_AS_WRONG_READ)
                    .onKernels(KernelCheck.READS)
                    .checkedBy((m, accounting, checks) -> {
                        PteWalker.present(m, (mm, va, entry, stored) -> {
                            Folio folio = m.folios().get(entry.page());
                            boolean clean = folio != null && folio.lazyFree() && !folio.dirty() && !entry.dirty();
                            // Reclaim discards a clean lazyfree page that has no reference besides its mappings.
                            if (clean && m.references(entry.page()) == m.mappings(entry.page())) {
                                checks.expect(stored.discardable() || stored.isZero(), mm, va);
                            }
                        });
                    }));

    private ContentInvariants() {}
}
