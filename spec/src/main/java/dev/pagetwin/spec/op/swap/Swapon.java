package dev.pagetwin.spec.op.swap;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Actor.PROGRAM;
import static dev.pagetwin.spec.op.Ends.WORK;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.state.SwapDeviceId;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Enables a swap device. */
@Operation(kernel = "sys_swapon", by = PROGRAM, ends = WORK, text = "swap is enabled")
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
