package dev.pagetwin.checker.model.bug;

import static dev.pagetwin.checker.model.bug.Row.bug;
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
            bug("swap", "swapoff-invalidates-all-devices", "tiny-devices", "NoLostTags")
                    .inHooks(() -> new MteSwapTags() {
                        @Override
                        public void swapInvalidateArea(int type) {
                            for (int device = 0; device < env().geometry().devices(); device++) {
                                super.swapInvalidateArea(device);
                            }
                        }
                    }),
            bug("swap", "store-forgets-type", "tiny-devices", "NoLostTags").inHooks(() -> new MteSwapTags() {
                @Override
                protected long key(int slot) {
                    return slot % env().geometry().slotsPerDevice();
                }
            }),
            bug("swap", "swapoff-checks-first-device", "tiny-devices", "DisabledSwapDeviceIsEmpty")
                    .in(Swapoff.class, k -> new Swapoff(k) {
                        @Override
                        protected boolean inUse(int device) {
                            return super.inUse(0);
                        }
                    }),
            bug("swap", "allocation-ignores-swapoff", "tiny-devices", "NewSlotWasAvailable")
                    .in(Reclaim.class, k -> new Reclaim(k) {
                        @Override
                        protected @Nullable Rejection canAllocSlots(int slot, int order) {
                            boolean inSwapoff = slot != Ids.NO_SLOT
                                    && k.swap.anyDeviceIs(SwapDeviceState.ON)
                                    && k.swap.deviceStateOf(slot) == SwapDeviceState.IN_SWAPOFF;
                            return inSwapoff ? k.guards.slotsAreFree(slot, order) : super.canAllocSlots(slot, order);
                        }
                    }),
            bug("swap", "allocation-ignores-priority", "tiny-devices", AGREEMENT)
                    .in(Reclaim.class, k -> new Reclaim(k) {
                        @Override
                        protected @Nullable Rejection canAllocSlots(int slot, int order) {
                            Rejection rejection = super.canAllocSlots(slot, order);
                            return rejection == Rejection.HIGHER_PRIORITY_DEVICE_HAS_ROOM ? null : rejection;
                        }
                    }));
}
