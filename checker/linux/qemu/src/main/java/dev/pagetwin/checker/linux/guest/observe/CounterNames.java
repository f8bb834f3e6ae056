package dev.pagetwin.checker.linux.guest.observe;

import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Finds a {@link LeakCounter} by the name under which a leak was reported and saved. A counter that must not rise is
 * named after what it counts, such as {@code swap slots}. A counter that must not fall usually has a prefix, as in
 * {@code decrements of swap slots}.
 */
final class CounterNames {
    private CounterNames() {}

    /** Returns the leak counter with this {@link LeakCounter#name}, or null if the name has no known form. */
    static @Nullable LeakCounter find(String name, CounterCatalog catalog) {
        List<LeakCounter> listed = new ArrayList<>(catalog.sums());
        listed.addAll(catalog.sysfsCounters());
        for (LeakCounter counter : listed) {
            if (counter.name().equals(name)) {
                return counter;
            }
            if (CounterSums.nameOfDecrease(counter.quantity()).equals(name)) {
                return counter.reversed();
            }
        }
        // That leaves slab caches and lines of statistics files, whose names only the kernel knows.
        if (!name.startsWith(CounterSums.DECREMENTS)) {
            return slabOrStatisticsCounter(name);
        }
        LeakCounter rising = slabOrStatisticsCounter(name.substring(CounterSums.DECREMENTS.length()));
        return rising == null ? null : rising.reversed();
    }

    /**
     * Returns the counter for a quantity such as {@code kmalloc-128 objects} or {@code nr_mlock in vmstat}. Returns
     * null for a quantity of any other form.
     */
    private static @Nullable LeakCounter slabOrStatisticsCounter(String quantity) {
        String name = quantity.split(" ", 2)[0];
        if (!CounterCatalog.SAFE_NAME.matcher(name).matches()) {
            return null;
        }
        for (CounterCatalog.StatisticsFile file : CounterCatalog.STATISTICS_FILES) {
            if (quantity.equals(name + file.suffix())) {
                return file.counter(name);
            }
        }
        return quantity.equals(name + CounterCatalog.OBJECTS) ? CounterCatalog.slab(name) : null;
    }
}
