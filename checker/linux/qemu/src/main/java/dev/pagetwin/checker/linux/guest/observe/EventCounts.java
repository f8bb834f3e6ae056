package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import java.util.stream.Stream;

/** Tells which events have happened since boot. Files are read once, so no test may run while this is in use. */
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
     * Requires {@code CONFIG_VM_EVENT_COUNTERS}.
     *
     * @throws GuestException if QEMU fails
     */
    public boolean areCounted() {
        // Any event would do as a sample. A key includes the space that follows the name.
        return files.entries(CounterFiles.VMSTAT).containsKey("pswpout ");
    }

    /** @throws GuestException if QEMU fails */
    public boolean happenedInVmstat(String... events) {
        return Stream.of(events).anyMatch(event -> isPositive(CounterFiles.VMSTAT, event + " "));
    }

    /** @throws GuestException if QEMU fails */
    public boolean happenedAtOrder(int order, String... events) {
        return Stream.of(events).anyMatch(event -> isPositive(thpFile(order, event), /* key= */ ""));
    }

    /** @throws GuestException if QEMU fails */
    public boolean hasCounterForOrder(int order, String event) {
        return !files.entries(thpFile(order, event)).isEmpty();
    }

    /** @throws GuestException if QEMU fails */
    public boolean reachedLimit() {
        return isPositive("/cgroup/programs/memory.events", "max ");
    }

    private String thpFile(int order, String event) {
        int kilobytes = (pageSize / 1024) << order;
        return "/sys/kernel/mm/transparent_hugepage/hugepages-" + kilobytes + "kB/stats/" + event;
    }

    private boolean isPositive(String path, String key) {
        return files.entries(path).getOrDefault(key, 0L) > 0;
    }
}
