package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.vm.GuestState;
import dev.pagetwin.checker.linux.guest.vm.GuestState.Flag;
import dev.pagetwin.checker.linux.guest.vm.GuestState.Frame;
import dev.pagetwin.checker.linux.guest.vm.GuestState.Mapping;
import dev.pagetwin.checker.linux.guest.vm.GuestState.Use;
import dev.pagetwin.checker.linux.guest.vm.MmuTrace;
import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.TagState;
import dev.pagetwin.spec.monitor.Descriptor;
import dev.pagetwin.spec.state.FileEntry;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.Leaf;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.PinnedPage;
import dev.pagetwin.spec.state.Pte;
import dev.pagetwin.spec.state.Slot;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;

/**
 * Translates the state of a real kernel into a state of the specification, so that the specification's invariants can
 * be checked on it. The input is a {@link GuestState}: the frames, swap slots and mappings that our QEMU plugin has
 * read from the kernel. The output is a {@link Machine}.
 *
 * <p>The n-th frame, slot or mapping of the guest becomes PFN, slot or virtual address n. The translation keeps only
 * what the invariants need:
 *
 * <ul>
 *   <li>Each frame is a folio of its own, and has no data.
 *   <li>All mappings are in one address space.
 *   <li>All file pages are in one file. Frame n is at offset n, and the swapped-out shmem pages follow the frames.
 * </ul>
 */
final class StateAbstraction {
    private static final MmId MM = MmId.of(0);

    /** The page size for decoding a PTE. The bits that matter here are the same for every page size. */
    private static final int ANY_PAGE_SIZE = 4096;

    private final GuestState guest;

    /** The translation so far. A machine is immutable, so each addition replaces it. */
    private Machine machine;

    private StateAbstraction(GuestState guest, Machine machine) {
        this.guest = guest;
        this.machine = machine;
    }

    /** Returns the machine for a state. A machine has at least one frame and one slot, even if the state has none. */
    static Machine machine(GuestState guest) {
        int frames = Math.max(1, guest.frames().size());
        int slots = Math.max(1, guest.slots().size());
        int vas = Math.max(frames, guest.mappings().size());
        // Bounds give the size of a machine. Only the numbers of addresses, frames, slots and file offsets matter here.
        int fileOffsets = frames + slots;
        Bounds bounds = new Bounds(
                /* mms= */ 1,
                vas,
                frames,
                slots,
                /* granules= */ 1,
                /* tags= */ 1,
                /* data= */ 1,
                Profile.DEFAULT,
                fileOffsets,
                /* order= */ 0,
                /* devices= */ 1,
                /* cont= */ 0,
                /* regions= */ List.of());
        StateAbstraction builder = new StateAbstraction(guest, Machine.boot(bounds));
        for (int i = 0; i < guest.frames().size(); i++) {
            builder.addFrame(Pfn.of(i), guest.frames().get(i));
        }
        for (int i = 0; i < guest.slots().size(); i++) {
            builder.addSlot(SlotId.of(i), guest.slots().get(i));
        }
        for (int i = 0; i < guest.mappings().size(); i++) {
            builder.machine = builder.machine.withPte(
                    MM, Va.of(i), builder.pte(guest.mappings().get(i)));
        }
        return builder.machine;
    }

    /**
     * Returns a machine for one PMD mapping, scaled down to two pages: its first and its last. They are one folio of
     * order 1 if the guest has them in one folio, and otherwise two folios of order 0.
     */
    static Machine pmdMapping(Mapping mapping) {
        int pages = 2;
        int folios = mapping.blockFolios(); // 1 or 2
        int folioOrder = pages - folios; // one folio of order 1, or two folios of order 0
        Bounds bounds = new Bounds(
                /* mms= */ 1,
                /* vas= */ pages,
                pages,
                /* slots= */ pages,
                /* granules= */ 1,
                /* tags= */ 1,
                /* data= */ 1,
                Profile.DEFAULT);
        Machine machine = Machine.boot(bounds.withOrder(1));
        for (int i = 0; i < pages; i++) {
            if (i < folios) {
                machine = machine.withFolio(Pfn.of(i), Folio.of(folioOrder));
            }
            Pte pte = new Pte.Present(Pfn.of(i), Prot.RO, /* tagged= */ false, /* dirty= */ false);
            machine = machine.withPte(MM, Va.of(i), pte);
        }
        // A Leaf marks the two PTEs as one PMD mapping.
        return machine.withMm(MM, machine.mm(MM).withLeaf(Va.of(0), new Leaf(/* order= */ 1)));
    }

    /**
     * Adds the page of a frame. If the frame is in use by a process or a file, also adds its folio. A file page is then
     * entered in the file, and a pinned anonymous page gets a pin.
     */
    private void addFrame(Pfn id, Frame frame) {
        Page page = new Page(/* data= */ 0, machine.blank().tags(), tagState(frame), frame.is(Flag.EXCLUSIVE));
        machine = machine.withPage(id, page);
        // An OWNERLESS frame is allocated, but is neither anonymous nor in a file.
        if (frame.is(Flag.FREE) || frame.is(Flag.OWNERLESS)) {
            return;
        }
        SlotId swapCacheSlot = frame.slot() == GuestState.NO_SLOT ? null : slotIdOf(frame.slot());
        machine = machine.withFolio(id, Folio.of(/* order= */ 0).withSlot(swapCacheSlot));
        if (!frame.is(Flag.ANONYMOUS)) {
            machine = machine.withFile(machine.file().with(Offset.of(id.index()), new FileEntry.Resident(id)));
        } else if (frame.is(Flag.PINNED)) {
            Mm mm = machine.mm(MM);
            PinnedPage pin = new PinnedPage(id, /* write= */ false, /* placed= */ false);
            machine = machine.withMm(MM, mm.withPins(mm.pins().with(Va.of(id.index()), pin)));
        }
    }

    private static TagState tagState(Frame frame) {
        if (frame.is(Flag.TAGGED)) {
            return TagState.TAGGED;
        }
        return frame.is(Flag.TAG_LOCK) ? TagState.LOCKED : TagState.UNTAGGED;
    }

    /**
     * Returns the state of a slot. The kernel's mark "cached" can mean two things: a page in the swap cache has the
     * slot, or the slot is unused and waits in the per-CPU swap slot cache. The plugin does not search the swap cache.
     * So the second meaning is assumed unless one of the reported frames has the slot.
     */
    private SlotState slotState(SlotId id, Use use) {
        if (use == Use.FREE) {
            return SlotState.FREE;
        }
        boolean isInSlotCache = use == Use.CACHED && machine.cachedAt(id) == null;
        return isInSlotCache ? SlotState.IN_SLOT_CACHE : SlotState.IN_USE;
    }

    private void addSlot(SlotId id, GuestState.Slot slot) {
        SlotState state = slotState(id, slot.use());
        machine = machine.withSlot(id, new Slot(state, /* data= */ 0));
        if (slot.use() == Use.SHMEM) {
            // In the file, the swapped-out pages follow the frames. bounds().pages() is the number of frames.
            Offset offset = Offset.of(machine.bounds().pages() + id.index());
            machine = machine.withFile(machine.file().with(offset, new FileEntry.Swapped(id)));
        }
    }

    private Pte pte(Mapping mapping) {
        if (mapping.slot() != GuestState.NO_SLOT) {
            return new Pte.Swap(slotIdOf(mapping.slot()), mapping.exclusive());
        }
        Pfn page = Pfn.of(
                indexOfFirst(guest.frames().size(), i -> guest.frames().get(i).pfn() == mapping.pfn()));

        // Null for an invalid entry, which here is a PROT_NONE mapping.
        Descriptor bits = MmuTrace.leaf(mapping.descriptor(), ANY_PAGE_SIZE);
        Prot prot = Prot.NONE;
        if (bits != null && bits.user()) {
            prot = bits.writable() ? Prot.RW : Prot.RO;
        }
        return new Pte.Present(page, prot, bits != null && bits.tagged(), /* dirty= */ false);
    }

    private SlotId slotIdOf(long entry) {
        return SlotId.of(
                indexOfFirst(guest.slots().size(), i -> guest.slots().get(i).entry() == entry));
    }

    private static int indexOfFirst(int size, IntPredicate test) {
        for (int i = 0; i < size; i++) {
            if (test.test(i)) {
                return i;
            }
        }
        throw new IllegalStateException("the plugin has named a frame or slot that it has not reported");
    }

    /**
     * Returns the kernel's own reference counts, map counts and swap counts, for the invariants to compare with the
     * machine.
     *
     * <p>A reference count may rightly be higher than the machine expects, because LRU batches, pipes and buffers hold
     * references that the plugin cannot see. So each reference count is capped at the expected value, and only a count
     * that is too low can fail.
     */
    static Accounting accounting(GuestState guest, Machine machine) {
        List<Frame> frames = guest.frames();
        List<GuestState.Slot> slots = guest.slots();
        List<Pfn> pfns = machine.bounds().pfns();
        // If the guest has no frames or no slots, the machine has a placeholder, whose counts are 0.
        IdMap<Pfn, Integer> references = IdMap.of(
                pfns,
                id -> frames.isEmpty()
                        ? 0
                        : (int) Math.min(frames.get(id.index()).references(), machine.references(id)));
        IdMap<Pfn, Integer> mapCounts = IdMap.of(
                pfns, id -> frames.isEmpty() ? 0 : (int) frames.get(id.index()).mapcount());
        IdMap<SlotId, Integer> swapCounts = IdMap.of(
                machine.bounds().slotIds(),
                id -> slots.isEmpty() ? 0 : (int) slots.get(id.index()).count());
        return new Accounting(
                references,
                mapCounts,
                swapCounts,
                /* storageUsers= */ IdMap.empty(List.of()),
                /* leakedTags= */ freeSlotsWithTags(slots));
    }

    /** The names of the free slots that still have saved tags, which is leaked tag storage. */
    private static List<String> freeSlotsWithTags(List<GuestState.Slot> slots) {
        List<String> names = new ArrayList<>();
        for (int i = 0; i < slots.size(); i++) {
            if (slots.get(i).savedTags() && slots.get(i).use() == Use.FREE) {
                names.add(SlotId.of(i).toString());
            }
        }
        return names;
    }
}
