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

/**
 * Bugs that need more than one swap device.
 *
 * <p>Each entry is a deliberate bug that the checker must find. Its arguments are:
 *
 * <ol>
 *   <li>the chapter of the specification that the bug belongs to;
 *   <li>the bug's id;
 *   <li>the name of the machine configuration on which a search finds the bug;
 *   <li>the property that the bug violates. {@code AGREEMENT} means any difference from the specification.
 * </ol>
 *
 * <p>{@code replacing} swaps a class of the implementation for a faulty subclass, in which {@code k} is the state of
 * the kernel. {@code replacingHooks} swaps in faulty arm64 hooks for tags, which reach the kernel through
 * {@code env()}.
 *
 * @see BugBuilder
 */
final class SwapDeviceBugs {
    private SwapDeviceBugs() {}

    static final List<SeededBug> ALL = List.of(
            // swapoff erases the saved tags of another swap device.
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
            // A slot is allocated on a swap device during its swapoff.
            mteBug("swap", "allocation-ignores-swapoff", "tiny-devices", "NewSlotWasAvailable")
                    .replacing(Reclaim.class, k -> new Reclaim(k) {
                        @Override
                        protected @Nullable Rejection canAllocSlots(int slot, int order) {
                            // This method returns null to allow the allocation. The correct method requires free slots
                            // on a device that is on. The bug also accepts free slots on a device that is in swapoff,
                            // provided that another device is on.
                            boolean slotIsInSwapoff = slot != Ids.NO_SLOT
                                    && k.swap.anyDeviceIs(SwapDeviceState.ON)
                                    && k.swap.deviceStateOf(slot) == SwapDeviceState.IN_SWAPOFF;
                            if (slotIsInSwapoff) {
                                return k.guards.requireFreeSlots(slot, order);
                            }
                            return super.canAllocSlots(slot, order);
                        }
                    }),
            // Slot allocation ignores swap device priority.
            mteBug("swap", "allocation-ignores-priority", "tiny-devices", AGREEMENT)
                    .replacing(Reclaim.class, k -> new Reclaim(k) {
                        @Override
                        protected @Nullable Rejection canAllocSlots(int slot, int order) {
                            Rejection rejection = super.canAllocSlots(slot, order);
                            return rejection == Rejection.HIGHER_PRIORITY_DEVICE_HAS_ROOM ? null : rejection;
                        }
                    }));
}
