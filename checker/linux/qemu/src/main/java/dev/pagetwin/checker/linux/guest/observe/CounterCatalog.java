package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.linux.guest.observe.LeakCounter.Term;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter.Type;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/** Lists the kernel counters that can reveal a leak. There is a catalog for each page size, as some paths vary. */
final class CounterCatalog {
    static final int SMALLEST_PAGE_SIZE = 4096;

    static final String OBJECTS = " objects";

    private static final String SLABS = "/sys/kernel/slab/";

    static final String KMALLOC_SLABS = SLABS + "kmalloc-";

    /** A counter with any other name is dropped, because the names end up in paths and C strings. */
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

    /** {@code pageSize} is in bytes. */
    static CounterCatalog of(int pageSize) {
        return BY_PAGE_SIZE.computeIfAbsent(pageSize, CounterCatalog::new);
    }

    List<LeakCounter> sums() {
        return sums;
    }

    LeakCounter unaccounted() {
        return unaccounted;
    }

    List<LeakCounter> sysfsCounters() {
        return sysfsCounters;
    }

    /** Only generated C reproducers read the counter's path. pagetwin reads all caches at once from slabinfo. */
    static LeakCounter slab(String cache) {
        Term objects = new Term(/* factor= */ 1, SLABS + cache + "/objects", /* key= */ "");
        return LeakCounter.rising(cache + OBJECTS, Type.SLAB, objects);
    }

    /** The sysfs file that holds 1 if the cache's objects wait for a shrinker to free them. */
    static String reclaimableFlag(LeakCounter slab) {
        return slab.terms().get(0).path().replaceFirst("objects$", "reclaim_account");
    }
}
