package dev.pagetwin.checker.linux.observe;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UsageTest {
    private static final String SLAB = "/sys/kernel/slab/kmalloc-128/";

    private static Usage usage(Map<String, String> files) {
        return Usage.read(path -> files.getOrDefault(path, ""), 4096);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            /proc/meminfo, SwapTotal:   64 kB;SwapFree:   56 kB, swap slots, 8
            /proc/meminfo, Zswapped:   4 kB, zswap entries, 4
            /sys/devices/system/node/node1/vmstat, nr_shmem 2, pages in the counters of nodes, 2
            /cgroup/programs/hugetlb.64KB.numa_stat, total=0 N0=8 N1=0, bytes of hugetlb charged to node 0, 8
            /cgroup/programs/hugetlb.64KB.current, 8, bytes of hugetlb charged to the cgroup, 8
            /proc/vmstat, nr_mapped 2, mapped file pages, 2
            /proc/vmstat, nr_shmem_hugepages 1, THPs, 1
            /cgroup/others/memory.swap.current, 4096, bytes of swap charged to the cgroup, 4096
            /cgroup/others/memory.current, 4096, bytes charged to removed cgroups, 4096
            /cgroup/others/cgroup.stat, nr_dying_descendants 2, removed cgroups, 2
            /cgroup/programs/memory.swap.current, 4096, bytes of swap charged to the cgroup, 4096
            /proc/vmstat, nr_active_anon 1;garbage;nr_inactive_anon 2, pages, 3
            /proc/vmstat, nr_isolated_anon 1, isolated pages, 1
            /proc/vmstat, nr_mlock 12, mlocked pages, 12
            /proc/vmstat, nr_page_table_pages 1, page tables, 1
            /proc/vmstat, nr_foll_pin_acquired 9;nr_foll_pin_released 8, pins, 1
            /sys/kernel/mm/hugepages/hugepages-64kB/nr_hugepages, 2, hugetlb pages, 2
            /sys/kernel/mm/hugepages/hugepages-2048kB/surplus_hugepages, 1, surplus hugetlb pages, 1
            """)
    void onlyGrowthIsALeak(String path, String lines, String counter, long growth) {
        Usage idle = usage(Map.of());
        Usage used = usage(Map.of(path, lines.replace(';', '\n')));
        assertThat(used.growthSince(idle)).isEqualTo(Map.of(counter, growth));
        assertThat(used.growthSince(used)).isEmpty();
        assertThat(idle.growthSince(used)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            /proc/meminfo, Committed_AS: 8 kB, committed memory, uncharges of committed memory
            /sys/kernel/mm/hugepages/hugepages-64kB/resv_hugepages, 18446744073709551608, releases of hugetlb reservations, hugetlb reservations
            """)
    void aChargeMustNotDriftEitherWay(String path, String text, String forth, String back) {
        assertThat(usage(Map.of(path, text)).growthSince(usage(Map.of()))).isEqualTo(Map.of(forth, 8L));
        assertThat(usage(Map.of()).growthSince(usage(Map.of(path, text)))).isEqualTo(Map.of(back, 8L));
    }

    @Test
    void aPageThatNoCounterExplainsIsALeak() {
        Usage idle = usage(Map.of(LeakCounter.BRD_PAGES, "0"));
        Map<String, String> files = Map.of(
                LeakCounter.BRD_PAGES,
                "1",
                "/proc/vmstat",
                "pgalloc_normal 9\npgfree 5",
                "/proc/meminfo",
                "Slab: 8 kB");
        assertThat(usage(files).growthSince(idle)).isEqualTo(Map.of(LeakCounter.UNACCOUNTED, 4L));
    }

    @Test
    void aSlotInTheSwapCacheIsNoLeak() {
        Usage cached = usage(Map.of("/proc/meminfo", "SwapTotal: 8 kB\nSwapFree: 4 kB\nSwapCached: 4 kB"));
        assertThat(cached.growthSince(usage(Map.of()))).isEmpty();
    }

    @Test
    void slabObjectsCountOnlyWithSlabDebugging() {
        assertThat(slab(7, "1").growthSince(slab(5, "1"))).isEqualTo(Map.of("kmalloc-128 objects", 2L));
        assertThat(slab(7, "0").growthSince(slab(5, "0"))).isEmpty();
        assertThat(slab(7, "1").growthSince(slab(5, "0"))).isEmpty();
    }

    private static Usage slab(int objects, String redZone) {
        return usage(Map.of(SLAB + "objects", objects + " N0=" + objects, SLAB + "red_zone", redZone));
    }
}
