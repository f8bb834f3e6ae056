package dev.pagetwin.spec.op.swap;

import static dev.pagetwin.spec.id.Rejection.*;
import static dev.pagetwin.spec.op.Actor.PROGRAM;
import static dev.pagetwin.spec.op.Ends.WORK;

import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.Outcome;
import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SlotState;
import dev.pagetwin.spec.id.SwapDeviceState;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.Operation;
import dev.pagetwin.spec.state.Slot;
import dev.pagetwin.spec.state.SwapDeviceId;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Starts {@code swapoff}: stops allocation from the device, and disables and drains the swap slot cache. The steps
 * {@code readahead}, {@code unuse} and {@code free-swap} then empty the device ({@code try_to_unuse}). Meanwhile pages
 * may be swapped out again, to another device. Only one swapoff runs at a time, as all devices share the slot cache.
 */
@Operation(kernel = "sys_swapoff", by = PROGRAM, text = "swapoff begins")
public record Swapoff(SwapDeviceId device) implements Op {
    /** For the first swap device. */
    public Swapoff() {
        this(SwapDeviceId.FIRST);
    }

    @Override
    public @Nullable Rejection guard(Machine m) {
        if (m.devices().at(device) != SwapDeviceState.ON) {
            return SWAP_NOT_ON;
        }
        return m.swapoffRunning() ? SWAPOFF_RUNNING : null;
    }

    @Override
    public Outcome step(Machine m) {
        Machine out = m.withDeviceState(device, SwapDeviceState.IN_SWAPOFF);
        for (var slot : m.bounds().slotIds()) {
            if (m.slot(slot).state() == SlotState.IN_SLOT_CACHE) {
                out = out.withSlot(slot, Slot.FREE);
            }
        }
        return Outcome.ok(out);
    }

    /** Disables the empty swap device and frees all its saved tags ({@code arch_swap_invalidate_area}). */
    @Operation(kernel = "sys_swapoff", ends = WORK, text = "swapoff ends")
    public record Finish(SwapDeviceId device) implements Op {
        /** For the first swap device. */
        public Finish() {
            this(SwapDeviceId.FIRST);
        }

        @Override
        public @Nullable Rejection guard(Machine m) {
            if (m.devices().at(device) != SwapDeviceState.IN_SWAPOFF) {
                return NO_SWAPOFF_RUNNING;
            }
            return m.anySlotInUse(device) ? SLOT_IN_USE : null;
        }

        @Override
        public Outcome step(Machine m) {
            return Outcome.ok(m.withDeviceState(device, SwapDeviceState.OFF));
        }
    }

    /** A signal interrupts swapoff (EINTR); the device is enabled again with its remaining slots. */
    @Operation(kernel = "try_to_unuse", ends = WORK, text = "swapoff is interrupted")
    public record Interrupt(SwapDeviceId device) implements Op {
        /** For the first swap device. */
        public Interrupt() {
            this(SwapDeviceId.FIRST);
        }

        @Override
        public @Nullable Rejection guard(Machine m) {
            return m.devices().at(device) == SwapDeviceState.IN_SWAPOFF ? null : NO_SWAPOFF_RUNNING;
        }

        @Override
        public Outcome step(Machine m) {
            return Outcome.failed(Errno.EINTR, m.withDeviceState(device, SwapDeviceState.ON));
        }
    }
}
