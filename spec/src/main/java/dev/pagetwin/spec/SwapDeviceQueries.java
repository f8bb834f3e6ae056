package dev.pagetwin.spec;

import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.state.IdMap;
import dev.pagetwin.spec.state.Slot;
import dev.pagetwin.spec.state.SlotId;
import dev.pagetwin.spec.state.SwapDeviceId;
import org.apiguardian.api.API;

/** Queries on the swap devices of a {@link Machine}. */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public interface SwapDeviceQueries {
    /** The size of the machine. */
    Bounds bounds();

    /** The slots of all swap devices. */
    IdMap<SlotId, Slot> slots();

    /** The swap devices. */
    IdMap<SwapDeviceId, SwapDeviceState> devices();

    /** The state of the slot's swap device. */
    default SwapDeviceState deviceStateOf(SlotId slot) {
        return devices().at(bounds().swapDeviceOf(slot));
    }

    /** Whether a swapoff is running, which disables the swap slot cache for all devices. */
    default boolean swapoffRunning() {
        return devices().any(state -> state == SwapDeviceState.IN_SWAPOFF);
    }

    /** Whether any slot of the swap device is in use or in the swap slot cache. */
    default boolean anySlotInUse(SwapDeviceId device) {
        return bounds().slotsOf(device).stream()
                .anyMatch(slot -> slots().at(slot).state() != SlotState.FREE);
    }
}
