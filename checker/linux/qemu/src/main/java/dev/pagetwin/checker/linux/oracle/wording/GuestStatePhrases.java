package dev.pagetwin.checker.linux.oracle.wording;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.vm.GuestState;
import dev.pagetwin.checker.linux.guest.vm.GuestState.Flag;
import dev.pagetwin.checker.linux.guest.vm.GuestState.Frame;
import dev.pagetwin.checker.linux.guest.vm.GuestState.Mapping;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.state.Offset;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.Va;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Describes the mappings, frames and swap slots of a real kernel, for the message about a broken invariant. An example
 * is "frame 0x4a2 (map count 1, 2 references) with 1 PTE". Our QEMU plugin has read these objects from the guest's
 * memory.
 */
public final class GuestStatePhrases {
    private final GuestState guest;

    public GuestStatePhrases(GuestState guest) {
        this.guest = guest;
    }

    /**
     * Describes the first mapping, slot or frame for which an invariant does not hold.
     *
     * <p>The invariant was checked on a copy of the guest's state in the specification's types, which
     * {@code StateAbstraction} has made. So the result names each object by an id of the specification, whose number is
     * an index into the guest's lists. For example, {@code Pfn} 3 stands for {@code guest.frames().get(3)}.
     */
    public String describeFailedPlace(Checks checks) {
        // checks.broken() lists the places at which the invariant does not hold. A place is a list of ids, such as a
        // process and an address. The last id names the object.
        List<Object> place = checks.broken().get(0).parts();
        Object id = place.isEmpty() ? null : place.getLast();
        return switch (id) {
            case Va va -> describe(guest.mappings().get(va.index()));
            case Pfn pfn -> describe(guest.frames().get(pfn.index()));
            case SlotId slot -> describe(guest.slots().get(slot.index()));
            case Offset offset -> {
                // An offset is a position in the specification's only file. The copy puts the guest's frames into that
                // file, and the swap slots after them: with 3 frames, offset 2 is frame 2 and offset 3 is slot 0. If
                // the guest has no frame, a placeholder takes offset 0.
                int firstSlotOffset = Math.max(1, guest.frames().size());
                yield offset.index() < firstSlotOffset
                        ? describe(guest.frames().get(offset.index()))
                        : describe(guest.slots().get(offset.index() - firstSlotOffset));
            }
            // One case remains: a free swap slot that still has the saved MTE tags of its page. There the id is a
            // string, the name of the slot.
            case null, default -> describeSlotNamed(id);
        };
    }

    private String describeSlotNamed(@Nullable Object id) {
        for (int i = 0; i < guest.slots().size(); i++) {
            if (SlotId.of(i).toString().equals(id)) {
                return describe(guest.slots().get(i));
            }
        }
        return "the check names no mapping, frame or swap slot";
    }

    /** Describes a page table entry, and the frame or swap slot that it refers to. */
    public String describe(Mapping mapping) {
        String target = describeTarget(mapping);
        return "the entry 0x" + Long.toHexString(mapping.descriptor()) + " for address 0x"
                + Long.toHexString(mapping.address()) + " refers to " + target;
    }

    /** Describes the swap slot or the frame that a mapping refers to; empty if the plugin has not read it. */
    private String describeTarget(Mapping mapping) {
        for (GuestState.Slot slot : guest.slots()) {
            if (slot.entry() == mapping.slot()) {
                return describe(slot);
            }
        }
        for (Frame frame : guest.frames()) {
            if (frame.pfn() == mapping.pfn()) {
                return describe(frame);
            }
        }
        return "";
    }

    /** Describes a frame with its flags, its counts and the number of PTEs that map it. */
    private String describe(Frame frame) {
        long mappings = guest.mappings().stream()
                .filter(mapping -> mapping.pfn() == frame.pfn())
                .count();
        String flags = Stream.of(Flag.values())
                .filter(frame::is)
                .map(flag -> Output.lowerCaseName(flag) + ", ")
                .collect(Collectors.joining());
        return "frame 0x" + Long.toHexString(frame.pfn()) + " (" + flags
                + (frame.slot() == GuestState.NO_SLOT ? "" : "in the swap cache, ")
                + "map count " + frame.mapcount() + ", " + Phrases.count(frame.references(), "reference") + ") with "
                + Phrases.count(mappings, "PTE");
    }

    /** Describes a swap slot with its state, its count and the number of PTEs that refer to it. */
    private String describe(GuestState.Slot slot) {
        long entries = guest.mappings().stream()
                .filter(mapping -> mapping.slot() == slot.entry())
                .count();
        return "swap slot " + GuestState.Slot.name(slot.entry()) + " (" + Output.lowerCaseName(slot.use())
                + ", swap count " + slot.count() + (slot.savedTags() ? ", saved tags" : "") + ") in "
                + Phrases.count(entries, "PTE");
    }
}
