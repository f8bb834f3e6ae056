package dev.pagetwin.impl;

/**
 * A memory cgroup with private swap: a range of address spaces, swap devices and slots. System-wide queries (other
 * address spaces, enabled swap, free slots at a higher priority, {@code VM_MTE} VMAs) are limited to the group. Swap
 * priorities apply only within a group.
 *
 * @param firstMm first address space
 * @param mms number of address spaces
 * @param firstDevice first swap device
 * @param devices number of swap devices
 * @param firstSwapOffset first swap offset on each device
 * @param places number of slots on each device
 */
public record ControlGroup(int firstMm, int mms, int firstDevice, int devices, int firstSwapOffset, int places) {
    public ControlGroup {
        if (firstMm < 0 || mms < 1 || firstDevice < 0 || devices < 1 || firstSwapOffset < 0 || places < 1) {
            throw new IllegalArgumentException("cgroup counts must be at least 1 and indices at least 0");
        }
    }

    /** A group that covers the whole kernel. */
    static ControlGroup whole(int mms, int devices, int slots) {
        return new ControlGroup(0, mms, 0, devices, 0, slots / devices);
    }

    /** Whether the address space is the group's. */
    public boolean hasMm(int mm) {
        return mm >= firstMm && mm < firstMm + mms;
    }

    /** Whether the swap device is the group's. */
    public boolean hasDevice(int device) {
        return device >= firstDevice && device < firstDevice + devices;
    }

    /** Whether the group fits in a kernel of this size. */
    boolean fits(int kernelMms, int kernelDevices, int slotsPerDevice) {
        return firstMm + mms <= kernelMms
                && firstDevice + devices <= kernelDevices
                && firstSwapOffset + places <= slotsPerDevice;
    }
}
