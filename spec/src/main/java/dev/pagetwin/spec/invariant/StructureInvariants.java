package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.id.FolioLock;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.invariant.Invariant.Attribute;
import dev.pagetwin.spec.state.AccessFlag;
import dev.pagetwin.spec.state.Call;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Slot;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Tags;
import dev.pagetwin.spec.state.Va;
import java.util.BitSet;
import java.util.List;

/**
 * Invariants of the model's own representation: the fields of a folio, a swap slot or an address space fit together.
 * They catch an operation that builds a state without meaning, such as a KSM page that is large. Real kernels are not
 * checked for them.
 *
 * <p>In the rules, {@code m} is the state, and {@code checks.expect(holds, location...)} records one check.
 * {@code accounting} has the reference counts and map counts. {@code folio.cached()} means "in the swap cache",
 * {@code folio.to()} is the destination of a migration, and {@code m.file()} is the model's one shmem file.
 */
final class StructureInvariants {
    private static final KernelCheck MODEL_ONLY = KernelCheck.none("it describes the model's representation");

    static final List<Invariant> ALL = List.of(
            Invariant.named("FolioIsWellFormed")
                    .says("A folio is aligned and referenced, and its lock, flags and caches fit together.")
                    .with(Attribute.COUNTS_HOLDERS)
                    .onKernels(MODEL_ONLY)
                    .checkedBy((m, accounting, checks) -> m.folios()
                            .forEach((head, folio) -> checks.expect(
                                    accounting.references().at(head) > 0
                                            && isAligned(m, head, folio)
                                            && lockFits(m, head, folio)
                                            && flagsFit(m, head, folio)
                                            && pagesFit(m, accounting, head, folio),
                                    head))),
            Invariant.named("SlotIsWellFormed")
                    .says("A slot's data is in one place, and the swap slot cache is empty during swapoff.")
                    .with(Attribute.COUNTS_HOLDERS)
                    .onKernels(MODEL_ONLY)
                    .checkedBy((m, accounting, checks) ->
                            m.slots().forEach((id, slot) -> checks.expect(slotFits(m, id, slot), id))),
            Invariant.named("AddressSpaceIsWellFormed")
                    .says("PMD mappings are aligned, and exactly the private pages have content of their own.")
                    .onKernels(MODEL_ONLY)
                    .checkedBy((m, accounting, checks) ->
                            m.mms().forEach((id, mm) -> checkAddressSpace(m, id, mm, checks))),

            // Hardware may set the access flag in any PTE of a contpte block, a group of PTEs with one TLB entry. So
            // the model calls a PTE old only if all PTEs of its folio in that address space are old.
            Invariant.named("FolioPtesAgeTogether")
                    .says("If one PTE of a folio is certainly old, so are the others in its address space.")
                    .onKernels(MODEL_ONLY)
                    .checkedBy((m, accounting, checks) -> m.mms().forEach((id, mm) -> checkAges(m, id, mm, checks))),

            // This describes how arm64 keeps tags. A design under test may keep them in another way.
            Invariant.named("TagStateIsWellFormed")
                    .says(
                            "Only tagged pages hold tags, only taggable pages reserve storage, and a clean swap cache page has its tags saved.")
                    .onKernels(MODEL_ONLY)
                    .checkedBy((m, accounting, checks) -> checkTagState(m, checks)));

    private StructureInvariants() {}

    /** Whether the folio's frames, and its swap slots if it has any, are aligned to its size. */
    private static boolean isAligned(Machine m, Pfn head, Folio folio) {
        SlotId slot = folio.slot();
        return folio.order() <= m.bounds().order()
                && Bounds.aligned(head.index(), folio.order(), m.bounds().pages())
                && (slot == null
                        || Bounds.aligned(
                                slot.index(), folio.order(), m.bounds().slots()));
    }

    /**
     * Whether the holder of the folio's lock fits the folio's state. A folio with a migration destination ({@code to})
     * must be locked by migration, and must have left the swap cache once the destination has replaced it. Khugepaged
     * locks exactly the folios that it collapses. Reclaim locks only swap cache folios, and pageout only shmem folios.
     */
    private static boolean lockFits(Machine m, Pfn head, Folio folio) {
        if (folio.to() != null) {
            return folio.lock() == FolioLock.MIGRATION && !(folio.moved() && folio.cached());
        }
        if ((folio.lock() == FolioLock.COLLAPSE) != m.mms().any(mm -> isCollapsing(m, mm, head))) {
            return false;
        }
        return switch (folio.lock()) {
            case RECLAIM -> folio.cached();
            case PAGEOUT -> m.file().holds(head);

            default -> true;
        };
    }

    /** Whether khugepaged has locked a PTE of this address space that maps the folio. */
    private static boolean isCollapsing(Machine m, Mm mm, Pfn head) {
        return mm.call() instanceof Call.Collapsing call
                && mm.ptes().keys().stream()
                        .anyMatch(va -> call.ptesLocked(va)
                                && mm.ptes().get(va) instanceof Pte.Present entry
                                && m.head(entry.page()).equals(head));
    }

    /** Whether the folio's flags are compatible with each other, and with its place in the shmem file. */
    private static boolean flagsFit(Machine m, Pfn head, Folio folio) {
        // Collapse only reads the page, so it does not wait for the write to end.
        boolean mayBeUnderWriteback = !folio.locked() || folio.lock() == FolioLock.COLLAPSE;
        boolean isAnonymous = folio.cached() || folio.ksm() || folio.lazyFree();
        if (isAnonymous && m.file().holds(head)) {
            return false;
        }
        if (folio.writeback() && !(folio.cached() && mayBeUnderWriteback)) {
            return false;
        }
        // A lazyfree folio is never in the swap cache, and a KSM page is never large.
        return !(folio.lazyFree() && folio.cached()) && !(folio.ksm() && folio.large());
    }

    /**
     * Whether each page of the folio is in order: it belongs to no second folio, it is not mapped once migration has
     * copied it, and it is exclusive only if it is a private page with an owner.
     */
    private static boolean pagesFit(Machine m, Accounting accounting, Pfn head, Folio folio) {
        boolean isCopied = folio.to() != null && !folio.awaitsCopy();
        for (int i = 0; i < folio.pages(); i++) {
            Pfn page = head.plus(i);
            boolean isMapped = accounting.mappings().at(page) > 0;
            boolean isInTwoFolios = i > 0 && m.folios().has(page); // a tail page is also the head of a folio
            // installs(): a swap fault is about to map the page.
            boolean hasNoOwner = !isMapped && !m.installs(page);
            boolean isWronglyExclusive = m.page(page).exclusive()
                    && (hasNoOwner || folio.ksm() || m.file().holds(page));
            if (isInTwoFolios || (isCopied && isMapped) || isWronglyExclusive) {
                return false;
            }
        }
        return true;
    }

    /**
     * Whether the slot is consistent. A slot that is unused, or has a page in the swap cache, must have no data of its
     * own. Nor may it be <em>claimed</em>, which means that a fault is reading it without the swap cache. A slot may
     * wait in the swap slot cache, the list of slots about to be freed, only if that cache is configured and no swapoff
     * is running.
     */
    private static boolean slotFits(Machine m, SlotId id, Slot slot) {
        boolean dataIsOnDevice = slot.state() == SlotState.IN_USE && m.cachedAt(id) == null;
        if (!dataIsOnDevice && (slot.data() != 0 || m.claimed(id))) {
            return false;
        }
        return slot.state() != SlotState.IN_SLOT_CACHE || (m.bounds().profile().slotCache() && !m.swapoffRunning());
    }

    /**
     * Checks that each PMD mapping (a <em>leaf</em>) has the PMD size and is aligned. Also checks that exactly the
     * private pages have a <em>ghost</em>: the model's record of the content that the program expects there.
     */
    private static void checkAddressSpace(Machine m, MmId id, Mm mm, Checks checks) {
        int order = m.bounds().order();
        mm.leaves()
                .forEach((va, leaf) -> checks.expect(
                        leaf.order() == order
                                && Bounds.aligned(va.index(), order, m.bounds().vas()),
                        id,
                        va));

        for (Va va : m.bounds().vaIds()) {
            boolean isPrivate = (mm.vmas().has(va) || mm.ptes().has(va)) && m.offset(id, va) == null;
            if (isPrivate || mm.ghost().has(va)) {
                // If either is true, both must be. An address with neither is not recorded as a check.
                checks.expect(isPrivate && mm.ghost().has(va), id, va);
            }
        }
    }

    /** Checks that no folio has both an old PTE and one that is not old. The sets hold the folios' head pages. */
    private static void checkAges(Machine m, MmId id, Mm mm, Checks checks) {
        BitSet withOldPte = new BitSet();
        BitSet withOtherPte = new BitSet();
        for (Va va : m.bounds().vaIds()) {
            if (mm.ptes().get(va) instanceof Pte.Present entry) {
                int head = m.head(entry.page()).index();
                BitSet foliosOfThisAge = entry.age() == AccessFlag.OLD ? withOldPte : withOtherPte;
                foliosOfThisAge.set(head);
                // The folio is now in at least one set, and must not be in both.
                checks.expect(withOldPte.get(head) != withOtherPte.get(head), id, va);
            }
        }
    }

    /**
     * Whether a clean swap cache page must have its tags saved. It must if a swap entry refers to its slot. If tags are
     * saved at writeback, it also must while it is mapped. In any other case the tags may be missing: saving at unmap
     * skips the pages of a large folio that the program had already unmapped.
     */
    private static boolean needsSavedTags(Machine m, Pfn page, SlotId slot) {
        boolean savesAtWriteback = m.bounds().profile().save() == Profile.SaveAt.WRITEBACK;
        return m.users(slot) > 0 || (savesAtWriteback && m.mappings(page) > 0);
    }

    /** Checks the three claims of {@code TagStateIsWellFormed} for each page. */
    private static void checkTagState(Machine m, Checks checks) {
        BitSet dirty = ReclaimInvariants.dirtyPages(m);
        m.pages().forEach((id, page) -> {
            SlotId slot = m.slotOf(id);
            if (!page.tagged()) {
                checks.expect(page.tags().isZero(), id); // an untagged page holds no tags
            } else if (slot != null && !dirty.get(id.index()) && needsSavedTags(m, id, slot)) {
                Tags saved = m.tagStore().saved().get(slot); // all-zero tags need not be saved
                checks.expect(saved == null ? page.tags().isZero() : page.tags().equals(saved), id);
            }
            if (page.reserved()) {
                // A page may reserve memory for its tags only if the kernel hands that memory out on demand (managed).
                // With Claim.ALWAYS all of it is set aside at boot, so no page reserves any.
                boolean isReservable = m.managed() && m.bounds().profile().claim() != Profile.Claim.ALWAYS;
                checks.expect(isReservable && m.taggable(id), id);
            }
        });
    }
}
