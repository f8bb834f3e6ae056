package dev.pagetwin.checker.linux.guest.observe;

import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Finds a {@link LeakCounter} by the name under which a leak was saved. */
final class CounterNames {
    private CounterNames() {}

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
