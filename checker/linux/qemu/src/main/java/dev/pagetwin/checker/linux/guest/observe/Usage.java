package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.linux.guest.observe.LeakCounter.Term;
import dev.pagetwin.checker.linux.guest.vm.BootParameters;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * One reading of the leak counters, taken when no program runs and the kernel has finished its deferred work.
 *
 * @param counters those that identify a leak best come first
 */
public record Usage(Map<LeakCounter, Long> counters, Map<String, Long> vmstat) {
    public static final List<String> EVENTS = List.of("pgfault", "pswpout", "pswpin", "zswpout", "pgmigrate_success");

    /** Stands for a reading that was not taken, for example because the kernel has crashed. */
    public static final Usage NONE = new Usage(Map.of(), Map.of());

    /** Matches the slab caches that are left out, because a correct kernel does not free their objects at once. */
    private static final Pattern UNCOUNTED_SLABS =
            Pattern.compile(String.join("|", BootParameters.UNCOUNTED_SLABS).replace("*", ".*"));

    /**
     * @param reader returns an empty string if there is no such file
     * @param console the log from just before the reading, with the true values of negative counters
     * @param pageSize in bytes
     */
    public static Usage read(UnaryOperator<String> reader, String console, int pageSize) {
        CounterFiles files = new CounterFiles(reader, console);
        Map<LeakCounter, Long> counters = readCounters(CounterCatalog.of(pageSize), files);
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

    /**
     * Reads the current values of the counters in a {@link CounterCatalog}. The counters that identify a leak best come
     * first.
     */
    private static Map<LeakCounter, Long> readCounters(CounterCatalog catalog, CounterFiles files) {
        // Slab counts are exact only with slab debugging, which is assumed if the file is missing.
        boolean countsSlabs = files.entries(LeakCounter.RED_ZONE_FILE).getOrDefault("", 1L) != 0;
        Map<LeakCounter, Long> slabs = countsSlabs ? readSlabs(files) : Map.of();
        Map<LeakCounter, Long> values = new LinkedHashMap<>();
        for (LeakCounter counter : catalog.sums()) {
            // The main slab caches are among the sums, so that they come early in the map.
            Long objects = slabs.get(counter);
            if (objects != null) {
                values.put(counter, objects);
            } else if (!counter.isSlab() && canAddUp(counter, catalog, files, countsSlabs)) {
                values.put(counter, sum(counter, files));
            }
        }
        values.putAll(slabs);
        for (CounterCatalog.StatisticsFile file : CounterCatalog.STATISTICS_FILES) {
            withoutDelimiters(files.entries(file.path()))
                    .forEach((name, value) -> values.put(file.counter(name), value));
        }
        for (LeakCounter counter : catalog.sysfsCounters()) {
            values.put(counter, sum(counter, files));
        }
        return values;
    }

    private static Map<LeakCounter, Long> readSlabs(CounterFiles files) {
        Map<LeakCounter, Long> slabs = new LinkedHashMap<>();
        withoutDelimiters(files.entries(CounterFiles.SLABINFO)).forEach((cache, objects) -> {
            if (!UNCOUNTED_SLABS.matcher(cache).matches()) {
                slabs.put(CounterCatalog.slab(cache), objects);
            }
        });
        return slabs;
    }

    private static Map<String, Long> withoutDelimiters(Map<String, Long> entries) {
        Map<String, Long> values = new LinkedHashMap<>();
        entries.forEach((key, value) -> {
            String name = key.substring(0, Math.max(0, key.length() - 1));
            if (CounterCatalog.SAFE_NAME.matcher(name).matches()) {
                values.put(name, value);
            }
        });
        return values;
    }

    /** A missing term counts as 0, except in a difference: a renamed counter of frees would look like a leak. */
    private static boolean canAddUp(
            LeakCounter counter, CounterCatalog catalog, CounterFiles files, boolean countsSlabs) {
        // Every use of memory must be known. A kernel without exact slab counts may have KASAN, which allocates pages
        // of its own. Without BRD_PAGES, the RAM disk's pages are unknown.
        if (counter.equals(catalog.unaccounted())
                && (!countsSlabs || files.entries(CounterSums.BRD_PAGES).isEmpty())) {
            return false;
        }
        boolean isDifference = counter.terms().stream().anyMatch(term -> term.factor() < 0);
        return !isDifference || counter.terms().stream().noneMatch(term -> isMissing(term, files));
    }

    private static boolean isMissing(Term term, CounterFiles files) {
        Map<String, Long> entries = files.entries(term.path());
        return !entries.isEmpty()
                && !entries.containsKey(term.key())
                && !CounterSums.OPTIONAL_KEYS.contains(term.key());
    }

    private static long sum(LeakCounter counter, CounterFiles files) {
        long sum = 0;
        for (Term term : counter.terms()) {
            sum += term.factor() * files.value(term);
        }
        return sum;
    }
}
