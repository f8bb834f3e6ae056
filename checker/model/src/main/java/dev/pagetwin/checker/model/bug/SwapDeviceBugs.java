package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.BugBuilder.mteBug;
import static dev.pagetwin.checker.model.bug.SeededBug.AGREEMENT;

import dev.pagetwin.impl.Ids;
import dev.pagetwin.impl.arch.mte.MteSwapTags;
import dev.pagetwin.impl.path.swap.Reclaim;
import dev.pagetwin.impl.path.swap.Swapoff;
import dev.pagetwin.spec.id.Rejection;
import dev.pagetwin.spec.id.SwapDeviceState;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Bugs that need more than one swap device. */
final class SwapDeviceBugs {
    private SwapDeviceBugs() {}

    static final List<SeededBug> ALL = List.of(
            mteBug("swap", "swapoff-invalidates-all-devices", "tiny-devices", "NoLostTags")
                    .replacingHooks(() -> new MteSwapTags() {
                        @Override
                        public void swapInvalidateArea(int type) {
                            for (int device = 0; device < env().geometry().devices(); device++) {
                                super.swapInvalidateArea(device);
                            }
                        }
                    }),
            // Slots at the same offset on two swap devices share saved tags.
            mteBug("swap", "store-forgets-type", "tiny-devices", "NoLostTags").replacingHooks(() -> new MteSwapTags() {
                @Override
                protected long key(int slot) {
                    // The correct key of the saved tags has the device's number as well as this offset.
                    return slot % env().geometry().slotsPerDevice();
                }
            }),
            // swapoff of the second swap device finishes while it is in use.
            mteBug("swap", "swapoff-checks-first-device", "tiny-devices", "DisabledSwapDeviceIsEmpty")
                    .replacing(Swapoff.class, k -> new Swapoff(k) {
                        @Override
                        protected boolean inUse(int device) {
                            return super.inUse(/* device= */ 0);
                        }
                    }),
            mteBug("swap", "allocation-ignores-swapoff", "tiny-devices", "NewSlotWasAvailable")
                    .replacing(Reclaim.class, k -> new Reclaim(k) {
                        @Override
                        protected @Nullable Rejection canAllocSlots(int slot, int order) {
                            // Null allows the allocation. The bug accepts free slots on a device in swapoff, if another
                            // device is on.
                            boolean slotIsInSwapoff = slot != Ids.NO_SLOT
                                    && k.swap.anyDeviceIs(SwapDeviceState.ON)
                                    && k.swap.deviceStateOf(slot) == SwapDeviceState.IN_SWAPOFF;
                            if (slotIsInSwapoff) {
                                return k.guards.requireFreeSlots(slot, order);
                            }
                            return super.canAllocSlots(slot, order);
                        }
                    }),
            mteBug("swap", "allocation-ignores-priority", "tiny-devices", AGREEMENT)
                    .replacing(Reclaim.class, k -> new Reclaim(k) {
                        @Override
                        protected @Nullable Rejection canAllocSlots(int slot, int order) {
                            Rejection rejection = super.canAllocSlots(slot, order);
                            return rejection == Rejection.HIGHER_PRIORITY_DEVICE_HAS_ROOM ? null : rejection;
                        }
                    }));
}
