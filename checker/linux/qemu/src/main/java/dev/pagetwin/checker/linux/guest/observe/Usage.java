package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * One reading of the leak counters, taken when no program runs and the kernel has finished its deferred work.
 *
 * @param counters those that identify a leak best come first
 */
public record Usage(Map<LeakCounter, Long> counters, Map<String, Long> vmstat) {
    public static final List<String> EVENTS = List.of("pgfault", "pswpout", "pswpin", "zswpout", "pgmigrate_success");

    /** Stands for a reading that was not taken, for example because the kernel has crashed. */
    public static final Usage NONE = new Usage(Map.of(), Map.of());

    /**
     * @param reader returns an empty string if there is no such file
     * @param console the log from just before the reading, with the true values of negative counters
     * @param pageSize in bytes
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
     * A reclaimable slab cache may grow until memory is short, so its growth is no leak. Primary counters never get
     * this excuse.
     *
     * @throws GuestException if QEMU fails
     */
    public static boolean isReclaimable(Vm vm, LeakCounter counter) {
        return counter.isSlab()
                && !counter.isPrimary()
                && vm.read(CounterCatalog.reclaimableFlag(counter)).allText().startsWith("1");
    }

    public Usage since(Usage before) {
        Map<String, Long> events = new HashMap<>(vmstat);
        events.replaceAll((event, count) -> count - before.vmstat.getOrDefault(event, count));
        return new Usage(driftSince(before), events);
    }

    /** Each amount is positive: a fall is listed as the rise of the {@link LeakCounter#reversed} counter. */
    public Map<LeakCounter, Long> driftSince(Usage before) {
        Map<LeakCounter, Long> drift = new LinkedHashMap<>();
        counters.forEach((counter, value) -> {
            long change = value - before.counters.getOrDefault(counter, value);
            // A difference of several numbers can be negative on a correct kernel, but a single number cannot.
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
