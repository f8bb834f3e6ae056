package dev.pagetwin.spec.state;

import dev.pagetwin.spec.id.SlotState;
import org.apiguardian.api.API;

/**
 * A swap slot. Its swap count is derived from the swap entries, and its tags are in the {@link TagStore}.
 *
 * @param state the allocation state
 * @param data the data on the swap device; 0 unless the slot is in use and has no page in the swap cache
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record Slot(SlotState state, int data) {
    /** A free slot. */
    public static final Slot FREE = new Slot(SlotState.FREE, 0);

    /** A slot that was just allocated. Its data is in the swap cache. */
    public static final Slot ALLOCATED = new Slot(SlotState.IN_USE, 0);

    /** A freed slot that waits in the swap slot cache. */
    public static final Slot IN_SLOT_CACHE = new Slot(SlotState.IN_SLOT_CACHE, 0);

    public Slot withData(int value) {
        return new Slot(state, value);
    }
}
