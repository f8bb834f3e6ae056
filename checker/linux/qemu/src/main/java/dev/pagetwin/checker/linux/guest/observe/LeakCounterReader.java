package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.linux.guest.observe.LeakCounter.Term;
import dev.pagetwin.checker.linux.guest.vm.BootParameters;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Reads the current values of the counters that can reveal a leak, from a guest's files in /proc and /sys.
 *
 * <p>{@link CounterCatalog} lists these counters. Many are a single number in a file. The catalog's <em>sums</em> stand
 * for a resource, and many of them have several terms: for example, swap slots are SwapTotal - SwapFree - SwapCached.
 */
final class LeakCounterReader {
    /** Matches the slab caches that are left out, because a correct kernel does not free their objects at once. */
    private static final Pattern UNCOUNTED_SLABS =
            Pattern.compile(String.join("|", BootParameters.UNCOUNTED_SLABS).replace("*", ".*"));

    private LeakCounterReader() {}

    /** Returns the value of each counter that a kernel has. The counters that identify a leak best come first. */
    static Map<LeakCounter, Long> read(CounterCatalog catalog, CounterFiles files) {
        // Slab counts are exact only with slab debugging. The setting's file holds a bare number, whose key is empty.
        // If the file is missing, slab debugging is assumed to be on.
        boolean countsSlabs = files.entries(LeakCounter.RED_ZONE_FILE).getOrDefault("", 1L) != 0;
        Map<LeakCounter, Long> slabs = countsSlabs ? readSlabs(files) : Map.of();
        Map<LeakCounter, Long> values = new LinkedHashMap<>();
        for (LeakCounter counter : catalog.sums()) {
            // The catalog lists the most important slab caches among its sums, so that they come early in the map.
            // Their values have already been read from slabinfo.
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

    /**
     * Removes the colon or space from the end of each key, and drops the entries whose name does not match
     * {@link CounterCatalog#SAFE_NAME}.
     */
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

    /**
     * Whether a sum can be computed reliably on this kernel. A missing term normally counts as 0. But a difference,
     * such as allocations minus frees, needs all its terms. If a patch renamed the counter of frees, the difference
     * would grow for ever and look like a leak.
     */
    private static boolean canAddUp(
            LeakCounter counter, CounterCatalog catalog, CounterFiles files, boolean countsSlabs) {
        // Unaccounted memory is the allocated memory minus all known uses, so every use must be known. Two cases
        // prevent that. A kernel without exact slab counts may be a KASAN kernel, and KASAN allocates pages of its own.
        // A kernel without the file BRD_PAGES does not tell how many pages the RAM disk holds.
        if (counter.equals(catalog.unaccounted())
                && (!countsSlabs || files.entries(CounterSums.BRD_PAGES).isEmpty())) {
            return false;
        }
        boolean isDifference = counter.terms().stream().anyMatch(term -> term.factor() < 0);
        return !isDifference || counter.terms().stream().noneMatch(term -> isMissing(term, files));
    }

    /** Whether the file of a term exists, but lacks a key that every kernel should have. */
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
