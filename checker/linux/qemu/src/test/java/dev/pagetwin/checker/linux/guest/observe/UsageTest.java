package dev.pagetwin.checker.linux.guest.observe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UsageTest {
    private static final String SLAB = "/sys/kernel/slab/kmalloc-128/";

    private static Usage usage(Map<String, String> files) {
        return Usage.read(path -> files.getOrDefault(path, ""), files.getOrDefault("console", ""), 4096);
    }

    private static Map<String, Long> drift(Usage now, Usage before) {
        Map<String, Long> byName = new HashMap<>();
        now.driftSince(before).forEach((counter, amount) -> {
            assertThat(LeakCounter.named(counter.name(), 4096)).contains(counter);
            byName.put(counter.name(), amount);
        });
        return byName;
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            /proc/meminfo, SwapTotal:   64 kB;SwapFree:   56 kB;SwapCached: 0 kB, swap slots, 8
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
    void growthIsALeak(String path, String lines, String counter, long growth) {
        Usage idle = usage(Map.of());
        Usage used = usage(Map.of(path, lines.replace(';', '\n')));
        assertThat(drift(used, idle)).isEqualTo(Map.of(counter, growth));
        assertThat(drift(used, used)).isEmpty();
        assertThat(drift(idle, used)).doesNotContainKey(counter);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            /proc/meminfo, Committed_AS: 8 kB, committed memory, uncharges of committed memory
            /sys/kernel/mm/hugepages/hugepages-64kB/resv_hugepages, 18446744073709551608, releases of hugetlb reservations, hugetlb reservations
            """)
    void aChargeMustNotDriftEitherWay(String path, String text, String forward, String backward) {
        assertThat(drift(usage(Map.of(path, text)), usage(Map.of()))).isEqualTo(Map.of(forward, 8L));
        assertThat(drift(usage(Map.of()), usage(Map.of(path, text)))).isEqualTo(Map.of(backward, 8L));
    }

    @Test
    void aPageThatNoCounterExplainsIsALeak() {
        Usage idle = usage(Map.of(CounterSums.BRD_PAGES, "0"));
        Map<String, String> files = Map.of(
                CounterSums.BRD_PAGES,
                "1",
                "/proc/vmstat",
                "pgalloc_normal 9\npgfree 5",
                "/proc/meminfo",
                "Slab: 8 kB\nActive: 0\nInactive: 0\nUnevictable: 0\nPageTables: 0");
        assertThat(drift(usage(files), idle)).isEqualTo(Map.of("unaccounted memory", 4L));
    }

    @Test
    void aSlotInTheSwapCacheIsNoLeak() {
        Usage cached = usage(Map.of("/proc/meminfo", "SwapTotal: 8 kB\nSwapFree: 4 kB\nSwapCached: 4 kB"));
        assertThat(drift(cached, usage(Map.of()))).isEmpty();
    }

    @Test
    void slabObjectsCountOnlyWithSlabDebugging() {
        assertThat(drift(slab(7, "1"), slab(5, "1"))).isEqualTo(Map.of("kmalloc-128 objects", 2L));
        assertThat(drift(slab(7, "0"), slab(5, "0"))).isEmpty();
        assertThat(drift(slab(7, "1"), slab(5, "0"))).isEmpty();
    }

    private static Usage slab(int objects, String redZone) {
        return usage(Map.of("/proc/slabinfo", "kmalloc-128  " + objects + " 64 128", SLAB + "red_zone", redZone));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            /proc/meminfo, Zswapped: %s kB, 0, 18446744073709551612, decrements of zswap entries, 4
            /proc/meminfo, Zswap: %s kB, 0, 18014398509481980, decrements of Zswap in meminfo, 4
            /proc/meminfo, VmallocUsed: %s kB, 8, 12, VmallocUsed in meminfo, 4
            /proc/vmstat, nr_file_pmdmapped %s, 0, 1, nr_file_pmdmapped in vmstat, 1
            /proc/vmstat, nr_unevictable %s, 9, 7, decrements of nr_unevictable in vmstat, 2
            /proc/vmstat, nr_made_up %s, 0, -3, decrements of nr_made_up in vmstat, 3
            /proc/swaps, Filename Type Size Used Priority%n/dev/zram0 partition 64 %s -2, 0, 8, Used in swaps, 8
            /sys/block/zram0/mm_stat, 4096 50 4096 0 4096 %s 0 0 0, 0, 2, same_pages in zram0/mm_stat, 2
            /proc/slabinfo, made_up %s 64 128, 1, 3, made_up objects, 2
            /cgroup/programs/memory.stat, anon_thp %s, 0, 4096, anon_thp in memory.stat, 4096
            """)
    void anExportedCounterMustReturnToItsStart(
            String path, String line, String before, String after, String counter, long amount) {
        assertThat(drift(usage(Map.of(path, line.formatted(after))), usage(Map.of(path, line.formatted(before)))))
                .containsEntry(counter, amount);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            /proc/vmstat, nr_new_events %s, 1, 9
            /proc/vmstat, nr_renamed_free_pages %s, 9, 1
            /proc/vmstat, nr_foll_pin_acquired %1$s%nnr_renamed_pin_released %1$s, 1, 9
            /cgroup/programs/memory.stat, new_event %s, 1, 9
            /proc/slabinfo, made_up %s 64 128, 9, 1
            """)
    void eventsRenamedCountersAndShrinkingCachesAreNoLeaks(String path, String line, String before, String after) {
        assertThat(drift(usage(Map.of(path, line.formatted(after))), usage(Map.of(path, line.formatted(before)))))
                .isEmpty();
    }

    @Test
    void theConsoleHasTheValueOfACounterThatIsShownAsZero() {
        Usage before = usage(Map.of("/proc/vmstat", "nr_dirty 0"));
        Usage after = usage(Map.of("/proc/vmstat", "nr_dirty 0", "console", "vmstat_refresh: nr_dirty -2\n"));
        assertThat(drift(after, before)).isEqualTo(Map.of("decrements of nr_dirty in vmstat", 2L));
    }

    @Test
    void namesTheCountersOfWhatTheModelCanLeak() {
        assertThat(LeakCounter.ofSavedTagsSlotsAndPages(4096))
                .extracting(LeakCounter::name)
                .containsExactly("kmalloc-128 objects", "swap slots", "pages");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            kmalloc-128 objects, true
            decrements of kmalloc-cg-64 objects, true
            bytes charged to removed cgroups, true
            decrements of bytes charged to removed cgroups, true
            filp objects, false
            removed cgroups, false
            bytes of swap charged to the cgroup, false
            """)
    void chargingKernelMemoryExcusesOnlyKmallocCachesAndRemovedCharges(String name, boolean isHarmless) {
        LeakCounter counter = LeakCounter.named(name, 4096).orElseThrow();

        assertThat(HarmlessDrifts.isPossible(counter, Program.parse("setup kmem=yes; mmap")))
                .isEqualTo(isHarmless);
        assertThat(HarmlessDrifts.isPossible(counter, Program.parse("setup; mmap")))
                .isFalse();
    }
}
