package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.linux.guest.observe.LeakCounter.Term;
import dev.pagetwin.checker.linux.guest.vm.BootParameters;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;

/** Reads the current values of the counters in a {@link CounterCatalog}. */
final class LeakCounterReader {
    /** Matches the slab caches that are left out, because a correct kernel does not free their objects at once. */
    private static final Pattern UNCOUNTED_SLABS =
            Pattern.compile(String.join("|", BootParameters.UNCOUNTED_SLABS).replace("*", ".*"));

    private LeakCounterReader() {}

    /** The counters that identify a leak best come first. */
    static Map<LeakCounter, Long> read(CounterCatalog catalog, CounterFiles files) {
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
