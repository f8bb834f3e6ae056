package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.invariant.Invariant.Attribute;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import java.util.List;

/**
 * The invariants of dynamic tag storage. Hardware keeps the tags of each page at a fixed place in RAM, called <em>tag
 * storage</em>. Tag storage is divided into blocks. While no page needs a block for its tags, the kernel may use the
 * block for ordinary data. A page <em>has storage</em> once its block is reserved for tags. The rules are:
 *
 * <ol>
 *   <li>A block holds tags or data, never both. A page inside tag storage cannot have tags itself.
 *   <li>A PTE may give access to tags only if its page has storage. Until then the PTE <em>waits</em>: it is
 *       {@code PROT_NONE}. The resulting fault migrates the data out of the block, and reserves the block. Only one
 *       fault reserves storage at a time.
 *   <li>All pages of a folio get their storage together. A block counts the pages that use it, and is free for data
 *       again when the count drops to zero.
 * </ol>
 *
 * <p>The order of events within one step is checked elsewhere, in {@code TagMonitors}. The operations are in the
 * package {@code op.tagstorage}.
 *
 * <p>In the code, {@code m} is the state, and {@code checks.expect(holds, location...)} records one check.
 * {@code m.managed()} says that tag storage is dynamic, and {@code page.reserved()} that the page has reserved its
 * block. {@code harm} and {@code risk} are the report's texts for actual and for possible damage.
 */
final class TagStorageInvariants {
    static final List<Invariant> ALL = List.of(
            // Hardware tag accesses must only reach memory that is reserved for tags.
            Invariant.named("AccessibleTagsHaveStorage")
                    .says("A page mapped by an accessible tagged PTE has tag storage.")
                    .harm("{0} can access tags at {1}, but the page has no tag storage")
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
                                        boolean vmaIsTaggedOrGone =
                                                !space.vmas().has(va)
                                                        || space.vmas().at(va).mte();
                                        checks.expect(
                                                entry.prot() == Prot.NONE && entry.tagged() && vmaIsTaggedOrGone,
                                                mm,
                                                va);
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
                                // The block for this page's tags must be empty of data. A page that is not taggable
                                // has no such block; StorageIsNotTagged covers pages inside tag storage.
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
                                    // The page lies inside a block of tag storage.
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
                                checks.expect(hasUniformStorage(m, head), head);
                            }
                        });
                    }),

            // accounting.storageUsers() has the reference count of each block, and m.users(block) lists the pages that
            // have reserved the block. COUNTS_HOLDERS marks the rule as slow.
            Invariant.named("TagBlockCountMatchesUsers")
                    .says("The count of a block of tag storage is the number of pages whose tags are in it.")
                    .risk("tag storage block {0} is freed too early or never: tags and data may overwrite each other")
                    .with(Attribute.COUNTS_HOLDERS)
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
                                // A fault is reserving the blocks for the folio of call.page(), one after the other.
                                // call.next() is the block whose turn it is.
                                boolean needsThisBlock =
                                        m.pagesOf(call.page()).stream().allMatch(m::taggable)
                                                && m.blocks(call.page()).contains(call.next())
                                                && !m.hasStorage(call.page());
                                boolean isOnlyReservation =
                                        m.mms().count(other -> other.call() instanceof Call.Reserving) == 1;
                                checks.expect(needsThisBlock && isOnlyReservation, mm);
                            }
                        });
                    }));

    private TagStorageInvariants() {}

    /** Whether all pages of the folio have tag storage reserved, or none has. */
    private static boolean hasUniformStorage(Machine m, Pfn head) {
        boolean headIsReserved = m.page(head).reserved();
        return m.pagesOf(head).stream().allMatch(page -> m.page(page).reserved() == headIsReserved);
    }
}
