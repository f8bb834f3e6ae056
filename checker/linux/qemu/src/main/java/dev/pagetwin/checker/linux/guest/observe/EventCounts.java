package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import java.util.stream.Stream;

/**
 * Tells whether certain events, such as a swap-out or a THP split, have happened in a guest's kernel since boot. The
 * answers come from the counters in /proc and /sys. Each file is read only once, so the guest must not run a test while
 * this object is in use.
 */
public final class EventCounts {
    private final CounterFiles files;
    private final int pageSize;

    public EventCounts(Vm vm) {
        // Reading this file makes the kernel fold its per-CPU counters into the global ones.
        vm.read("/proc/sys/vm/stat_refresh");
        this.files = new CounterFiles(path -> vm.read(path).allText(), /* console= */ "");
        this.pageSize = vm.pageSize();
    }

    /**
     * Whether the kernel counts events at all, which requires {@code CONFIG_VM_EVENT_COUNTERS}.
     *
     * @throws GuestException if QEMU fails
     */
    public boolean areCounted() {
        // Any event would do as a sample. A key includes the space that follows the name.
        return files.entries(CounterFiles.VMSTAT).containsKey("pswpout ");
    }

    /**
     * Whether at least one of these events of {@code /proc/vmstat} has happened.
     *
     * @throws GuestException if QEMU fails
     */
    public boolean happenedInVmstat(String... events) {
        return Stream.of(events).anyMatch(event -> isPositive(CounterFiles.VMSTAT, event + " "));
    }

    /**
     * Whether at least one of these events has happened to a THP of this order.
     *
     * @throws GuestException if QEMU fails
     */
    public boolean happenedAtOrder(int order, String... events) {
        return Stream.of(events).anyMatch(event -> isPositive(thpFile(order, event), /* key= */ ""));
    }

    /**
     * Whether the kernel has a counter of this event for THPs of this order.
     *
     * @throws GuestException if QEMU fails
     */
    public boolean hasCounterForOrder(int order, String event) {
        return !files.entries(thpFile(order, event)).isEmpty();
    }

    /**
     * Whether the cgroup in which the test programs run has ever reached {@code memory.max}.
     *
     * @throws GuestException if QEMU fails
     */
    public boolean reachedLimit() {
        return isPositive("/cgroup/programs/memory.events", "max ");
    }

    private String thpFile(int order, String event) {
        int kilobytes = (pageSize / 1024) << order;
        return "/sys/kernel/mm/transparent_hugepage/hugepages-" + kilobytes + "kB/stats/" + event;
    }

    /** Whether the number after {@code key} in a file is above 0. The key is empty if the file holds only a number. */
    private boolean isPositive(String path, String key) {
        return files.entries(path).getOrDefault(key, 0L) > 0;
    }
}
