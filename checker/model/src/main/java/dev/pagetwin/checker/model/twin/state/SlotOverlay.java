package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.Slot;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.TagStore;
import java.util.Map;

/** Builds the implementation's slots and saved tags from the specification's, by replacing those that differ. */
final class SlotOverlay {
    private SlotOverlay() {}

    /** If no slot differs, returns the specification's own object. */
    static IdMap<SlotId, Slot> slots(Bounds bounds, Machine spec, Map<SlotId, ReportedMachine.Slot> differing) {
        if (differing.isEmpty()) {
            return spec.slots();
        }
        return IdMap.of(bounds.slotIds(), id -> {
            ReportedMachine.Slot slot = differing.get(id);
            return slot == null
                    ? spec.slot(id)
                    : new Slot(slot.state(), slot.content().data());
        });
    }

    /** If no slot differs, returns the specification's own object. */
    static TagStore tagStore(Bounds bounds, Machine spec, Map<SlotId, ReportedMachine.Slot> differing) {
        if (differing.isEmpty()) {
            return spec.tagStore();
        }
        return new TagStore(IdMap.of(bounds.slotIds(), id -> {
            ReportedMachine.Slot slot = differing.get(id);
            if (slot == null) {
                return spec.tagStore().saved().get(id);
            }
            return slot.content().tagged() ? slot.content().tags() : null;
        }));
    }
}
