package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.KernelCheck;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.invariant.Invariant.Attribute;
import dev.pagetwin.spec.state.AccessFlag;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Slot;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.BitSet;
import java.util.List;

/**
 * Invariants of the model's own representation: the fields of a swap slot or an address space fit together. They catch
 * an operation that builds an impossible state, such as a misaligned PMD mapping.
 */
final class StructureInvariants {
    static final KernelCheck MODEL_ONLY = KernelCheck.none("it describes the model's representation");

    static final List<Invariant> ALL = List.of(
            Invariant.named("SlotIsWellFormed")
                    .says("A slot's data is in one place, and the swap slot cache is empty during swapoff.")
                    .with(Attribute.COUNTS_HOLDERS)
                    .onKernels(MODEL_ONLY)
                    .checkedBy((m, _, checks) -> checkSlots(m, checks)),
            Invariant.named("AddressSpaceIsWellFormed")
                    .says("PMD mappings are aligned, and exactly the private pages have content of their own.")
                    .onKernels(MODEL_ONLY)
                    .checkedBy((m, _, checks) -> checkAddressSpaces(m, checks)),

            // The PTEs of a contpte block share one TLB entry, so an access to one page may set the access flag in
            // any of them. The model therefore calls a PTE old only if all PTEs of its folio in that process are old.
            Invariant.named("FolioPtesAgeTogether")
                    .says("If one PTE of a folio is certainly old, so are the others in its address space.")
                    .onKernels(MODEL_ONLY)
                    .checkedBy((m, _, checks) -> m.mms().forEach((id, mm) -> checkAges(m, id, mm, checks))));

    private StructureInvariants() {}

    private static void checkSlots(Machine m, Checks checks) {
        m.slots().forEach((id, slot) -> checks.expect(hasValidData(m, id, slot) && hasValidState(m, slot), id));
    }

    /**
     * The swap device has a slot's data only while the slot is in use and has no page in the swap cache. At any other
     * time, the slot's {@code data} must be 0, and no fault may be reading it from the device ({@code claimed}).
     */
    private static boolean hasValidData(Machine m, SlotId id, Slot slot) {
        boolean isDataOnDevice = slot.state() == SlotState.IN_USE && m.cachedAt(id) == null;
        return isDataOnDevice || (slot.data() == 0 && !m.claimed(id));
    }

    /** A slot may wait in the swap slot cache to be freed only if the kernel has that cache, and no swapoff runs. */
    private static boolean hasValidState(Machine m, Slot slot) {
        if (slot.state() != SlotState.IN_SLOT_CACHE) {
            return true;
        }
        return m.bounds().profile().slotCache() && !m.swapoffRunning();
    }

    private static void checkAddressSpaces(Machine m, Checks checks) {
        m.mms().forEach((id, mm) -> {
            checkPmdMappings(m, id, mm, checks);
            checkExpectedContents(m, id, mm, checks);
        });
    }

    private static void checkPmdMappings(Machine m, MmId id, Mm mm, Checks checks) {
        int pmdOrder = m.bounds().order();
        int addressCount = m.bounds().vas();
        mm.leaves().forEach((va, pmd) -> {
            checks.expect(pmd.order() == pmdOrder && Bounds.aligned(va.index(), pmdOrder, addressCount), id, va);
        });
    }

    /** An address space records the content that the program expects at each private address, and at no other. */
    private static void checkExpectedContents(Machine m, MmId id, Mm mm, Checks checks) {
        for (Va va : m.bounds().vaIds()) {
            boolean isInUse = mm.vmas().has(va) || mm.ptes().has(va);
            boolean isPrivate = isInUse && m.offset(id, va) == null;
            boolean hasExpectedContent = mm.ghost().has(va);
            if (isPrivate || hasExpectedContent) { // other addresses do not count as checks
                checks.expect(isPrivate && hasExpectedContent, id, va);
            }
        }
    }

    private static void checkAges(Machine m, MmId id, Mm mm, Checks checks) {
        BitSet foliosWithOldPte = new BitSet(); // by head page
        BitSet foliosWithOtherPte = new BitSet();
        for (Va va : m.bounds().vaIds()) {
            if (mm.ptes().get(va) instanceof Pte.Present entry) {
                int head = m.head(entry.page()).index();
                if (entry.age() == AccessFlag.OLD) {
                    foliosWithOldPte.set(head);
                } else {
                    foliosWithOtherPte.set(head);
                }
                boolean hasMixedAges = foliosWithOldPte.get(head) && foliosWithOtherPte.get(head);
                checks.expect(!hasMixedAges, id, va);
            }
        }
    }
}
