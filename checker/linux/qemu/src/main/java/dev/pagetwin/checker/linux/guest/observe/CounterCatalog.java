package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.linux.guest.observe.LeakCounter.Direction;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter.Term;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Lists the kernel counters that can reveal a leak, and finds them by name. Such a {@link LeakCounter} reveals a leak
 * if it keeps moving while a test program is repeated. Its value is a sum of {@link Term}s, each of which is a number
 * in a file of the guest. Some paths depend on the page size, so there is one catalog for each page size.
 *
 * <p>The counters come from four sources, in this order:
 *
 * <ol>
 *   <li>the {@link CounterSums}, which add up several of the kernel's counters for a resource such as swap slots;
 *   <li>the number of objects in each slab cache;
 *   <li>each line of vmstat, meminfo and the cgroups' memory.stat;
 *   <li>some counters in sysfs and of the swap devices.
 * </ol>
 */
final class CounterCatalog {
    static final int SMALLEST_PAGE_SIZE = 4096;
    static final String THP = "/sys/kernel/mm/transparent_hugepage/";
    static final String ZRAM = "/sys/block/zram";

    /** The zram devices that programs swap to. The last one has a backing device. */
    private static final int ZRAM_DEVICES = 3;

    /** The end of a slab counter's name, as in {@code kmalloc-128 objects}. */
    private static final String OBJECTS = " objects";

    private static final String SLABS = "/sys/kernel/slab/";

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
        sysfsCounters = listSysfsCounters(pageSize);
    }

    /** Returns the catalog for kernels with pages of this many bytes. */
    static CounterCatalog of(int pageSize) {
        return BY_PAGE_SIZE.computeIfAbsent(pageSize, CounterCatalog::new);
    }

    List<LeakCounter> sums() {
        return sums;
    }

    List<LeakCounter> sysfsCounters() {
        return sysfsCounters;
    }

    /**
     * Returns the counter of a slab cache. Its term is the cache's file in sysfs. That file is read only by the C
     * programs that pagetwin generates to reproduce a leak. pagetwin itself reads all caches at once from slabinfo.
     */
    static LeakCounter slab(String cache) {
        return LeakCounter.rising(
                cache + OBJECTS, Type.SLAB, new Term(/* factor= */ 1, SLABS + cache + "/objects", ""));
    }

    /**
     * Returns the path of the sysfs file {@code reclaim_account} of a slab counter's cache. That file holds 1 if the
     * cache's objects wait for a shrinker to free them.
     */
    static String reclaimableFlag(LeakCounter slab) {
        return slab.terms().get(0).path().replaceFirst("objects$", "reclaim_account");
    }

    /**
     * Whether a counter is <em>primary</em>. One leak moves many counters, so the report shows only the primary ones,
     * unless none of them has moved. A counter that watches for a rise is primary if it is one of the {@link #sums}. A
     * counter that watches for a fall is primary if the fall has a special name, such as "releases of hugetlb
     * reservations".
     */
    boolean isPrimary(LeakCounter counter) {
        if (counter.direction() == Direction.DOWN) {
            return CounterSums.NAMED_FALLS.containsKey(counter.quantity());
        }
        return sums.stream().anyMatch(sum -> sum.quantity().equals(counter.quantity()));
    }

    /** Returns the leak counter with this {@link LeakCounter#name}, or null if the name has no known form. */
    @Nullable
    LeakCounter named(String name) {
        for (LeakCounter counter :
                Stream.concat(sums.stream(), sysfsCounters.stream()).toList()) {
            if (counter.name().equals(name)) {
                return counter;
            }
            // The name may also stand for a fall of this counter, which the reversed counter watches for.
            if (CounterSums.nameOfFall(counter.quantity()).equals(name)) {
                return counter.reversed();
            }
        }
        // That leaves slab caches and lines of statistics files. The prefix "decrements of " stands for a fall.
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
        if (!SAFE_NAME.matcher(name).matches()) {
            return null;
        }
        for (StatisticsFile file : STATISTICS_FILES) {
            if (quantity.equals(name + file.suffix())) {
                return file.counter(name);
            }
        }
        return quantity.equals(name + OBJECTS) ? slab(name) : null;
    }

    /**
     * Returns the counters in sysfs and of the swap devices. Reading a file costs a round trip to the guest, so only
     * two sizes of THP are read: the size of a contiguous PTE block, and the size of a PMD.
     */
    private static List<LeakCounter> listSysfsCounters(int pageSize) {
        List<LeakCounter> counters = new ArrayList<>();
        for (int kilobytes : List.of(CounterSums.contpteKilobytes(pageSize), CounterSums.pmdKilobytes(pageSize))) {
            String size = "hugepages-" + kilobytes + "kB";
            for (String name : List.of("nr_anon", "nr_anon_partially_mapped")) {
                String path = THP + size + "/stats/" + name;
                counters.add(CounterTypes.counterOf(name + " in " + size, new Term(/* factor= */ 1, path, "")));
            }
        }
        counters.add(CounterTypes.counterOf(
                "ksm_zero_pages in ksm", new Term(/* factor= */ 1, "/sys/kernel/mm/ksm/ksm_zero_pages", "")));
        counters.addAll(swapDeviceCounters());
        return counters;
    }

    /**
     * Returns the counters that the swap devices keep. The columns of their files are described in
     * Documentation/admin-guide/blockdev/zram.rst and proc_swaps(5). {@code Term.inColumn(path, n)} is the n-th word of
     * the file, counted from 1.
     */
    private static List<LeakCounter> swapDeviceCounters() {
        List<LeakCounter> counters = new ArrayList<>();
        // The five words of the heading come first, so the first device's "Used" is the ninth word.
        counters.add(CounterTypes.counterOf("Used in swaps", Term.inColumn("/proc/swaps", 9)));
        for (int device = 0; device < ZRAM_DEVICES; device++) {
            String path = ZRAM + device + "/mm_stat";
            String suffix = " in zram" + device + "/mm_stat";
            counters.add(CounterTypes.counterOf("orig_data_size" + suffix, Term.inColumn(path, 1)));
            counters.add(CounterTypes.counterOf("compr_data_size" + suffix, Term.inColumn(path, 2)));
            counters.add(CounterTypes.counterOf("mem_used_total" + suffix, Term.inColumn(path, 3)));
            counters.add(CounterTypes.counterOf("same_pages" + suffix, Term.inColumn(path, 6)));
            counters.add(CounterTypes.counterOf("huge_pages" + suffix, Term.inColumn(path, 8)));
        }
        // Only the last device, zram2, has a backing device.
        counters.add(CounterTypes.counterOf("bd_count in zram2/bd_stat", Term.inColumn(ZRAM + "2/bd_stat", 1)));
        return counters;
    }
}
