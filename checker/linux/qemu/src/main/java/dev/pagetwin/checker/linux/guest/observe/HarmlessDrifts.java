package dev.pagetwin.checker.linux.guest.observe;

import dev.pagetwin.checker.linux.guest.observe.LeakCounter.Direction;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;

/** Lists the cases in which a {@link LeakCounter} drifts on a correct kernel. */
public final class HarmlessDrifts {
    private HarmlessDrifts() {}

    public static boolean isPossible(LeakCounter counter, Program program) {
        Call setup = program.setup();
        String path = counter.terms().get(0).path();
        String key = counter.terms().get(0).key();
        // A hwpoisoned page is uncharged while it is still in a cache, so it stays in its cgroup's statistics for ever.
        if (path.endsWith("memory.stat")
                && program.calls().stream().anyMatch(call -> call.type() == CallType.HWPOISON)) {
            return true;
        }
        // A file on disk, or swap on a loop device, fills the page cache for as long as there is memory.
        boolean countsPageCache = path.equals(CounterFiles.VMSTAT) && key.equals("nr_file_pages ");
        if (countsPageCache && (program.uses(Arg.FILE) || program.uses(Arg.SWAP))) {
            return true;
        }
        // If a racing thread holds the lock of a slot that is freed, zram keeps the slot's page until the slot is
        // reused.
        if (path.startsWith(SysfsCounters.ZRAM) && counter.direction() == Direction.UP && program.uses(Arg.RACE)) {
            return true;
        }
        // A hugetlb program has no THP, but released kernels count some hugetlb pages in the statistics for THPs of the
        // same size.
        if (setup.has(Arg.HUGETLB) && path.startsWith(SysfsCounters.THP)) {
            return true;
        }
        // With KMEM, each new slab allocates a kmalloc object for its cgroup pointers, which lives as long as the slab.
        // Also, objects that stay in a cache stay charged.
        boolean movedByCharging =
                path.startsWith(CounterCatalog.KMALLOC_SLABS) || path.equals(CounterSums.REMOVED_CHARGES.path());
        return setup.has(Arg.KMEM) && movedByCharging;
    }
}
