package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter.Direction;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter.Term;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter.Type;
import dev.pagetwin.checker.linux.guest.vm.BootParameters;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Knows all {@link LeakCounter}s, reads their values from a guest, and finds them by name. A leak counter is a number
 * that the kernel shows, and that keeps moving (<em>drifts</em>) when a leaking program is repeated.
 *
 * <p>The counters come from four sources, in this order:
 *
 * <ol>
 *   <li>the <em>sums</em> of {@link CounterSums}, which are written by hand for resources such as swap slots;
 *   <li>the number of objects in each slab cache;
 *   <li>each line of vmstat, meminfo and the cgroups' memory.stat;
 *   <li>some counters in sysfs and of the swap devices.
 * </ol>
 *
 * <p>For the last two, the resource {@code counters.txt} says how each counter may behave on a correct kernel. Paths
 * depend on the page size, so there is one catalog for each page size.
 *
 * <p>A counter is a sum of {@link Term}s. Each term names a factor, a file, and the key of a number in that file. The
 * empty key stands for a file that holds just one number. A counter's <em>quantity</em> is the name of what it counts.
 * A counter also has a direction. The counters in this catalog watch for a rise of their quantity, and the
 * <em>reversed</em> counter watches for a fall of the same quantity.
 */
final class CounterCatalog {
    static final int SMALLEST_PAGE_SIZE = 4096;
    static final String THP = "/sys/kernel/mm/transparent_hugepage/";
    static final String ZRAM = "/sys/block/zram";

    /** The zram devices that programs swap to. The last one has a backing device. */
    private static final int ZRAM_DEVICES = 3;

    /** The end of a slab counter's quantity, as in {@code kmalloc-128 objects}. */
    private static final String OBJECTS = " objects";

    private static final String SLABS = "/sys/kernel/slab/";

    /**
     * The form that a name from the kernel must have. Others are dropped, since names end up in paths and C strings.
     */
    private static final Pattern SAFE_NAME = Pattern.compile("[\\w().-]+");

    /** Matches the slab caches that are left out, because a correct kernel does not free their objects at once. */
    private static final Pattern UNCOUNTED_SLABS =
            Pattern.compile(String.join("|", BootParameters.UNCOUNTED_SLABS).replace("*", ".*"));

    private static final List<StatisticsFile> FILES = List.of(
            new StatisticsFile("vmstat", CounterFiles.VMSTAT, " "),
            new StatisticsFile("meminfo", CounterFiles.MEMINFO, ":"),
            new StatisticsFile("memory.stat", "/cgroup/programs/memory.stat", " "),
            new StatisticsFile("the removed cgroups' memory.stat", "/cgroup/others/memory.stat", " "));

    private static final List<TypeRule> TYPE_RULES = readTypeRules();
    private static final Map<String, Type> TYPES_BY_QUANTITY = new ConcurrentHashMap<>();
    private static final Map<Integer, CounterCatalog> BY_PAGE_SIZE = new ConcurrentHashMap<>();

    private final List<LeakCounter> sums;
    private final List<LeakCounter> sysfsCounters;

    /** A file with a counter on each line. The {@code delimiter} follows the counter's name. */
    private record StatisticsFile(String label, String path, String delimiter) {
        String suffix() {
            return " in " + label;
        }

        LeakCounter counter(String name) {
            return counterOf(name + suffix(), new Term(/* factor= */ 1, path, name + delimiter));
        }
    }

    /** A line of {@code counters.txt}: the counters whose quantity matches the pattern have this type. */
    private record TypeRule(Type type, Pattern quantities) {}

    private CounterCatalog(int pageSize) {
        sums = CounterSums.all(pageSize);
        sysfsCounters = sysfsCounters(pageSize);
    }

    /** Returns the catalog for kernels with pages of this many bytes. */
    static CounterCatalog of(int pageSize) {
        return BY_PAGE_SIZE.computeIfAbsent(pageSize, CounterCatalog::new);
    }

    /**
     * Returns the counter of a slab cache. Its term names the cache's file in sysfs, which only a generated C
     * reproducer reads. This class reads all caches at once from slabinfo.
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

    /** Returns the value of each counter that a kernel has. The counters that identify a leak best come first. */
    Map<LeakCounter, Long> read(CounterFiles files) {
        // Slab counts are exact only with slab debugging. If the file with that setting is missing, slab debugging is
        // assumed to be on.
        boolean countsSlabs = files.entries(LeakCounter.SLAB_DEBUGGING).getOrDefault("", 1L) != 0;
        Map<LeakCounter, Long> slabs = countsSlabs ? readSlabs(files) : Map.of();
        Map<LeakCounter, Long> values = new LinkedHashMap<>();
        for (LeakCounter counter : sums) {
            // Some of the sums are slab counters. Such a sum takes its value from slabinfo, and is added here so that
            // it comes early in the map.
            Long objects = slabs.get(counter);
            if (objects != null) {
                values.put(counter, objects);
            } else if (!counter.slab() && canAddUp(counter, files, countsSlabs)) {
                values.put(counter, sum(counter, files));
            }
        }
        values.putAll(slabs);
        for (StatisticsFile file : FILES) {
            withoutDelimiters(files.entries(file.path()))
                    .forEach((name, value) -> values.put(file.counter(name), value));
        }
        for (LeakCounter counter : sysfsCounters) {
            values.put(counter, sum(counter, files));
        }
        return values;
    }

    private static Map<LeakCounter, Long> readSlabs(CounterFiles files) {
        Map<LeakCounter, Long> slabs = new LinkedHashMap<>();
        withoutDelimiters(files.entries(CounterFiles.SLABINFO)).forEach((cache, objects) -> {
            if (!UNCOUNTED_SLABS.matcher(cache).matches()) {
                slabs.put(slab(cache), objects);
            }
        });
        return slabs;
    }

    /**
     * Removes the colon or space from the end of each key, and drops the entries whose name does not match
     * {@link #SAFE_NAME}.
     */
    private static Map<String, Long> withoutDelimiters(Map<String, Long> entries) {
        Map<String, Long> values = new LinkedHashMap<>();
        entries.forEach((key, value) -> {
            String name = key.substring(0, Math.max(0, key.length() - 1));
            if (SAFE_NAME.matcher(name).matches()) {
                values.put(name, value);
            }
        });
        return values;
    }

    /**
     * Whether this kernel has what a sum needs. A missing term normally counts as 0. But a sum with a subtracted term
     * needs all its terms: if a patch renamed the counter of one term, the difference would drift for ever and look
     * like a leak.
     */
    private static boolean canAddUp(LeakCounter counter, CounterFiles files, boolean countsSlabs) {
        // UNACCOUNTED is the allocated memory that no counter of the kernel explains, so all other uses must be known.
        // Without exact slab counts, the kernel may have KASAN, which allocates pages of its own. Without the file
        // BRD_PAGES, the pages of the RAM disk are unknown.
        if (counter.quantity().equals(CounterSums.UNACCOUNTED)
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

    /**
     * Whether a counter is <em>primary</em>, so that its drift is always reported. One leak moves many counters, so
     * other counters are reported only if no primary counter has drifted. The rise of each sum is primary. A fall is
     * primary only if it has a name of its own, such as "releases of hugetlb reservations".
     */
    boolean isPrimary(LeakCounter counter) {
        if (counter.direction() == Direction.DOWN) {
            return CounterSums.NAMED_FALLS.containsKey(counter.quantity());
        }
        return sums.stream().anyMatch(sum -> sum.quantity().equals(counter.quantity()));
    }

    /** Returns the leak counter with a {@link LeakCounter#name}, or null if no kernel can have one. */
    @Nullable
    LeakCounter named(String name) {
        for (LeakCounter counter :
                Stream.concat(sums.stream(), sysfsCounters.stream()).toList()) {
            if (counter.name().equals(name)) {
                return counter;
            }
            // Each counter has a second name for its decrease, which denotes the reversed counter.
            if (CounterSums.nameOfFall(counter.quantity()).equals(name)) {
                return counter.reversed();
            }
        }
        // The name is a quantity, or "decrements of " and a quantity for the reversed counter.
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
        for (StatisticsFile file : FILES) {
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
    private static List<LeakCounter> sysfsCounters(int pageSize) {
        List<LeakCounter> counters = new ArrayList<>();
        for (int kilobytes : List.of(CounterSums.contpteKilobytes(pageSize), CounterSums.pmdKilobytes(pageSize))) {
            String size = "hugepages-" + kilobytes + "kB";
            for (String name : List.of("nr_anon", "nr_anon_partially_mapped")) {
                String path = THP + size + "/stats/" + name;
                counters.add(counterOf(name + " in " + size, new Term(/* factor= */ 1, path, "")));
            }
        }
        counters.add(
                counterOf("ksm_zero_pages in ksm", new Term(/* factor= */ 1, "/sys/kernel/mm/ksm/ksm_zero_pages", "")));
        counters.addAll(swapDeviceCounters());
        return counters;
    }

    /**
     * What the swap devices count themselves. The columns are in Documentation/admin-guide/blockdev/zram.rst and
     * proc_swaps(5). {@code Term.inColumn(path, n)} is the n-th word of the file, counted from 1.
     */
    private static List<LeakCounter> swapDeviceCounters() {
        List<LeakCounter> counters = new ArrayList<>();
        // The five words of the heading come first, so the first device's "Used" is the ninth word.
        counters.add(counterOf("Used in swaps", Term.inColumn("/proc/swaps", 9)));
        for (int device = 0; device < ZRAM_DEVICES; device++) {
            String path = ZRAM + device + "/mm_stat";
            String suffix = " in zram" + device + "/mm_stat";
            counters.add(counterOf("orig_data_size" + suffix, Term.inColumn(path, 1)));
            counters.add(counterOf("compr_data_size" + suffix, Term.inColumn(path, 2)));
            counters.add(counterOf("mem_used_total" + suffix, Term.inColumn(path, 3)));
            counters.add(counterOf("same_pages" + suffix, Term.inColumn(path, 6)));
            counters.add(counterOf("huge_pages" + suffix, Term.inColumn(path, 8)));
        }
        // Only the last device, zram2, has a backing device.
        counters.add(counterOf("bd_count in zram2/bd_stat", Term.inColumn(ZRAM + "2/bd_stat", 1)));
        return counters;
    }

    /** A counter of one term, with the type that {@code counters.txt} gives it. */
    private static LeakCounter counterOf(String quantity, Term term) {
        return LeakCounter.rising(quantity, TYPES_BY_QUANTITY.computeIfAbsent(quantity, CounterCatalog::typeOf), term);
    }

    /** Returns the type from the first matching rule. A counter without a rule may move in any way. */
    private static Type typeOf(String quantity) {
        for (TypeRule rule : TYPE_RULES) {
            if (rule.quantities().matcher(quantity).matches()) {
                return rule.type();
            }
        }
        return Type.UNCONSTRAINED;
    }

    /** Parses {@code counters.txt}. Each line has a type, a space, and a regular expression for quantities. */
    private static List<TypeRule> readTypeRules() {
        List<TypeRule> rules = new ArrayList<>();
        for (String line : Resource.text(CounterCatalog.class, "counters.txt").split("\n")) {
            if (!line.isEmpty() && !line.startsWith("#")) {
                String[] columns = line.split(" ", 2);
                rules.add(new TypeRule(Type.valueOf(columns[0].toUpperCase(Locale.ROOT)), Pattern.compile(columns[1])));
            }
        }
        return rules;
    }
}
