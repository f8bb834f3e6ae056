package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * One reading of a kernel's {@link LeakCounter}s, or the difference between two readings. A reading is taken when no
 * program runs and the kernel has settled, that is, has finished its deferred work.
 *
 * @param counters the value of each leak counter that the kernel has; those that identify a leak best come first
 * @param vmstat the count of each of the {@link #EVENTS}
 */
public record Usage(Map<LeakCounter, Long> counters, Map<String, Long> vmstat) {
    /** The events of {@code /proc/vmstat} that a summary reports. */
    public static final List<String> EVENTS = List.of("pgfault", "pswpout", "pswpin", "zswpout", "pgmigrate_success");

    /** Stands for the reading of a kernel that has crashed. */
    public static final Usage NONE = new Usage(Map.of(), Map.of());

    /**
     * Reads the counters of a guest.
     *
     * @param reader returns the text of the file with a path, which is empty if there is no such file
     * @param console what the kernel printed while it settled, which names the counters that are negative
     * @param pageSize the kernel's, in bytes
     */
    public static Usage read(UnaryOperator<String> reader, String console, int pageSize) {
        CounterFiles files = new CounterFiles(reader, console);
        Map<LeakCounter, Long> counters = LeakCounterReader.read(CounterCatalog.of(pageSize), files);
        Map<String, Long> events = new HashMap<>();
        for (String event : EVENTS) {
            events.put(event, files.entries(CounterFiles.VMSTAT).getOrDefault(event + " ", 0L));
        }
        return new Usage(counters, events);
    }

    /**
     * Whether a counter is that of a slab cache which the kernel declares reclaimable. Such a cache may grow until
     * memory is short.
     *
     * @throws GuestException if QEMU fails
     */
    public static boolean isReclaimable(Vm vm, LeakCounter counter) {
        return counter.isSlab()
                && !counter.isPrimary()
                && vm.read(CounterCatalog.reclaimableFlag(counter)).text().startsWith("1");
    }

    /** Returns the {@link #driftSince} an earlier reading, and the events that have happened. */
    public Usage since(Usage before) {
        Map<String, Long> events = new HashMap<>(vmstat);
        events.replaceAll((event, count) -> count - before.vmstat.getOrDefault(event, count));
        return new Usage(driftSince(before), events);
    }

    /**
     * Returns the counters that have moved in a direction in which they must not keep moving. Each amount is positive.
     */
    public Map<LeakCounter, Long> driftSince(Usage before) {
        Map<LeakCounter, Long> drift = new LinkedHashMap<>();
        counters.forEach((counter, value) -> {
            long change = value - before.counters.getOrDefault(counter, value);
            // A sum with a subtracted term can be negative on a correct kernel.
            boolean belowZero = value < 0 && counter.terms().size() == 1;
            if (change > 0 && !counter.type().mayKeepRising()) {
                drift.put(counter, change);
            } else if (change < 0 && (belowZero || !counter.type().mayKeepFalling())) {
                drift.put(counter.reversed(), -change);
            }
        });
        return drift;
    }
}
