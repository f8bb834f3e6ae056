package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.invariant.Invariant.Attribute;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Vma;
import java.util.List;

/**
 * The invariants of dynamic tag storage. A page has storage once it has reserved the block of tag storage that holds
 * its tags, or if the kernel has set that block aside at boot. The rules are:
 *
 * <ol>
 *   <li>A block holds tags or data, never both. A page inside tag storage cannot have tags itself.
 *   <li>A PTE may give access to tags only if its page has storage. Until then the PTE <em>waits</em>: it is
 *       {@code PROT_NONE}. The resulting fault migrates the data out of the block, and reserves the block. Only one
 *       fault reserves storage at a time.
 *   <li>All pages of a folio get their storage together. A block counts the pages that use it, and is free for data
 *       again when the count drops to zero.
 * </ol>
 */
final class TagStorageInvariants {
    static final List<Invariant> ALL = List.of(
            // Hardware tag accesses must only reach memory that is reserved for tags.
            Invariant.named("AccessibleTagsHaveStorage")
                    .says("A page mapped by an accessible tagged PTE has tag storage.")
                    .harm("{0} can access tags at {1}, but the page has no tag storage")
                    .onKernels(KernelCheck.NEEDS_TAG_STORAGE)
                    .checkedBy((m, _, checks) -> checkTaggedPtes(m, checks)),

            // Every access to a tagged mapping must fault until the page has tag storage.
            Invariant.named("PteWithoutStorageIsProtNone")
                    .says("A PTE that waits for tag storage is PROT_NONE and tagged, in a tagged VMA.")
                    .risk("{0} may access its page at {1} before it has tag storage")
                    .onKernels(KernelCheck.NEEDS_TAG_STORAGE)
                    .checkedBy((m, _, checks) -> checkWaitingPtes(m, checks)),
            Invariant.named("TagBlockHoldsTagsOrData")
                    .says("A tag storage block that holds tags holds no data.")
                    .harm("the data in block {0} and the tags of other pages overwrite each other")
                    .onKernels(KernelCheck.NEEDS_TAG_STORAGE)
                    .checkedBy((m, _, checks) -> checkReservedBlocksAreEmpty(m, checks)),
            Invariant.named("StorageIsNotTagged")
                    .says("A page of tag storage is without storage of its own.")
                    .risk("page {0} may free tag storage that it never had, corrupting other pages' tags")
                    .onKernels(KernelCheck.NEEDS_TAG_STORAGE)
                    .checkedBy((m, _, checks) -> checkPagesInsideStorage(m, checks)),
            Invariant.named("TagStorageCoversFolio")
                    .says("Either all pages of a folio have tag storage reserved, or none has.")
                    .onKernels(KernelCheck.NEEDS_TAG_STORAGE)
                    .checkedBy((m, _, checks) -> checkLargeFolios(m, checks)),
            Invariant.named("TagBlockCountMatchesUsers")
                    .says("The count of a block of tag storage is the number of pages whose tags are in it.")
                    .risk("tag storage block {0} is freed too early or never: tags and data may overwrite each other")
                    .with(Attribute.COUNTS_HOLDERS)
                    .onKernels(KernelCheck.NEEDS_TAG_STORAGE)
                    .checkedBy(TagStorageInvariants::checkBlockCounts),
            Invariant.named("TagReservationsAreSerialised")
                    .says("One fault at a time reserves tag storage, for a data folio that has none.")
                    .onKernels(KernelCheck.NEEDS_TAG_STORAGE)
                    .checkedBy((m, _, checks) -> checkReservingFaults(m, checks)));

    private TagStorageInvariants() {}

    private static void checkTaggedPtes(Machine m, Checks checks) {
        boolean isStorageDynamic = m.managed();
        PteWalker.present(m, (mm, va, pte, _) -> {
            if (isStorageDynamic && pte.exposesTags()) {
                checks.expect(m.hasStorage(pte.page()), mm, va);
            }
        });
    }

    private static void checkWaitingPtes(Machine m, Checks checks) {
        m.mms().forEach((id, mm) -> {
            mm.ptes().forEach((va, entry) -> {
                if (entry instanceof Pte.Present pte && pte.waits()) {
                    Vma vma = mm.vmas().get(va); // munmap removes the VMA before the PTE
                    boolean isVmaTaggedOrRemoved = vma == null || vma.mte();
                    checks.expect(pte.prot() == Prot.NONE && pte.tagged() && isVmaTaggedOrRemoved, id, va);
                }
            });
        });
    }

    /** Once a page has reserved the block for its tags, that block must be empty of data. */
    private static void checkReservedBlocksAreEmpty(Machine m, Checks checks) {
        m.pages().forEach((pfn, page) -> {
            if (page.reserved()) {
                boolean hasBlockForTags = m.taggable(pfn);
                checks.expect(!hasBlockForTags || m.empty(m.block(pfn)), pfn);
            }
        });
    }

    private static void checkPagesInsideStorage(Machine m, Checks checks) {
        m.folios().forEach((head, _) -> {
            for (Pfn page : m.pagesOf(head)) {
                boolean isInsideTagStorage = m.blockAround(page) != null;
                if (isInsideTagStorage) {
                    checks.expect(!m.page(page).reserved(), page);
                }
            }
        });
    }

    private static void checkLargeFolios(Machine m, Checks checks) {
        boolean isStorageDynamic = m.managed();
        m.folios().forEach((head, folio) -> {
            if (isStorageDynamic && folio.large()) {
                checks.expect(hasUniformStorage(m, head), head);
            }
        });
    }

    private static boolean hasUniformStorage(Machine m, Pfn head) {
        boolean headIsReserved = m.page(head).reserved();
        return m.pagesOf(head).stream().allMatch(page -> m.page(page).reserved() == headIsReserved);
    }

    private static void checkBlockCounts(Machine m, Accounting accounting, Checks checks) {
        accounting.storageUsers().forEach((block, referenceCount) -> {
            List<Pfn> pagesThatReservedBlock = m.users(block);
            checks.expect(referenceCount == pagesThatReservedBlock.size(), block);
        });
    }

    private static void checkReservingFaults(Machine m, Checks checks) {
        m.mms().forEach((id, mm) -> {
            if (mm.call() instanceof Call.Reserving fault) {
                // The fault reserves the blocks for a folio one after the other, and is now at the block next().
                boolean isNeeded = folioNeedsBlock(m, fault.page(), fault.next());
                int reservingFaults = m.mms().count(other -> other.call() instanceof Call.Reserving);
                checks.expect(isNeeded && reservingFaults == 1, id);
            }
        });
    }

    private static boolean folioNeedsBlock(Machine m, Pfn page, Pfn block) {
        return m.pagesOf(page).stream().allMatch(m::taggable) && m.blocks(page).contains(block) && !m.hasStorage(page);
    }
}
