package dev.pagetwin.checker.linux.guest.observe;

import java.util.List;
import java.util.Optional;

/**
 * A counter of the kernel that reveals a leak, together with the direction in which it must not move.
 *
 * <p>The leak check repeats a test program, and reads the counters between the runs. A counter that keeps moving, or
 * <em>drifts</em>, shows a leak. A kernel counter that must neither rise nor fall is represented by two leak counters,
 * one for each direction: see {@link #reversed}.
 *
 * @param quantity what is counted, such as {@code swap slots} or {@code nr_mlock in vmstat}
 * @param terms the numbers that are added up to give the value. For the direction {@code DOWN} they are negated, so a
 *     drift always makes the sum grow
 */
public record LeakCounter(String quantity, Type type, Direction direction, List<Term> terms) {
    /**
     * A file that holds 1 if the slab caches have red zones. Red zones disable the per-CPU caches, which makes object
     * counts exact.
     */
    public static final String RED_ZONE_FILE = "/sys/kernel/slab/kmalloc-128/red_zone";

    private static final int GRANULE_BYTES = 16;

    /** A tag has four bits. */
    private static final int TAGS_PER_BYTE = 2;

    /**
     * How a counter of a correct kernel behaves when a program is repeated. Even a counter that may fall must not go
     * below 0, unless it is a sum of several terms.
     */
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

    /** Whether a counter has moved above or below its value at the start. */
    public enum Direction {
        UP,
        DOWN
    }

    /**
     * A number in a file of the guest, times a factor.
     *
     * @param key the text before the number, with its delimiter, such as {@code SwapFree:}. An empty key means the
     *     file's first number. The keys {@code $1} to {@code $9} mean the file's first to ninth word
     */
    public record Term(int factor, String path, String key) {
        /** The term for a file whose numbers have no names. {@code column} counts its words from 1. */
        static Term inColumn(String path, int column) {
            return new Term(1, path, "$" + column);
        }

        /** Whether the key is the position of a word. */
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

    /**
     * Returns the leak counter with this {@link #name}, for reading a saved failure. {@code pageSize} is in bytes.
     */
    public static Optional<LeakCounter> named(String name, int pageSize) {
        return Optional.ofNullable(CounterNames.find(name, CounterCatalog.of(pageSize)));
    }

    /** The counters of saved MTE tags, of swap slots and of pages. {@code pageSize} is in bytes. */
    public static List<LeakCounter> ofSavedTagsSlotsAndPages(int pageSize) {
        return List.of(ofSavedTags(pageSize), CounterSums.swapSlots(), CounterSums.pages());
    }

    /** The name under which a drift is reported, such as {@code swap slots} or {@code decrements of swap slots}. */
    public String name() {
        return direction == Direction.UP ? quantity : CounterSums.nameOfDecrease(quantity);
    }

    /** The leak counter for the other direction. */
    LeakCounter reversed() {
        Direction opposite = direction == Direction.UP ? Direction.DOWN : Direction.UP;
        return new LeakCounter(
                quantity, type, opposite, terms.stream().map(Term::negated).toList());
    }

    /**
     * Whether this counter names a leak well. One leak moves many counters: "swap slots" says what was leaked, while a
     * single line of vmstat is only a symptom. So a report shows other counters only if no primary one has drifted.
     */
    public boolean isPrimary() {
        return switch (direction) {
            case UP -> isDefinedInCounterSums();
            // Only the decreases with a name of their own, such as "releases of hugetlb reservations".
            case DOWN -> CounterSums.NAMED_DECREASES.containsKey(quantity);
        };
    }

    private boolean isDefinedInCounterSums() {
        return CounterCatalog.of(CounterCatalog.SMALLEST_PAGE_SIZE).sums().stream()
                .anyMatch(sum -> sum.quantity().equals(quantity));
    }

    /**
     * Whether the counter must drift over repeated runs to prove a leak. A single change is not enough for most
     * counters, because they also move when the kernel starts a thread or fills a cache.
     */
    public boolean needsRepetition() {
        boolean oneChangeProvesLeak = type == Type.BALANCED && isPrimary();
        return !oneChangeProvesLeak;
    }

    /** Whether this counts the objects of a slab cache, which requires {@code CONFIG_SLUB_DEBUG}. */
    public boolean isSlab() {
        return type == Type.SLAB;
    }

    /** Whether a fall of this counter can go unseen, because its file prints negative values as 0. */
    public boolean mayBeClamped() {
        String path = terms.get(0).path();
        return direction == Direction.DOWN && (path.endsWith("vmstat") || path.endsWith("memory.stat"));
    }

    /** The unit of an amount: {@code " kB"} or nothing. */
    public String unit() {
        return terms.get(0).path().equals(CounterFiles.MEMINFO) ? " kB" : "";
    }

    /** The message for a drift of {@code amount} in each run. {@code pageSize} is in bytes. */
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
}
