package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.TagState;
import dev.pagetwin.spec.invariant.Invariant.Trait;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import java.util.List;

/** Tags are initialised under a lock, and are accessed only where they have storage. */
final class TagInvariants {
    static final List<Invariant> ALL = List.of(
            // If a path leaves PG_mte_lock set without PG_mte_tagged, later tasks wait forever.
            Invariant.named("TagLockHasOneHolder")
                    .says("A page with only PG_mte_lock set is having its tags cleared by exactly one call.")
                    .risk("a task that tags page {0} may wait forever, or clear another task's tags")
                    .onKernels(KernelCheck.NEEDS_RUNNING_CALL)
                    .checkedBy((m, accounting, checks) -> {
                        m.pages().forEach((page, content) -> {
                            if (content.tagState() == TagState.LOCKED) {
                                checks.expect(clearing(m, page) == 1, page);
                            }
                        });
                    }),

            // Lockless readers trust PG_mte_tagged, so it is set only after the tags are cleared.
            Invariant.named("ClearingPrecedesFlag")
                    .says("During tag initialisation a page has PG_mte_lock; PG_mte_tagged is set afterwards.")
                    .onKernels(KernelCheck.NEEDS_RUNNING_CALL)
                    .checkedBy((m, accounting, checks) -> {
                        m.mms().forEach((id, mm) -> {
                            if (mm.call() instanceof Call.Protecting p
                                    && p.clearing()
                                    && mm.ptes().get(p.next()) instanceof Pte.Present e) {
                                checks.expect(m.page(e.page()).tagState() == TagState.LOCKED, id, p.next());
                            }
                        });
                    }),

            // Hardware tag accesses must only reach memory that is reserved for tags.
            Invariant.named("AccessibleTagsHaveStorage")
                    .says("A page mapped by an accessible tagged PTE has tag storage.")
                    .harm("the tags that {0} stores at {1} overwrite another page's data")
                    .onKernels(KernelCheck.NEEDS_TAG_STORAGE)
                    .checkedBy((m, accounting, checks) -> {
                        PteWalker.present(m, (mm, va, entry, stored) -> {
                            if (m.managed() && entry.exposesTags()) {
                                checks.expect(m.hasStorage(entry.page()), mm, va);
                            }
                        });
                    }),

            // Every access to a tagged mapping must fault until the page has tag storage.
            Invariant.named("PteWithoutStorageIsProtNone")
                    .says("A PTE that waits for tag storage is PROT_NONE and tagged, in a tagged VMA.")
                    .risk("{0} may access its page at {1} before it has tag storage")
                    .onKernels(KernelCheck.NEEDS_TAG_STORAGE)
                    .checkedBy((m, accounting, checks) -> {
                        m.mms()
                                .forEach((mm, space) -> space.ptes().forEach((va, pte) -> {
                                    if (pte instanceof Pte.Present entry && entry.waits()) {
                                        boolean vma = !space.vmas().has(va)
                                                || space.vmas().at(va).mte();
                                        checks.expect(entry.prot() == Prot.NONE && entry.tagged() && vma, mm, va);
                                    }
                                }));
                    }),

            // A tag storage block holds either tags or data, never both.
            Invariant.named("TagBlockHoldsTagsOrData")
                    .says("A tag storage block that holds tags holds no data.")
                    .harm("the data in block {0} and the tags of other pages overwrite each other")
                    .onKernels(KernelCheck.NEEDS_TAG_STORAGE)
                    .checkedBy((m, accounting, checks) -> {
                        m.pages().forEach((id, page) -> {
                            if (page.reserved()) {
                                checks.expect(!m.taggable(id) || m.empty(m.block(id)), id);
                            }
                        });
                    }),

            // Tag storage pages cannot be tagged.
            Invariant.named("StorageIsNotTagged")
                    .says("A page of tag storage is without storage of its own.")
                    .risk("page {0} may free tag storage that it never had, corrupting other pages' tags")
                    .onKernels(KernelCheck.NEEDS_TAG_STORAGE)
                    .checkedBy((m, accounting, checks) -> {
                        m.folios()
                                .forEach((head, folio) -> m.pagesOf(head).forEach(page -> {
                                    if (m.blockAround(page) != null) {
                                        checks.expect(!m.page(page).reserved(), page);
                                    }
                                }));
                    }),

            // Tag storage is reserved per folio, for head and tail pages alike.
            Invariant.named("TagStorageCoversFolio")
                    .says("Either all pages of a folio have tag storage reserved, or none has.")
                    .onKernels(KernelCheck.NEEDS_TAG_STORAGE)
                    .checkedBy((m, accounting, checks) -> {
                        m.folios().forEach((head, folio) -> {
                            if (m.managed() && folio.large()) {
                                checks.expect(
                                        m.pagesOf(head).stream()
                                                        .map(page ->
                                                                m.page(page).reserved())
                                                        .distinct()
                                                        .count()
                                                == 1,
                                        head);
                            }
                        });
                    }),

            // The reference count of a tag storage block must match its users.
            Invariant.named("TagBlockCountMatchesUsers")
                    .says("The count of a block of tag storage is the number of pages whose tags are in it.")
                    .risk("tag storage block {0} is freed too early or never: tags and data may overwrite each other")
                    .with(Trait.COUNTS_HOLDERS)
                    .onKernels(KernelCheck.NEEDS_TAG_STORAGE)
                    .checkedBy((m, accounting, checks) -> accounting
                            .storageUsers()
                            .forEach((block, count) ->
                                    checks.expect(count == m.users(block).size(), block))),

            // Tag storage reservations are serialised.
            Invariant.named("TagReservationsAreSerialised")
                    .says("One fault at a time reserves tag storage, for a data folio that has none.")
                    .onKernels(KernelCheck.NEEDS_TAG_STORAGE)
                    .checkedBy((m, accounting, checks) -> {
                        m.mms().forEach((mm, space) -> {
                            if (space.call() instanceof Call.Reserving call) {
                                boolean wants = m.pagesOf(call.page()).stream().allMatch(m::taggable)
                                        && m.blocks(call.page()).contains(call.next())
                                        && !m.hasStorage(call.page());
                                boolean alone = m.mms().count(other -> other.call() instanceof Call.Reserving) == 1;
                                checks.expect(wants && alone, mm);
                            }
                        });
                    }));

    private TagInvariants() {}

    private static int clearing(Machine m, Pfn page) {
        int[] n = {0};
        m.mms().forEach((id, mm) -> {
            boolean clears = mm.call() instanceof Call.Protecting p
                    && p.clearing()
                    && mm.ptes().get(p.next()) instanceof Pte.Present e
                    && e.page().equals(page);
            n[0] += clears ? 1 : 0;
        });
        return n[0];
    }
}
