package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.vm.GuestState;
import dev.pagetwin.checker.linux.guest.vm.GuestState.Flag;
import dev.pagetwin.checker.linux.guest.vm.GuestState.Frame;
import dev.pagetwin.checker.linux.guest.vm.GuestState.Mapping;
import dev.pagetwin.checker.linux.guest.vm.GuestState.Use;
import dev.pagetwin.checker.linux.guest.vm.MmuTrace;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.id.Prot;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.TagState;
import dev.pagetwin.spec.monitor.Descriptor;
import dev.pagetwin.spec.state.FileEntry;
import dev.pagetwin.spec.state.Folio;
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
import java.util.List;
import java.util.function.Predicate;

/**
 * Translates a {@link GuestState} into a {@link Machine}, with only what the invariants need. The n-th frame, slot or
 * mapping becomes PFN, slot or address n. Each frame is a folio of its own without data, and there is one address
 * space. In the one file, frame n is at offset n, and swapped-out shmem pages follow the frames.
 */
final class StateAbstraction {
    private static final MmId MM = MmId.of(0);

    /** The bits that matter here are the same for every page size. */
    private static final int ANY_PAGE_SIZE = 4096;

    private final GuestState guest;

    private Machine machine;

    private StateAbstraction(GuestState guest, Machine machine) {
        this.guest = guest;
        this.machine = machine;
    }

    static Machine machine(GuestState guest) {
        StateAbstraction builder = new StateAbstraction(guest, Machine.boot(sizeFor(guest)));
        for (int i = 0; i < guest.frames().size(); i++) {
            builder.addFrame(Pfn.of(i), guest.frames().get(i));
        }
        for (int i = 0; i < guest.slots().size(); i++) {
            builder.addSlot(SlotId.of(i), guest.slots().get(i));
        }
        for (int i = 0; i < guest.mappings().size(); i++) {
            builder.addMapping(Va.of(i), guest.mappings().get(i));
        }
        return builder.machine;
    }

    /** A machine needs at least one frame and one slot, even if the guest has none. */
    private static Bounds sizeFor(GuestState guest) {
        int frames = Math.max(1, guest.frames().size());
        int slots = Math.max(1, guest.slots().size());
        // Address n holds mapping n, and also the pin of frame n.
        int vas = Math.max(frames, guest.mappings().size());
        int fileOffsets = frames + slots;
        // The translation has no data, tag values or large folios, so the other bounds are minimal.
        return new Bounds(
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
    }

    private void addFrame(Pfn id, Frame frame) {
        Page page = new Page(/* data= */ 0, machine.blank().tags(), tagState(frame), frame.is(Flag.EXCLUSIVE));
        machine = machine.withPage(id, page);
        if (frame.is(Flag.FREE) || frame.is(Flag.OWNERLESS)) {
            return;
        }
        SlotId swapCacheSlot = frame.slot() == GuestState.NO_SLOT ? null : slotIdOf(frame.slot());
        machine = machine.withFolio(id, Folio.of(/* order= */ 0).withSlot(swapCacheSlot));
        if (!frame.is(Flag.ANONYMOUS)) {
            machine = machine.withFile(machine.file().with(Offset.of(id.index()), new FileEntry.Resident(id)));
        } else if (frame.is(Flag.PINNED)) {
            Mm mm = machine.mm(MM);
            // A pin needs an address. The frame's number serves as one, although the page is not placed there.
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

    private void addSlot(SlotId id, GuestState.Slot slot) {
        SlotState state = slotState(id, slot.use());
        machine = machine.withSlot(id, new Slot(state, /* data= */ 0));
        if (slot.use() == Use.SHMEM) {
            // In the file, the swapped-out pages follow the frames. bounds().pages() is the number of frames.
            Offset offset = Offset.of(machine.bounds().pages() + id.index());
            machine = machine.withFile(machine.file().with(offset, new FileEntry.Swapped(id)));
        }
    }

    /** A "cached" slot is in the swap cache, or waits in a per-CPU slot cache. Without a frame, assume the latter. */
    private SlotState slotState(SlotId id, Use use) {
        if (use == Use.FREE) {
            return SlotState.FREE;
        }
        boolean isInSlotCache = use == Use.CACHED && machine.cachedAt(id) == null;
        return isInSlotCache ? SlotState.IN_SLOT_CACHE : SlotState.IN_USE;
    }

    private void addMapping(Va va, Mapping mapping) {
        Pte pte = mapping.slot() == GuestState.NO_SLOT
                ? presentPte(mapping)
                : new Pte.Swap(slotIdOf(mapping.slot()), mapping.exclusive());
        machine = machine.withPte(MM, va, pte);
    }

    private Pte presentPte(Mapping mapping) {
        Pfn page = pfnOf(mapping.pfn());
        // Null for an invalid entry, which here is a PROT_NONE mapping.
        Descriptor bits = MmuTrace.decodeIfValid(mapping.descriptor(), ANY_PAGE_SIZE);
        Prot prot = Prot.NONE;
        if (bits != null && bits.user()) {
            prot = bits.writable() ? Prot.RW : Prot.RO;
        }
        return new Pte.Present(page, prot, bits != null && bits.tagged(), /* dirty= */ false);
    }

    private Pfn pfnOf(long kernelPfn) {
        return Pfn.of(indexOfFirst(guest.frames(), frame -> frame.pfn() == kernelPfn));
    }

    private SlotId slotIdOf(long entry) {
        return SlotId.of(indexOfFirst(guest.slots(), slot -> slot.entry() == entry));
    }

    private static <T> int indexOfFirst(List<T> reported, Predicate<T> condition) {
        for (int i = 0; i < reported.size(); i++) {
            if (condition.test(reported.get(i))) {
                return i;
            }
        }
        throw new IllegalStateException("the plugin has named a frame or slot that it has not reported");
    }
}
