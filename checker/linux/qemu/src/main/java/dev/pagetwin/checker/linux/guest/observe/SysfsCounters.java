package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.linux.guest.observe.LeakCounter.Term;
import java.util.ArrayList;
import java.util.List;

/** Lists the counters of THP, KSM and the swap devices that can reveal a leak. */
final class SysfsCounters {
    static final String THP = "/sys/kernel/mm/transparent_hugepage/";
    static final String ZRAM = "/sys/block/zram";

    private static final int ZRAM_DEVICES = 3;

    private SysfsCounters() {}

    /** Each file costs a round trip to the guest, so only THPs of contpte and PMD size are read. */
    static List<LeakCounter> all(int pageSize) {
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

    /** The columns are described in Documentation/admin-guide/blockdev/zram.rst and proc_swaps(5). */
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
        counters.add(CounterTypes.counterOf("bd_count in zram2/bd_stat", Term.inColumn(ZRAM + "2/bd_stat", 1)));
        return counters;
    }
}
