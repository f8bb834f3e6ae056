package dev.pagetwin.checker.linux.observe;

import dev.pagetwin.checker.linux.calls.Capabilities;
import dev.pagetwin.checker.linux.vm.Protocol;
import dev.pagetwin.checker.linux.vm.VmConfig;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** An amount that must not grow from one run of a program to the next: a sum of the kernel's counters. */
public record LeakCounter(String name, List<Term> terms) {
    /** Holds 1 if slab objects are counted exactly. */
    public static final String SLAB_DEBUGGING = "/sys/kernel/slab/kmalloc-128/red_zone";

    static final String BRD_PAGES = "/sys/kernel/debug/ramdisk_pages/ram0";

    /** Allocated pages that no counter of the kernel explains, such as a new folio whose last reference was not dropped. */
    public static final String UNACCOUNTED = "unaccounted memory";

    private static final String PAGE_TABLES = "page tables";
    private static final String REMOVED_CGROUPS = "removed cgroups";
    private static final String REMOVED_CHARGES = "bytes charged to " + REMOVED_CGROUPS;
    private static final String OBJECTS = " objects";
    private static final String SLABS = "/sys/kernel/slab/";
    private static final String VMSTAT = "/proc/vmstat";
    private static final String MEMINFO = "/proc/meminfo";

    /** The number after a key at the start of a word, times a factor. */
    public record Term(int factor, String path, String key) {
        private Term negated() {
            return new Term(-factor, path, key);
        }
    }

    private LeakCounter(String name, Term... terms) {
        this(name, List.of(terms));
    }

    /** The most telling come first. {@code pageSize} is in bytes. */
    public static List<LeakCounter> all(int pageSize) {
        long cont = (long) pageSize * Capabilities.blockPages(pageSize);
        long pmd = (long) pageSize * pageSize / Long.BYTES;
        List<LeakCounter> counters = new ArrayList<>(List.of(
                new LeakCounter(
                        "swap slots",
                        meminfo("SwapTotal"),
                        meminfo("SwapFree").negated(),
                        meminfo("SwapCached").negated()),
                new LeakCounter(
                        "pages", vmstat("inactive_anon"), vmstat("active_anon"), vmstat("shmem"), vmstat("anon_pages")),
                new LeakCounter("isolated pages", vmstat("isolated_anon"), vmstat("isolated_file")),
                new LeakCounter("mlocked pages", vmstat("mlock")),
                new LeakCounter("mapped file pages", vmstat("mapped"), vmstat("shmem_pmdmapped")),
                new LeakCounter("THPs", vmstat("anon_transparent_hugepages"), vmstat("shmem_hugepages")),
                // A counter is printed as 0 if it is negative. So the sum grows if a page is uncounted on the wrong
                // node.
                new LeakCounter(
                        "pages in the counters of nodes",
                        onEachNode(
                                "anon_pages",
                                "shmem",
                                "anon_transparent_hugepages",
                                "shmem_hugepages",
                                "file_hugepages")),
                new LeakCounter(PAGE_TABLES, vmstat("page_table_pages"), withoutKernelTables(1)),
                new LeakCounter(
                        "pins",
                        vmstat("foll_pin_acquired"),
                        vmstat("foll_pin_released").negated()),
                new LeakCounter("committed memory", meminfo("Committed_AS")),
                new LeakCounter(
                        "uncharges of committed memory", meminfo("Committed_AS").negated()),
                new LeakCounter("zswap entries", meminfo("Zswapped")),
                new LeakCounter(
                        "bytes of swap charged to the cgroup",
                        new Term(1, "/cgroup/programs/memory.swap.current", ""),
                        others("memory.swap.current", "")),
                new LeakCounter(
                        "hugetlb pages",
                        pool(cont, "nr"),
                        pool(cont, "free").negated(),
                        pool(pmd, "nr"),
                        pool(pmd, "free").negated()),
                new LeakCounter("hugetlb reservations", pool(cont, "resv"), pool(pmd, "resv")),
                new LeakCounter(
                        "releases of hugetlb reservations",
                        pool(cont, "resv").negated(),
                        pool(pmd, "resv").negated()),
                new LeakCounter("bytes of hugetlb charged to the cgroup", hugetlbCharge(cont, "current", "")),
                new LeakCounter("bytes of hugetlb charged to node 0", hugetlbCharge(cont, "numa_stat", "N0=")),
                new LeakCounter("surplus hugetlb pages", pool(cont, "surplus"), pool(pmd, "surplus")),
                new LeakCounter(REMOVED_CGROUPS, others("cgroup.stat", "nr_dying_descendants ")),
                new LeakCounter(REMOVED_CHARGES, others("memory.current", ""))));
        for (String slab : VmConfig.COUNTED_SLABS) {
            counters.add(new LeakCounter(slab + OBJECTS, new Term(1, SLABS + slab + "/objects", "")));
        }
        counters.add(new LeakCounter(UNACCOUNTED, unaccounted(pageSize / 1024)));
        return counters;
    }

    /** Unlike {@code MemFree}, the events do not depend on what the per-CPU lists hold. */
    private static List<Term> unaccounted(int pageKilobytes) {
        List<Term> terms = new ArrayList<>();
        for (String key :
                List.of("Active", "Inactive", "Unevictable", "Slab", "PageTables", "Hugetlb", "HardwareCorrupted")) {
            terms.add(meminfo(key).negated());
        }
        for (String zone : List.of("dma", "dma32", "normal")) {
            terms.add(new Term(pageKilobytes, VMSTAT, "pgalloc_" + zone + " "));
        }
        terms.add(new Term(-pageKilobytes, VMSTAT, "pgfree "));
        terms.add(new Term(-pageKilobytes, VMSTAT, "nr_zspages "));
        terms.add(new Term(-pageKilobytes, BRD_PAGES, ""));
        terms.add(withoutKernelTables(pageKilobytes));
        return terms;
    }

    /**
     * The stack of each new thread takes fresh vmalloc space until the kernel's next purge, and the page tables for that are
     * never freed. Newer kernels count them as page tables, and older ones not at all.
     */
    private static Term withoutKernelTables(int factor) {
        return new Term(-factor, Protocol.KERNEL_PAGE_TABLES, "");
    }

    public static Optional<LeakCounter> named(String name, int pageSize) {
        return all(pageSize).stream()
                .filter(counter -> counter.name.equals(name))
                .findFirst();
    }

    /**
     * Whether a leak counter counts anything of a program's. If kernel memory is charged, each new slab of any cache takes a
     * kmalloc object for its cgroup pointers, and keeps it for as long as the slab is cached. Cached objects stay charged too.
     */
    public static boolean countsWith(String counter, Call setup) {
        return !setup.has(Arg.KMEM) || !counter.startsWith("kmalloc-") && !counter.equals(REMOVED_CHARGES);
    }

    /** Such as {@code 4 kB more committed memory}. {@code pageSize} is in bytes. */
    public String more(long amount, int pageSize) {
        // Four bits for each granule of 16 bytes.
        int tagBytes = pageSize / 32;
        boolean tags = name.equals("kmalloc-" + (tagBytes < 1024 ? tagBytes : tagBytes / 1024 + "k") + " objects");
        return amount + unit() + " more " + name + (tags ? ", the size of a page's saved tags" : "");
    }

    /** Whether a leak counter also grows when the kernel starts a thread or fills a cache. */
    public static boolean holdsCaches(String counter) {
        return counter.equals(UNACCOUNTED)
                || counter.equals(PAGE_TABLES)
                || counter.endsWith(OBJECTS)
                || counter.endsWith(REMOVED_CGROUPS);
    }

    /** Whether it counts the objects of a slab cache, which takes {@code CONFIG_SLUB_DEBUG}. */
    public boolean slab() {
        return terms.get(0).path().startsWith(SLABS);
    }

    /** What follows an amount: {@code " kB"} or nothing. */
    public String unit() {
        return terms.get(0).path().equals(MEMINFO) ? " kB" : "";
    }

    private static Term meminfo(String key) {
        return new Term(1, MEMINFO, key + ":");
    }

    private static Term vmstat(String key) {
        return new Term(1, VMSTAT, "nr_" + key + " ");
    }

    private static List<Term> onEachNode(String... keys) {
        return Stream.of(keys)
                .flatMap(key -> Stream.of(0, 1)
                        .map(node ->
                                new Term(1, "/sys/devices/system/node/node" + node + "/vmstat", "nr_" + key + " ")))
                .toList();
    }

    /** Of the parent of each program's second cgroup. */
    private static Term others(String file, String key) {
        return new Term(1, "/cgroup/others/" + file, key);
    }

    private static Term hugetlbCharge(long size, String file, String key) {
        String name = size < 1 << 20 ? (size >> 10) + "KB" : (size >> 20) + "MB";
        return new Term(1, "/cgroup/programs/hugetlb." + name + "." + file, key);
    }

    private static Term pool(long size, String counter) {
        return new Term(1, "/sys/kernel/mm/hugepages/hugepages-" + size / 1024 + "kB/" + counter + "_hugepages", "");
    }
}
