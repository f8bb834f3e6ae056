package dev.pagetwin.spec.invariant;

import dev.pagetwin.spec.Accounting;
import dev.pagetwin.spec.Checks;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.SwapDeviceState;

/** Any page that swapoff leaves on the device is lost. */
final class DisabledSwapDeviceIsEmpty implements Invariant {
    @Override
    public String sentence() {
        return "Every slot of a disabled swap device is free.";
    }

    @Override
    public String harm() {
        return "the content of swap slot {0} is lost: its swap device is disabled";
    }

    @Override
    public void judge(Machine m, Accounting accounting, Checks checks) {
        m.slots().forEach((id, slot) -> {
            if (m.deviceStateOf(id) == SwapDeviceState.OFF) {
                checks.expect(slot.state() == SlotState.FREE, id);
            }
        });
    }
}
