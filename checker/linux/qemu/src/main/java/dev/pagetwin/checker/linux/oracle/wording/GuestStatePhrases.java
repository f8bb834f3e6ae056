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

/**
 * Words the mappings, frames and swap slots of a real kernel's state, for the message of a broken invariant. An example
 * is "frame 0x4a2 (map count 1, 2 references) with 1 PTE".
 */
public final class GuestStatePhrases {
    private final GuestState guest;

    public GuestStatePhrases(GuestState guest) {
        this.guest = guest;
    }

    /**
     * Describes the mapping, slot or frame at which the first check has failed.
     *
     * <p>The specification names a place by a list of ids, such as a process and an address. The type of the last id
     * gives the kind of object, and the number of that id is the index in the guest's list of
     * such objects, since {@code StateAbstraction} numbers them in this way.
     */
    public String describeFailedPlace(Checks checks) {
        // checks.broken() lists the places at which the invariant does not hold.
        List<Object> place = checks.broken().get(0).parts();
        Object id = place.isEmpty() ? null : place.get(place.size() - 1);
        if (id instanceof Va va) {
            return describe(guest.mappings().get(va.index()));
        }
        if (id instanceof Pfn pfn) {
            return describe(guest.frames().get(pfn.index()));
        }
        if (id instanceof SlotId slot) {
            return describe(guest.slots().get(slot.index()));
        }
        if (id instanceof Offset offset) {
            // An offset is a place in the specification's only file. That file has frame n at offset n, and then the
            // swap slots. A placeholder stands in for frame 0 if the guest has no frame.
            int frames = Math.max(1, guest.frames().size());
            return offset.index() < frames
                    ? describe(guest.frames().get(offset.index()))
                    : describe(guest.slots().get(offset.index() - frames));
        }
        // One case remains: a free swap slot that still has the saved MTE tags of its page. There the id is a string,
        // the name of the slot.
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
        return "frame 0x" + Long.toHexString(frame.pfn()) + " ("
                + Stream.of(Flag.values())
                        .filter(frame::is)
                        .map(flag -> Output.lowerCaseName(flag) + ", ")
                        .collect(Collectors.joining())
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
