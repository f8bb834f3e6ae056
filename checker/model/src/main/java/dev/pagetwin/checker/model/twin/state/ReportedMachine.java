package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.state.Folio;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.Mm;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Page;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.SharedFile;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;

/**
 * A {@link Machine} as reports and counterexample files name its parts. They show a slot's data and its saved tags
 * together, as in {@code slot s0 / content / tags}.
 */
public record ReportedMachine(
        Bounds bounds,
        IdMap<MmId, Mm> mms,
        SharedFile file,
        IdMap<Pfn, Folio> folios,
        IdMap<Pfn, Page> pages,
        IdMap<SlotId, Slot> slots,
        IdMap<SwapDeviceId, SwapDeviceState> devices) {

    public record Slot(SlotState state, Page content) {}

    public static ReportedMachine of(Machine m) {
        IdMap<SlotId, Slot> slots =
                IdMap.of(m.bounds().slotIds(), id -> new Slot(m.slot(id).state(), content(m, id)));
        return new ReportedMachine(m.bounds(), m.mms(), m.file(), m.folios(), m.pages(), slots, m.devices());
    }

    /** The page that a slot's data and saved tags would give. */
    public static Page content(Machine m, SlotId slot) {
        int data = m.slot(slot).data();
        // Most slots are free, and then share one object.
        return m.tagStore().restore(slot, data == 0 ? m.blank() : m.blank().withData(data));
    }
}
