package dev.pagetwin.spec.state;

import dev.pagetwin.spec.id.SlotState;
import org.apiguardian.api.API;

/**
 * A swap slot. Its swap count is derived from the swap entries.
 *
 * @param state the allocation state
 * @param expected the expected content on swap-in: the data (unless in the swap cache) and the last saved tags, which a
 *     tagged swap cache page overrides. Blank unless in use.
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record Slot(SlotState state, Page expected) {
    /** A free slot. */
    public static Slot free(int granules) {
        return new Slot(SlotState.FREE, Page.blank(granules));
    }

    public Slot withState(SlotState value) {
        return new Slot(value, expected);
    }

    public Slot withExpected(Page value) {
        return new Slot(state, value);
    }
}
