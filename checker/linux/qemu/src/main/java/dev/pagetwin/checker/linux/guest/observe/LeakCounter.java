package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import java.util.Optional;

/**
 * A counter of the kernel that reveals a leak, together with the direction in which it must not move.
 *
 * <p>The leak check repeats a program, and reads the counters in between. A counter that keeps moving, or
 * <em>drifts</em>, shows a leak. If a counter must neither rise nor fall, the fall is a second leak counter: see
 * {@link #reversed}. {@link CounterCatalog} lists the counters, and {@link Usage} holds their values.
 *
 * @param quantity what is counted, such as {@code swap slots} or {@code nr_mlock in vmstat}
 * @param terms the numbers whose sum grows when the counter drifts in this direction
 */
public record LeakCounter(String quantity, Type type, Direction direction, List<Term> terms) {
    /** The file that holds 1 if slab objects are counted exactly. */
    public static final String SLAB_DEBUGGING = "/sys/kernel/slab/kmalloc-128/red_zone";

    /** Saved tags take four bits for each granule of 16 bytes. */
    private static final int BYTES_PER_TAG_BYTE = 32;

    /** How a counter of a correct kernel behaves when a program is repeated. No counter may keep falling below zero. */
    public enum Type {
        /** The counter returns to its start. */
        BALANCED,
        /** The counter grows while a cache fills, but not for ever. Reclaim may lower it. */
        CACHED,
        /** The objects in use in a slab cache, which behave like {@link #CACHED}. */
        SLAB,
        /** The counter may grow for ever, and does not keep falling. */
        GROWING,
        /** An event count, free memory, the page cache, or a counter that pagetwin does not know. */
        UNCONSTRAINED;

        boolean mayKeepRising() {
            return this == GROWING || this == UNCONSTRAINED;
        }

        boolean mayKeepFalling() {
            return this != BALANCED && this != GROWING;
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
     * @param key the text before the number, with its delimiter; empty for the first number of the file; {@code $N} for
     *     its N-th word, up to the ninth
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
     * Returns the leak counter with this {@link #name}, as a counterexample records it. {@code pageSize} is in bytes.
     */
    public static Optional<LeakCounter> named(String name, int pageSize) {
        return Optional.ofNullable(CounterCatalog.of(pageSize).named(name));
    }

    /** Whether the leak counter with this name may drift for a few runs on a correct kernel. */
    public static boolean mayDriftForAFewRuns(String name) {
        // The page size decides which files a counter is read from, and not its type.
        return named(name, CounterCatalog.SMALLEST_PAGE_SIZE)
                .map(LeakCounter::needsRepetition)
                .orElse(true);
    }

    /** The name under which a drift is reported, such as {@code swap slots} or {@code decrements of swap slots}. */
    public String name() {
        return direction == Direction.UP ? quantity : CounterSums.nameOfFall(quantity);
    }

    /** The leak counter for the other direction. */
    LeakCounter reversed() {
        Direction opposite = direction == Direction.UP ? Direction.DOWN : Direction.UP;
        return new LeakCounter(
                quantity, type, opposite, terms.stream().map(Term::negated).toList());
    }

    /**
     * Whether this is a <em>primary</em> counter: one of the {@link CounterSums}, whose drift is always reported. One
     * leak moves many counters of the kernel. So the other counters are reported only if no primary counter has
     * drifted.
     */
    public boolean isPrimary() {
        return CounterCatalog.of(CounterCatalog.SMALLEST_PAGE_SIZE).isPrimary(this);
    }

    /**
     * Whether a single change of the counter does not prove a leak, because the counter also moves when the kernel
     * starts a thread or fills a cache.
     */
    public boolean needsRepetition() {
        return type != Type.BALANCED || !isPrimary();
    }

    /** Whether a drift of this counter means a leak in this program. Some programs move it on a correct kernel too. */
    public boolean revealsLeakIn(Program program) {
        Call setup = program.setup();
        String path = terms.get(0).path();
        // A poisoned page is uncharged while it is still in a cache, so it never leaves its cgroup's statistics.
        if (path.endsWith("memory.stat")
                && program.calls().stream().anyMatch(call -> call.type() == CallType.HWPOISON)) {
            return false;
        }
        // Disks and loop devices fill the page cache for as long as there is memory.
        if (quantity.equals("nr_file_pages in vmstat") && (program.uses(Arg.FILE) || program.uses(Arg.SWAP))) {
            return false;
        }
        // zram keeps the page of a freed slot if another thread holds the slot's lock, until the slot is used again.
        if (path.startsWith(CounterCatalog.ZRAM) && direction == Direction.UP && program.uses(Arg.RACE)) {
            return false;
        }
        // A hugetlb program has no THP, but released kernels count some hugetlb pages in the statistics for THPs of the
        // same size.
        if (setup.has(Arg.HUGETLB) && path.startsWith(CounterCatalog.THP)) {
            return false;
        }
        // If kernel memory is charged, each new slab of any cache takes a kmalloc object for its cgroup pointers,
        // and keeps that object for as long as the slab is cached. Cached objects stay charged too.
        boolean movedByCharging = quantity.startsWith("kmalloc-") || quantity.equals(CounterSums.REMOVED_CHARGES);
        return !setup.has(Arg.KMEM) || !movedByCharging;
    }

    /** Whether this counts the objects of a slab cache, which takes {@code CONFIG_SLUB_DEBUG}. */
    public boolean isSlab() {
        return type == Type.SLAB;
    }

    /** Whether the counter's file can hide this drift, since it shows a negative value as 0. */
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
        int bytes = pageSize / BYTES_PER_TAG_BYTE;
        return CounterCatalog.slab("kmalloc-" + (bytes < 1024 ? Integer.toString(bytes) : bytes / 1024 + "k"));
    }
}
