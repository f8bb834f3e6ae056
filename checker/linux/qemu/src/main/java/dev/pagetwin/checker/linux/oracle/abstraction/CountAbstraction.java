package dev.pagetwin.checker.linux.oracle.abstraction;

import dev.pagetwin.checker.linux.guest.vm.GuestState;
import dev.pagetwin.checker.linux.guest.vm.GuestState.Frame;
import dev.pagetwin.checker.linux.guest.vm.GuestState.Use;
import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SlotId;
import java.util.ArrayList;
import java.util.List;

/**
 * Translates a kernel's counts into an {@link Accounting}, with frames and slots numbered as by
 * {@link StateAbstraction}.
 */
public final class CountAbstraction {
    private CountAbstraction() {}

    /**
     * A reference count may rightly be higher than the machine expects, because LRU batches, pipes and buffers hold
     * references that the plugin cannot see. So each reference count is capped at the expected value, and only a count
     * that is too low can fail.
     */
    public static Accounting accounting(GuestState guest, Machine machine) {
        List<Frame> frames = guest.frames();
        List<GuestState.Slot> slots = guest.slots();
        List<Pfn> pfns = machine.bounds().pfns();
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
