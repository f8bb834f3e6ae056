package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * The resources that a kernel has in use, as one reading of the counters that can reveal a leak ({@link LeakCounter}).
 * {@link #since} returns the difference between two readings in the same form. A reading is taken when no test program
 * runs and the kernel has finished its deferred work.
 *
 * @param counters the value of each leak counter that the kernel has; those that identify a leak best come first
 * @param vmstat the count of each of the {@link #EVENTS}
 */
public record Usage(Map<LeakCounter, Long> counters, Map<String, Long> vmstat) {
    /** The events of {@code /proc/vmstat} whose counts go into the statistics of a run. */
    public static final List<String> EVENTS = List.of("pgfault", "pswpout", "pswpin", "zswpout", "pgmigrate_success");

    /** Stands for a reading that was not taken, for example because the kernel has crashed. */
    public static final Usage NONE = new Usage(Map.of(), Map.of());

    /**
     * Reads the counters of a guest.
     *
     * @param reader takes a path and returns the file's text, or an empty string if there is no such file
     * @param console the kernel's log from just before the reading. It has the true values of the negative counters,
     *     which {@code /proc/vmstat} prints as 0
     * @param pageSize the kernel's page size in bytes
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
     * Whether a counter belongs to a slab cache that the kernel declares reclaimable. Such a cache may grow until
     * memory is short, so its growth is no leak. The caches that mm uses most, whose counters are "primary", never get
     * this excuse.
     *
     * @throws GuestException if QEMU fails
     */
    public static boolean isReclaimable(Vm vm, LeakCounter counter) {
        return counter.isSlab()
                && !counter.isPrimary()
                && vm.read(CounterCatalog.reclaimableFlag(counter)).allText().startsWith("1");
    }

    /** Returns the changes since an earlier reading: the counters of {@link #driftSince}, and the new events. */
    public Usage since(Usage before) {
        Map<String, Long> events = new HashMap<>(vmstat);
        events.replaceAll((event, count) -> count - before.vmstat.getOrDefault(event, count));
        return new Usage(driftSince(before), events);
    }

    /**
     * Returns the counters that have moved since an earlier reading, in a direction that suggests a leak. Each amount
     * is positive: a fall is listed as the rise of the {@link LeakCounter#reversed} counter.
     */
    public Map<LeakCounter, Long> driftSince(Usage before) {
        Map<LeakCounter, Long> drift = new LinkedHashMap<>();
        counters.forEach((counter, value) -> {
            long change = value - before.counters.getOrDefault(counter, value);
            // A negative value is suspicious for every type of counter, but only if the counter is a single number of
            // the kernel. A difference of several numbers can be negative on a correct kernel.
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
