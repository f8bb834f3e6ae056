package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.linux.guest.observe.LeakCounter.Term;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter.Type;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/**
 * Lists the kernel counters that can reveal a leak. Such a {@link LeakCounter} reveals a leak if it keeps moving while
 * a test program is repeated. Some paths depend on the page size, so there is one catalog for each page size.
 *
 * <p>The counters come from four sources. The first two are fixed lists. For the other two, the kernel decides which
 * counters exist, so this class only makes the counter for a given name.
 *
 * <ol>
 *   <li>{@link #sums}: several of the kernel's counters added up, for a resource such as swap slots;
 *   <li>{@link #sysfsCounters}: some counters in sysfs and of the swap devices;
 *   <li>{@link #slab}: the number of objects in a slab cache;
 *   <li>{@link #STATISTICS_FILES}: each line of vmstat, meminfo and the cgroups' memory.stat.
 * </ol>
 */
final class CounterCatalog {
    static final int SMALLEST_PAGE_SIZE = 4096;

    /** The end of a slab counter's name, as in {@code kmalloc-128 objects}. */
    static final String OBJECTS = " objects";

    private static final String SLABS = "/sys/kernel/slab/";

    /** The start of the paths of the kmalloc caches. */
    static final String KMALLOC_SLABS = SLABS + "kmalloc-";

    /**
     * The form that a counter's name from the kernel must have. A counter with any other name is dropped, because the
     * names end up in paths and C strings.
     */
    static final Pattern SAFE_NAME = Pattern.compile("[\\w().-]+");

    static final List<StatisticsFile> STATISTICS_FILES = List.of(
            new StatisticsFile("vmstat", CounterFiles.VMSTAT, " "),
            new StatisticsFile("meminfo", CounterFiles.MEMINFO, ":"),
            new StatisticsFile("memory.stat", "/cgroup/programs/memory.stat", " "),
            new StatisticsFile("the removed cgroups' memory.stat", "/cgroup/others/memory.stat", " "));

    private static final Map<Integer, CounterCatalog> BY_PAGE_SIZE = new ConcurrentHashMap<>();

    private final List<LeakCounter> sums;
    private final List<LeakCounter> sysfsCounters;
    private final LeakCounter unaccounted;

    /** A file with a counter on each line. The {@code delimiter} follows the counter's name. */
    record StatisticsFile(String label, String path, String delimiter) {
        /** The end of the names of the file's counters, as in {@code nr_mlock in vmstat}. */
        String suffix() {
            return " in " + label;
        }

        LeakCounter counter(String name) {
            return CounterTypes.counterOf(name + suffix(), new Term(/* factor= */ 1, path, name + delimiter));
        }
    }

    private CounterCatalog(int pageSize) {
        sums = CounterSums.all(pageSize);
        sysfsCounters = SysfsCounters.all(pageSize);
        unaccounted = CounterSums.unaccounted(pageSize);
    }

    /** Returns the catalog for kernels with pages of this many bytes. */
    static CounterCatalog of(int pageSize) {
        return BY_PAGE_SIZE.computeIfAbsent(pageSize, CounterCatalog::new);
    }

    List<LeakCounter> sums() {
        return sums;
    }

    /** The counter of the memory that no other counter explains. It is one of the {@link #sums}. */
    LeakCounter unaccounted() {
        return unaccounted;
    }

    List<LeakCounter> sysfsCounters() {
        return sysfsCounters;
    }

    /**
     * Returns the counter of a slab cache. Only the C programs that pagetwin generates to reproduce a leak read the
     * count from its path. pagetwin itself reads all caches at once from slabinfo.
     */
    static LeakCounter slab(String cache) {
        Term objects = new Term(/* factor= */ 1, SLABS + cache + "/objects", /* key= */ "");
        return LeakCounter.rising(cache + OBJECTS, Type.SLAB, objects);
    }

    /**
     * Returns the path of the sysfs file {@code reclaim_account} of a slab counter's cache. That file holds 1 if the
     * cache's objects wait for a shrinker to free them.
     */
    static String reclaimableFlag(LeakCounter slab) {
        return slab.terms().get(0).path().replaceFirst("objects$", "reclaim_account");
    }
}
