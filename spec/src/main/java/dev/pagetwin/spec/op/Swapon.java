package dev.pagetwin.spec.op;

import static dev.pagetwin.spec.id.Rejection.*;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.state.SwapDeviceId;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Enables a swap device ({@code swapon}). */
@Operation(by = Actor.PROGRAM, text = "swap is enabled", ends = Ends.WORK, rejects = SWAP_NOT_OFF, call = "swapon")
public record Swapon(SwapDeviceId device) implements Op {
    /** For the first swap device. */
    public Swapon() {
        this(SwapDeviceId.FIRST);
    }

    @Override
    public @Nullable Rejection guard(Machine m) {
        return m.devices().at(device) == SwapDeviceState.OFF ? null : SWAP_NOT_OFF;
    }

    @Override
    public Outcome step(Machine m) {
        return Outcome.ok(m.withDeviceState(device, SwapDeviceState.ON));
    }
}
