package dev.pagetwin.checker.linux.guest.observe;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A kernel counter, and the direction in which it must not keep moving (drift) while a program is repeated.
 *
 * @param terms added up to give the value. For {@code DOWN} they are negated, so a drift always makes the sum grow
 */
public record LeakCounter(String quantity, Type type, Direction direction, List<Term> terms) {
    /** Holds 1 if slabs have red zones. They disable the per-CPU caches, which makes object counts exact. */
    public static final String RED_ZONE_FILE = "/sys/kernel/slab/kmalloc-128/red_zone";

    private static final int GRANULE_BYTES = 16;

    private static final int TAGS_PER_BYTE = 2;

    /** How a counter behaves on a correct kernel. None may go below 0, unless it is a sum of several terms. */
    public enum Type {
        /** The counter returns to its old value. */
        BALANCED,
        /** The counter grows while a cache fills, but not for ever. Reclaim may lower it. */
        CACHED,
        /** The objects in use in a slab cache, which behave like {@link #CACHED}. */
        SLAB,
        /** The counter may grow for ever, but must not keep falling. */
        GROWING,
        /** An event count, free memory, or any other counter that {@code counters.txt} does not list. */
        UNCONSTRAINED;

        boolean mayKeepRising() {
            return this == GROWING || this == UNCONSTRAINED;
        }

        boolean mayKeepFalling() {
            return this == CACHED || this == SLAB || this == UNCONSTRAINED;
        }
    }

    public enum Direction {
        UP,
        DOWN
    }

    /** @param key such as {@code SwapFree:}; empty for the first number; {@code $1} to {@code $9} for a word */
    public record Term(int factor, String path, String key) {
        /** {@code column} counts the file's words from 1. */
        static Term inColumn(String path, int column) {
            return new Term(1, path, "$" + column);
        }

        public boolean isColumn() {
            return key.startsWith("$");
        }

        Term negated() {
            return new Term(-factor, path, key);
        }
    }

    static LeakCounter rising(String quantity, Type type, Term... terms) {
        return new LeakCounter(quantity, type, Direction.UP, List.of(terms));
    }

    /** {@code pageSize} is in bytes. */
    public static Optional<LeakCounter> named(String name, int pageSize) {
        return Optional.ofNullable(findByName(name, CounterCatalog.of(pageSize)));
    }

    /** {@code pageSize} is in bytes. */
    public static List<LeakCounter> ofSavedTagsSlotsAndPages(int pageSize) {
        return List.of(ofSavedTags(pageSize), CounterSums.swapSlots(), CounterSums.pages());
    }

    public String name() {
        return direction == Direction.UP ? quantity : CounterSums.nameOfDecrease(quantity);
    }

    LeakCounter reversed() {
        Direction opposite = direction == Direction.UP ? Direction.DOWN : Direction.UP;
        return new LeakCounter(
                quantity, type, opposite, terms.stream().map(Term::negated).toList());
    }

    /** Whether this counter names what was leaked, not a symptom. Others are reported only if no primary one drifts. */
    public boolean isPrimary() {
        return switch (direction) {
            case UP -> isDefinedInCounterSums();
            case DOWN -> CounterSums.NAMED_DECREASES.containsKey(quantity);
        };
    }

    private boolean isDefinedInCounterSums() {
        return CounterCatalog.of(CounterCatalog.SMALLEST_PAGE_SIZE).sums().stream()
                .anyMatch(sum -> sum.quantity().equals(quantity));
    }

    /** One change of most counters proves nothing: they also move when the kernel starts a thread or fills a cache. */
    public boolean needsRepetition() {
        boolean oneChangeProvesLeak = type == Type.BALANCED && isPrimary();
        return !oneChangeProvesLeak;
    }

    /** Slab counts require {@code CONFIG_SLUB_DEBUG}. */
    public boolean isSlab() {
        return type == Type.SLAB;
    }

    /** Whether a fall of this counter can go unseen, because its file prints negative values as 0. */
    public boolean mayBeClamped() {
        String path = terms.get(0).path();
        return direction == Direction.DOWN && (path.endsWith("vmstat") || path.endsWith("memory.stat"));
    }

    public String unit() {
        return terms.get(0).path().equals(CounterFiles.MEMINFO) ? " kB" : "";
    }

    /** {@code amount} is the drift in each run. {@code pageSize} is in bytes. */
    public String describe(long amount, int pageSize) {
        if (direction == Direction.DOWN) {
            return "a counter fell below its start: each run lowers " + quantity + " by " + amount + unit();
        }
        String message = "each run leaves " + amount + unit() + " more " + quantity;
        return equals(ofSavedTags(pageSize)) ? message + ", the size of a page's saved tags" : message;
    }

    /** The counter of the kmalloc cache from which the kernel allocates the saved MTE tags of a swapped-out page. */
    private static LeakCounter ofSavedTags(int pageSize) {
        int bytes = pageSize / GRANULE_BYTES / TAGS_PER_BYTE;
        return CounterCatalog.slab("kmalloc-" + (bytes < 1024 ? Integer.toString(bytes) : bytes / 1024 + "k"));
    }

    /** Finds a {@link LeakCounter} by the name under which a leak was saved. */
    private static @Nullable LeakCounter findByName(String name, CounterCatalog catalog) {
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
