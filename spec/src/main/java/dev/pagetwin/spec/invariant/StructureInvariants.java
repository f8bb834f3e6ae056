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
 * They catch an operation that builds an impossible state, such as a large KSM page.
 *
 * <p>In the rules, {@code m} is the state, and {@code checks.expect(holds, location...)} records one check.
 * {@code accounting} has the reference counts and map counts. {@code folio.cached()} means "in the swap cache",
 * {@code m.file()} is the model's one shmem file, and {@code m.bounds()} has the model's sizes and its kernel options
 * ({@code profile}). {@code COUNTS_HOLDERS} marks a rule that is slow, because it counts the users of pages or slots.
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

            // The PTEs of a contpte block share one TLB entry, so an access to one page may set the access flag in
            // any of them. The model therefore calls a PTE old only if all PTEs of its folio in that process are old.
            Invariant.named("FolioPtesAgeTogether")
                    .says("If one PTE of a folio is certainly old, so are the others in its address space.")
                    .onKernels(MODEL_ONLY)
                    .checkedBy((m, accounting, checks) -> m.mms().forEach((id, mm) -> checkAges(m, id, mm, checks))),

            // This invariant describes how arm64 keeps tags. Another design for saving tags need not satisfy it.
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
     * Whether the holder of the folio's lock fits the folio's state.
     *
     * <ul>
     *   <li>A folio with a migration destination ({@code to}) is locked by migration. Once the destination has replaced
     *       the folio ({@code moved}), the folio is no longer in the swap cache.
     *   <li>Khugepaged locks exactly the folios that it collapses.
     *   <li>Reclaim locks only swap cache folios, and pageout (the reclaim of shmem) only shmem folios.
     * </ul>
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
        // A folio under writeback is unlocked, unless khugepaged has locked it. Khugepaged only reads the folio, so it
        // does not wait for the writeback to end.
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
     * Whether each page of the folio is consistent. A page belongs to only one folio. A page that migration has copied
     * is unmapped. An exclusive page is mapped or about to be mapped, and is neither a KSM page nor a shmem page.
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
     * Whether the slot is consistent. The swap device has a slot's data only while the slot is in use and has no page
     * in the swap cache. At any other time, the slot's {@code data} must be 0, and no fault may be reading the slot
     * directly from the device ({@code claimed}).
     *
     * <p>The swap slot cache is the list of slots that are about to be freed. A slot may be there only if the kernel is
     * configured with that cache, and no swapoff is running.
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
            // offset is the address's place in the shmem file, or null if the address does not map that file.
            boolean isPrivate = (mm.vmas().has(va) || mm.ptes().has(va)) && m.offset(id, va) == null;
            if (isPrivate || mm.ghost().has(va)) {
                // An address is private if and only if it has a ghost. Unused addresses do not count as checks.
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
     * Whether a clean swap cache page must have its tags saved. That is so whenever a swap entry refers to its slot.
     * If the kernel saves tags at writeback, it is also so while the page is mapped. Other pages may lack saved tags:
     * a kernel that saves tags at unmap never saves the pages of a large folio that the program had already unmapped.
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
