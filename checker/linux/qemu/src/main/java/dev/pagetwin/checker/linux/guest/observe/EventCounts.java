package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import java.util.stream.Stream;

/**
 * The events that a guest has counted so far. Each file is read once, so the guest must not run while this is in use.
 */
public final class EventCounts {
    private final CounterFiles files;
    private final int pageSize;

    public EventCounts(Vm vm) {
        // Reading this file adds up the counters that the kernel gathers for each CPU.
        vm.read("/proc/sys/vm/stat_refresh");
        this.files = new CounterFiles(path -> vm.read(path).text(), "");
        this.pageSize = vm.pageSize();
    }

    /**
     * Whether the kernel counts events at all, which takes {@code CONFIG_VM_EVENT_COUNTERS}.
     *
     * @throws GuestException if QEMU fails
     */
    public boolean areCounted() {
        return files.entries(CounterFiles.VMSTAT).containsKey("pswpout ");
    }

    /**
     * Whether one of some events of {@code /proc/vmstat} has happened.
     *
     * @throws GuestException if QEMU fails
     */
    public boolean inVmstat(String... events) {
        return Stream.of(events).anyMatch(event -> isPositive(CounterFiles.VMSTAT, event + " "));
    }

    /**
     * Whether one of some per-size THP events has happened.
     *
     * @throws GuestException if QEMU fails
     */
    public boolean forOrder(int order, String... events) {
        return Stream.of(events).anyMatch(event -> isPositive(thpFile(order, event), ""));
    }

    /**
     * Whether the kernel has a per-size THP counter.
     *
     * @throws GuestException if QEMU fails
     */
    public boolean counts(int order, String event) {
        return !files.entries(thpFile(order, event)).isEmpty();
    }

    /**
     * Whether the cgroup of the programs has reached {@code memory.max}.
     *
     * @throws GuestException if QEMU fails
     */
    public boolean reachedLimit() {
        return isPositive("/cgroup/programs/memory.events", "max ");
    }

    private String thpFile(int order, String event) {
        return "/sys/kernel/mm/transparent_hugepage/hugepages-" + (pageSize / 1024 << order) + "kB/stats/" + event;
    }

    private boolean isPositive(String path, String key) {
        return files.entries(path).getOrDefault(key, 0L) > 0;
    }
}
