package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter.Direction;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter.Term;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter.Type;
import dev.pagetwin.checker.linux.guest.vm.BootParameters;
import dev.pagetwin.checker.linux.guest.vm.Protocol;
import dev.pagetwin.checker.litmus.syscall.Arg;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The counters of resources such as swap slots. Their names must not change: counterexamples and baselines use them.
 */
final class CounterSums {
    /** The bytes that are still charged to removed cgroups. */
    static final Term REMOVED_CHARGES = removedCgroups("memory.current", /* key= */ "");

    /** The file with the number of pages that the RAM disk (brd) holds. */
    static final String BRD_PAGES = "/sys/kernel/debug/ramdisk_pages/ram0";

    static final String DECREMENTS = "decrements of ";

    private static final String COMMITTED = "committed memory";
    private static final String RESERVATIONS = "hugetlb reservations";

    /** For these counters, a decrease is named with the kernel's own term, rather than with {@link #DECREMENTS}. */
    static final Map<String, String> NAMED_DECREASES =
            Map.of(COMMITTED, "uncharges of " + COMMITTED, RESERVATIONS, "releases of " + RESERVATIONS);

    /** The keys in meminfo and vmstat that exist only in some kernel configurations. */
    static final Set<String> OPTIONAL_KEYS =
            Set.of("Hugetlb:", "HardwareCorrupted:", "nr_zspages ", "pgalloc_dma ", "pgalloc_dma32 ");

    private CounterSums() {}

    static String nameOfDecrease(String quantity) {
        return NAMED_DECREASES.getOrDefault(quantity, DECREMENTS + quantity);
    }

    /** The counters that identify a leak best come first. {@code pageSize} is in bytes. */
    static List<LeakCounter> all(int pageSize) {
        List<LeakCounter> counters = new ArrayList<>(ofPagesAndSwap());
        counters.addAll(ofHugetlb(contpteKilobytes(pageSize), pmdKilobytes(pageSize)));
        counters.add(cached("removed cgroups", removedCgroups("cgroup.stat", "nr_dying_descendants ")));
        counters.add(cached("bytes charged to removed cgroups", REMOVED_CHARGES));
        // The slab caches that mm uses most. The guest boots with poisoning enabled for them.
        for (String cache : BootParameters.POISONED_SLABS) {
            counters.add(CounterCatalog.slab(cache));
        }
        counters.add(unaccounted(pageSize));
        return counters;
    }

    static int contpteKilobytes(int pageSize) {
        return pageSize / 1024 * Capabilities.blockPages(pageSize);
    }

    static int pmdKilobytes(int pageSize) {
        int ptesPerTable = pageSize / Long.BYTES;
        return pageSize / 1024 * ptesPerTable;
    }

    static LeakCounter swapSlots() {
        return balanced(
                "swap slots",
                meminfo("SwapTotal"),
                meminfo("SwapFree").negated(),
                meminfo("SwapCached").negated());
    }

    static LeakCounter pages() {
        return balanced("pages", vmstat("inactive_anon"), vmstat("active_anon"), vmstat("shmem"), vmstat("anon_pages"));
    }

    private static List<LeakCounter> ofPagesAndSwap() {
        return List.of(
                swapSlots(),
                pages(),
                balanced("isolated pages", vmstat("isolated_anon"), vmstat("isolated_file")),
                balanced("mlocked pages", vmstat("mlock")),
                balanced("mapped file pages", vmstat("mapped"), vmstat("shmem_pmdmapped")),
                balanced("THPs", vmstat("anon_transparent_hugepages"), vmstat("shmem_hugepages")),
                pagesOfNodes(),
                cached("page tables", vmstat("page_table_pages"), minusKernelTables(/* unitsPerTable= */ 1)),
                balanced(
                        "pins",
                        vmstat("foll_pin_acquired"),
                        vmstat("foll_pin_released").negated()),
                balanced(COMMITTED, meminfo("Committed_AS")),
                balanced("zswap entries", meminfo("Zswapped")),
                balanced(
                        "bytes of swap charged to the cgroup",
                        new Term(1, "/cgroup/programs/memory.swap.current", /* key= */ ""),
                        removedCgroups("memory.swap.current", /* key= */ "")));
    }

    private static List<LeakCounter> ofHugetlb(int contpteKb, int pmdKb) {
        return List.of(
                balanced(
                        "hugetlb pages",
                        hugetlbPool(contpteKb, "nr_hugepages"),
                        hugetlbPool(contpteKb, "free_hugepages").negated(),
                        hugetlbPool(pmdKb, "nr_hugepages"),
                        hugetlbPool(pmdKb, "free_hugepages").negated()),
                balanced(RESERVATIONS, hugetlbPool(contpteKb, "resv_hugepages"), hugetlbPool(pmdKb, "resv_hugepages")),
                balanced("bytes of hugetlb charged to the cgroup", hugetlbCharge(contpteKb, "current", "")),
                balanced("bytes of hugetlb charged to node 0", hugetlbCharge(contpteKb, "numa_stat", "N0=")),
                balanced(
                        "surplus hugetlb pages",
                        hugetlbPool(contpteKb, "surplus_hugepages"),
                        hugetlbPool(pmdKb, "surplus_hugepages")));
    }

    /**
     * Catches a page counted on one node and subtracted on another: the negative counter prints as 0, so the sum grows.
     */
    private static LeakCounter pagesOfNodes() {
        List<Term> terms = new ArrayList<>();
        for (String key :
                List.of("anon_pages", "shmem", "anon_transparent_hugepages", "shmem_hugepages", "file_hugepages")) {
            for (int node = 0; node <= Arg.NODE.max(); node++) {
                terms.add(new Term(1, "/sys/devices/system/node/node" + node + "/vmstat", "nr_" + key + " "));
            }
        }
        return new LeakCounter("pages in the counters of nodes", Type.BALANCED, Direction.UP, terms);
    }

    /**
     * Allocated minus freed pages, minus every use that the kernel counts, in kB. {@code MemFree} would be less exact,
     * because it depends on the per-CPU lists. {@code pageSize} is in bytes.
     */
    static LeakCounter unaccounted(int pageSize) {
        int pageKilobytes = pageSize / 1024;
        List<Term> terms = new ArrayList<>();
        for (String key :
                List.of("Active", "Inactive", "Unevictable", "Slab", "PageTables", "Hugetlb", "HardwareCorrupted")) {
            terms.add(meminfo(key).negated());
        }
        for (String zone : List.of("dma", "dma32", "normal")) {
            terms.add(new Term(pageKilobytes, CounterFiles.VMSTAT, "pgalloc_" + zone + " "));
        }
        terms.add(new Term(-pageKilobytes, CounterFiles.VMSTAT, "pgfree "));
        terms.add(new Term(-pageKilobytes, CounterFiles.VMSTAT, "nr_zspages "));
        terms.add(new Term(-pageKilobytes, BRD_PAGES, ""));
        terms.add(minusKernelTables(pageKilobytes));
        return new LeakCounter("unaccounted memory", Type.CACHED, Direction.UP, terms);
    }

    /**
     * The kernel's own page tables, which the QEMU plugin counts, grow on a correct kernel: each new thread's stack
     * takes fresh vmalloc space until the next purge, and its tables are never freed. Only newer kernels count them.
     * {@code unitsPerTable} is 1 for a sum in pages, and the page size in kB for a sum in kB.
     */
    private static Term minusKernelTables(int unitsPerTable) {
        return new Term(-unitsPerTable, Protocol.KERNEL_PAGE_TABLES, "");
    }

    private static LeakCounter balanced(String quantity, Term... terms) {
        return LeakCounter.rising(quantity, Type.BALANCED, terms);
    }

    private static LeakCounter cached(String quantity, Term... terms) {
        return LeakCounter.rising(quantity, Type.CACHED, terms);
    }

    private static Term meminfo(String key) {
        return new Term(1, CounterFiles.MEMINFO, key + ":");
    }

    private static Term vmstat(String key) {
        return new Term(1, CounterFiles.VMSTAT, "nr_" + key + " ");
    }

    /** The parent of the cgroups of {@code cgroup.move} outlives them, and so counts what they leave behind. */
    private static Term removedCgroups(String file, String key) {
        return new Term(1, "/cgroup/others/" + file, key);
    }

    private static Term hugetlbCharge(int kilobytes, String file, String key) {
        String size = kilobytes < 1024 ? kilobytes + "KB" : kilobytes / 1024 + "MB";
        return new Term(1, "/cgroup/programs/hugetlb." + size + "." + file, key);
    }

    private static Term hugetlbPool(int kilobytes, String file) {
        return new Term(1, "/sys/kernel/mm/hugepages/hugepages-" + kilobytes + "kB/" + file, "");
    }
}
