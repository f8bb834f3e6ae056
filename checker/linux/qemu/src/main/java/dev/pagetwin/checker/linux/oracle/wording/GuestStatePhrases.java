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

/** Describes a real kernel's mappings, frames and swap slots, for the message about a broken invariant. */
public final class GuestStatePhrases {
    private final GuestState guest;

    public GuestStatePhrases(GuestState guest) {
        this.guest = guest;
    }

    /** The number of a specification's id indexes the guest's lists: {@code Pfn} 3 is {@code guest.frames().get(3)}. */
    public String describeFailedPlace(Checks checks) {
        // A place is a list of ids, and the last one names the object.
        List<Object> place = checks.broken().get(0).parts();
        Object id = place.isEmpty() ? null : place.getLast();
        return switch (id) {
            case Va va -> describe(guest.mappings().get(va.index()));
            case Pfn pfn -> describe(guest.frames().get(pfn.index()));
            case SlotId slot -> describe(guest.slots().get(slot.index()));
            case Offset offset -> {
                // The file has the guest's frames, or one placeholder, and then the swap slots.
                int firstSlotOffset = Math.max(1, guest.frames().size());
                yield offset.index() < firstSlotOffset
                        ? describe(guest.frames().get(offset.index()))
                        : describe(guest.slots().get(offset.index() - firstSlotOffset));
            }
            // A free swap slot that still has saved tags. Its id is a string, the name of the slot.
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

    public String describe(Mapping mapping) {
        String target = describeTarget(mapping);
        return "the entry 0x" + Long.toHexString(mapping.descriptor()) + " for address 0x"
                + Long.toHexString(mapping.address()) + " refers to " + target;
    }

    /** Empty if the plugin has not read the slot or frame. */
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

    private String describe(GuestState.Slot slot) {
        long entries = guest.mappings().stream()
                .filter(mapping -> mapping.slot() == slot.entry())
                .count();
        return "swap slot " + GuestState.Slot.name(slot.entry()) + " (" + Output.lowerCaseName(slot.use())
                + ", swap count " + slot.count() + (slot.savedTags() ? ", saved tags" : "") + ") in "
                + Phrases.count(entries, "PTE");
    }
}
