package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.linux.guest.observe.EventCounts;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/** Finds the settings of a program that had no effect, from its calls or from the kernel's event counters. */
final class SettingEffects {
    /** The calls that show that a test means to swap. */
    private static final Set<CallType> PAGING_OUT = EnumSet.of(CallType.PAGEOUT, CallType.PROCESS_MADVISE);

    private static final Set<CallType> FILLING_THE_FILE = EnumSet.of(CallType.FALLOCATE, CallType.FILE_WRITE);

    private static final List<Arg> FILE_SETTINGS = List.of(Arg.FILE, Arg.ORIGIN, Arg.SEALED);

    private static final List<Arg> USERFAULTFD_SETTINGS = List.of(Arg.HANDLER, Arg.TRACKING);

    private static final List<Arg> JUDGED_BY_COUNTERS =
            List.of(Arg.ORDER, Arg.ZSWAP, Arg.MGLRU, Arg.READAHEAD, Arg.LIMIT, Arg.SLOW_IO, Arg.IO_ERRORS);

    private final Program program;

    private final Call setup;

    private final Map<Arg, String> reasonsBySetting = new EnumMap<>(Arg.class);

    SettingEffects(Program program) {
        this.program = program;
        this.setup = program.setup();
    }

    Map<Arg, String> findIneffective(boolean namesSwap, Runner runner) {
        checkCalls();
        // Paging out should reach the swap device, unless zswap takes the pages or they belong to a file on a disk.
        boolean pagesOutToDevice = hasCallOf(PAGING_OUT) && !setup.has(Arg.ZSWAP) && !setup.has(Arg.FILE);
        boolean meansToSwap = namesSwap || pagesOutToDevice;
        boolean needsCounters = meansToSwap || JUDGED_BY_COUNTERS.stream().anyMatch(setup::has);

        if (needsCounters && !runner.run(program).hasCrashed()) {
            EventCounts events = new EventCounts(runner.vm());
            // This kernel has no event counters, so nothing more can be judged.
            if (!events.areCounted()) {
                return reasonsBySetting;
            }
            checkReclaim(events, meansToSwap);
            if (setup.has(Arg.ORDER)) {
                int ptesPerTable = runner.vm().pageSize() / Long.BYTES;
                int pmdOrder = Integer.numberOfTrailingZeros(ptesPerTable);
                if (countsAllEnabledOrders(events, pmdOrder)) {
                    checkFolios(events, pmdOrder);
                }
            }
        }
        return reasonsBySetting;
    }

    private void checkCalls() {
        for (Arg setting : FILE_SETTINGS) {
            markIneffectiveUnless(
                    setting,
                    () -> program.calls().stream().anyMatch(SettingEffects::usesFile),
                    "no call uses the file");
        }
        for (Arg setting : USERFAULTFD_SETTINGS) {
            markIneffectiveUnless(setting, () -> hasCallOf(Set.of(CallType.UFFD_REGISTER)), "no call is uffd.register");
        }
        // A second CPU also matters to across=, which can move a thread to another CPU.
        markIneffectiveUnless(Arg.CPUS, () -> program.uses(Arg.RACE) || program.uses(Arg.ACROSS), "no call has race=");
        markIneffectiveUnless(Arg.IO_ERRORS, () -> program.uses(Arg.FAIL_NTH), "no call has fail-nth=");
        markIneffectiveUnless(Arg.POOL, () -> setup.has(Arg.HUGETLB), "it needs hugetlb=");
        markIneffectiveUnless(Arg.SMALLER, () -> setup.has(Arg.ORDER), "it needs order=");
    }

    static boolean usesFile(Call call) {
        if (call.type() == CallType.MMAP) {
            return call.is(Arg.MAP, "shared") || call.is(Arg.MAP, "private");
        }
        boolean takesFileOffset = call.type().takes(Arg.OFF);
        return takesFileOffset || call.type().text().startsWith("file.") || call.is(Arg.VIEW, "file");
    }

    private void checkReclaim(EventCounts events, boolean meansToSwap) {
        BooleanSupplier swapped = () -> events.happenedInVmstat("pswpout", "pswpin");
        if (meansToSwap && !swapped.getAsBoolean()) {
            reasonsBySetting.put(Arg.SWAP, "the swap device saw no I/O" + whyNoIo(events));
        }
        // SLOW_IO slows only asynchronous I/O, which swap in RAM lacks. The device "one-slot" is a zram.
        boolean swapIsInRam = setup.is(Arg.SWAP, "zram") || setup.is(Arg.SWAP, "brd") || setup.is(Arg.SWAP, "one-slot");
        markIneffectiveUnless(
                Arg.SLOW_IO,
                () -> setup.has(Arg.FILE) || (!swapIsInRam && swapped.getAsBoolean()),
                "no I/O was asynchronous");
        markIneffectiveUnless(Arg.IO_ERRORS, swapped, "the swap device saw no I/O");
        markIneffectiveUnless(Arg.ZSWAP, () -> events.happenedInVmstat("zswpout"), "zswap stored no page");
        markIneffectiveUnless(Arg.LIMIT, events::reachedLimit, "the cgroup never reached it");
        markIneffectiveUnless(
                Arg.MGLRU, () -> events.happenedInVmstat("pgscan_anon", "pgscan_file"), "reclaim scanned no LRU list");
        if (setup.is(Arg.READAHEAD, "cluster")) {
            markIneffectiveUnless(Arg.READAHEAD, () -> events.happenedInVmstat("swap_ra"), "no page was read ahead");
        } else {
            markIneffectiveUnless(
                    Arg.READAHEAD,
                    () -> events.happenedInVmstat("pswpin", "zswpin", "swpin_zero"),
                    "no page was swapped in");
        }
    }

    /** The text to append to "the swap device saw no I/O"; empty if the counters show no cause. */
    private static String whyNoIo(EventCounts events) {
        if (events.happenedInVmstat("swpout_zero")) {
            return ". Linux writes no page of zeros, even with tags, so store data first";
        }
        return events.happenedInVmstat("zswpout") ? ", since zswap kept the pages" : "";
    }

    /** Folios smaller than a PMD need the per-order counter {@code shmem_alloc}, which exists only since Linux 6.11. */
    private boolean countsAllEnabledOrders(EventCounts events, int pmdOrder) {
        int order = setup.get(Arg.ORDER);
        boolean hasShmemCounter = events.hasCounterForOrder(order, "shmem_alloc");
        boolean enablesOnlyPmdOrder = order >= pmdOrder && !setup.has(Arg.SMALLER);
        return hasShmemCounter || enablesOnlyPmdOrder;
    }

    private void checkFolios(EventCounts events, int pmdOrder) {
        int order = setup.get(Arg.ORDER);
        IntPredicate wasAllocated = folioOrder -> hasAllocatedFolio(events, folioOrder, pmdOrder);
        // The setting SMALLER also enables the orders below the given order.
        BooleanSupplier smallerWasAllocated = () -> IntStream.range(1, order).anyMatch(wasAllocated);
        // If a test fills a shmem file, its author expects the large folios in that file.
        boolean fillsShmemFile = !setup.has(Arg.FILE) && hasCallOf(FILLING_THE_FILE);
        if (order < pmdOrder && fillsShmemFile) {
            markIneffectiveUnless(
                    Arg.ORDER,
                    () -> events.happenedAtOrder(order, "shmem_alloc"),
                    "the file got no such folio. Linux applies the size to a fault, and not to fallocate or file.write");
        }
        markIneffectiveUnless(
                Arg.ORDER,
                () -> wasAllocated.test(order) || (setup.has(Arg.SMALLER) && smallerWasAllocated.getAsBoolean()),
                "no anonymous or shmem folio had that order");
        markIneffectiveUnless(Arg.SMALLER, smallerWasAllocated, "no large folio had a smaller order");
    }

    /** vmstat counts PMD-sized folios, and sysfs the others. */
    private static boolean hasAllocatedFolio(EventCounts events, int order, int pmdOrder) {
        if (order == pmdOrder) {
            return events.happenedInVmstat(
                    "thp_fault_alloc", "thp_file_alloc", "thp_collapse_alloc", "thp_zero_page_alloc");
        }
        return events.happenedAtOrder(order, "anon_fault_alloc", "shmem_alloc", "swpin");
    }

    /** A setting at its default is never marked. Of several reasons, the first is kept. */
    private void markIneffectiveUnless(Arg setting, BooleanSupplier hadEffect, String reason) {
        if (setup.has(setting) && !hadEffect.getAsBoolean()) {
            reasonsBySetting.putIfAbsent(setting, reason);
        }
    }

    private boolean hasCallOf(Set<CallType> types) {
        return program.calls().stream().anyMatch(call -> types.contains(call.type()));
    }
}
