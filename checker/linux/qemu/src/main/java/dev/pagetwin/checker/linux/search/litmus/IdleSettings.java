package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.linux.guest.observe.EventCounts;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.litmus.Column;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.Variant;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * Warns about settings of a litmus test that had no effect, which are called <em>idle</em> here. For example, a test
 * with {@code zswap=yes} in which zswap stores no page still passes, but has not tested what its author meant. The
 * settings are the arguments of the program's <em>setup</em> line; {@code setup.has(arg)} means that one is not at its
 * default.
 *
 * <p>An instance examines one program. Some settings are judged by the program's calls alone. For the others, the
 * program runs again, and the kernel's event counters are read after it.
 *
 * <p>A test expands into <em>cases</em>, one for each choice of its parameters. The keyword {@code any} marks
 * parameters whose value should not matter, and cases that differ only in those parameters form a <em>family</em>. A
 * setting is reported only if it was idle in every sampled run of a family.
 */
public final class IdleSettings {
    /** The calls that show that a test means to swap. */
    private static final Set<CallType> PAGING_OUT = EnumSet.of(CallType.PAGEOUT, CallType.PROCESS_MADVISE);

    private static final Set<CallType> FILLING_THE_FILE = EnumSet.of(CallType.FALLOCATE, CallType.FILE_WRITE);
    /** The settings whose effect only the kernel's event counters can show. */
    private static final List<Arg> JUDGED_BY_COUNTERS =
            List.of(Arg.ORDER, Arg.ZSWAP, Arg.MGLRU, Arg.READAHEAD, Arg.LIMIT, Arg.SLOW_IO, Arg.IO_ERRORS);

    private final Program program;
    private final Call setup;

    /** The idle settings found so far, each with the reason. */
    private final Map<Arg, String> reasons = new EnumMap<>(Arg.class);

    private IdleSettings(Program program) {
        this.program = program;
        this.setup = program.setup();
    }

    /**
     * Returns one sentence for each idle setting of a test. The sentence names the affected cases, unless the setting
     * was idle in all cases.
     *
     * @param column the results of the test on the kernel that {@code runner} runs
     * @throws Runner.Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public static List<String> of(Litmus test, Column column, Runner runner) {
        boolean namesSwap = test.namesSwap();
        Map<String, List<Litmus.Case>> casesByStatement = new LinkedHashMap<>();
        Collection<List<Litmus.Case>> families = Litmus.families(test.cases());
        for (List<Litmus.Case> family : families) {
            Litmus.Case testCase = family.get(0);
            // A family with missing runs is not judged, since the setting might have had an effect in one of those
            // runs.
            if (family.stream().allMatch(column::isComplete)) {
                Set<Program> programs = new LinkedHashSet<>();
                family.forEach(choice -> programs.addAll(sampleRuns(choice, column)));
                idleInEveryRun(programs, namesSwap, runner).forEach((setting, reason) -> {
                    String statement = describe(setting, reason, testCase, namesSwap);
                    casesByStatement
                            .computeIfAbsent(statement, absent -> new ArrayList<>())
                            .add(testCase);
                });
            }
        }
        List<String> statements = new ArrayList<>();
        casesByStatement.forEach((statement, cases) -> {
            boolean holdsForAll = cases.size() == families.size();
            statements.add(holdsForAll ? statement : "for " + test.describeValues(cases) + ", " + statement);
        });
        return statements;
    }

    /**
     * Returns the warning about one setting.
     *
     * <p>A test that does not name a swap device gets one by default. The user has then written no {@code swap=}, so
     * the warning about swap gives only the reason.
     */
    private static String describe(Arg setting, String reason, Litmus.Case testCase, boolean namesSwap) {
        String value = setting.text(testCase.program().setup().get(setting));
        boolean isWritten = setting != Arg.SWAP || namesSwap;
        return isWritten ? setting.text() + "=" + value + " had no effect: " + reason : reason;
    }

    /**
     * Returns the programs to examine for a case. For each distinct result of the case, a tally holds the program of
     * the first run with that result. A race or an injected failure may have cut those runs short, so the case's
     * program without races and injected failures is added.
     */
    private static Set<Program> sampleRuns(Litmus.Case testCase, Column column) {
        Set<Program> programs = new LinkedHashSet<>();
        column.runsOf(testCase).tallies().values().forEach(tally -> programs.add(tally.program()));
        if (!programs.isEmpty()) {
            programs.add(Variant.inSequence(testCase.program().map(call -> call.with(Arg.FAIL_NTH, 0))));
        }
        return programs;
    }

    /** Returns the settings that were idle in each of the programs, with the reasons from the first. */
    private static Map<Arg, String> idleInEveryRun(Set<Program> programs, boolean namesSwap, Runner runner) {
        // The intersection over the programs so far; null before the first program.
        Map<Arg, String> idleSoFar = null;
        for (Program program : programs) {
            Map<Arg, String> idle = new IdleSettings(program).findIdleSettings(namesSwap, runner);
            if (idleSoFar == null) {
                idleSoFar = idle;
            }
            idleSoFar.keySet().retainAll(idle.keySet());
            if (idleSoFar.isEmpty()) {
                break;
            }
        }
        return idleSoFar == null ? Map.of() : idleSoFar;
    }

    /**
     * Returns the idle settings of this program, each with the reason.
     *
     * @param namesSwap whether the test names a swap device itself
     */
    private Map<Arg, String> findIdleSettings(boolean namesSwap, Runner runner) {
        checkCalls();
        // Paging out should reach the swap device, unless zswap takes the pages or they belong to a file on a disk.
        boolean pagesOutToDevice = hasCallOf(PAGING_OUT) && !setup.has(Arg.ZSWAP) && !setup.has(Arg.FILE);
        boolean meansToSwap = namesSwap || pagesOutToDevice;
        boolean needsCounters = meansToSwap || JUDGED_BY_COUNTERS.stream().anyMatch(setup::has);

        if (needsCounters && !runner.run(program).crashed()) {
            EventCounts events = new EventCounts(runner.vm());
            // This kernel has no event counters, so nothing more can be judged.
            if (!events.areCounted()) {
                return reasons;
            }
            checkReclaim(events, meansToSwap);
            if (setup.has(Arg.ORDER)) {
                int ptesPerTable = runner.vm().pageSize() / Long.BYTES;
                int pmdOrder = Integer.numberOfTrailingZeros(ptesPerTable);
                checkFolios(events, pmdOrder);
            }
        }
        return reasons;
    }

    /** Checks the settings that have an effect only with certain calls or other settings. */
    private void checkCalls() {
        for (Arg setting : List.of(Arg.FILE, Arg.ORIGIN, Arg.SEALED)) {
            markIdleUnless(
                    setting, () -> program.calls().stream().anyMatch(IdleSettings::usesFile), "no call uses the file");
        }
        for (Arg setting : List.of(Arg.HANDLER, Arg.TRACKING)) {
            markIdleUnless(setting, () -> hasCallOf(Set.of(CallType.UFFD_REGISTER)), "no call is uffd.register");
        }
        markIdleUnless(Arg.CPUS, () -> program.uses(Arg.RACE) || program.uses(Arg.ACROSS), "no call has race=");
        markIdleUnless(Arg.IO_ERRORS, () -> program.uses(Arg.FAIL_NTH), "no call has fail-nth=");
        markIdleUnless(Arg.POOL, () -> setup.has(Arg.HUGETLB), "it needs hugetlb=");
        markIdleUnless(Arg.SMALLER, () -> setup.has(Arg.ORDER), "it needs order=");
    }

    /** Whether a call maps, reads, writes or observes the program's file. */
    static boolean usesFile(Call call) {
        if (call.type() == CallType.MMAP) {
            return call.is(Arg.MAP, "shared") || call.is(Arg.MAP, "private");
        }
        return call.type().takes(Arg.OFF) || call.type().text().startsWith("file.") || call.is(Arg.VIEW, "file");
    }

    /** Checks the settings of swap and reclaim against the kernel's counters. */
    private void checkReclaim(EventCounts events, boolean meansToSwap) {
        // inVmstat() tells whether any of the named counters of /proc/vmstat has counted an event.
        BooleanSupplier swapped = () -> events.inVmstat("pswpout", "pswpin");
        if (meansToSwap && !swapped.getAsBoolean()) {
            reasons.put(Arg.SWAP, "the swap device saw no I/O" + whyNoIo(events));
        }
        // SLOW_IO slows only asynchronous I/O: that of a file on a disk, or of a swap device that is not in RAM.
        boolean synchronous = setup.is(Arg.SWAP, "zram") || setup.is(Arg.SWAP, "brd") || setup.is(Arg.SWAP, "one-slot");
        markIdleUnless(
                Arg.SLOW_IO,
                () -> setup.has(Arg.FILE) || (!synchronous && swapped.getAsBoolean()),
                "no I/O was asynchronous");
        markIdleUnless(Arg.IO_ERRORS, swapped, "the swap device saw no I/O");
        markIdleUnless(Arg.ZSWAP, () -> events.inVmstat("zswpout"), "zswap stored no page");
        markIdleUnless(Arg.LIMIT, events::reachedLimit, "the cgroup never reached it");
        markIdleUnless(Arg.MGLRU, () -> events.inVmstat("pgscan_anon", "pgscan_file"), "reclaim scanned no LRU list");
        if (setup.is(Arg.READAHEAD, "cluster")) {
            markIdleUnless(Arg.READAHEAD, () -> events.inVmstat("swap_ra"), "no page was read ahead");
        } else {
            markIdleUnless(
                    Arg.READAHEAD, () -> events.inVmstat("pswpin", "zswpin", "swpin_zero"), "no page was swapped in");
        }
    }

    /** Returns the end of the sentence that the swap device saw no I/O: the cause, if the counters show one. */
    private static String whyNoIo(EventCounts events) {
        if (events.inVmstat("swpout_zero")) {
            return ". Linux writes no page of zeros, even with tags, so store data first";
        }
        return events.inVmstat("zswpout") ? ", since zswap kept the pages" : "";
    }

    /** Checks that the kernel has allocated folios of the orders that the setup enables. */
    private void checkFolios(EventCounts events, int pmdOrder) {
        int order = setup.get(Arg.ORDER);
        IntPredicate wasAllocated = folioOrder -> hasAllocatedFolio(events, folioOrder, pmdOrder);
        // The setting SMALLER also enables the orders below the given order.
        BooleanSupplier smallerWasAllocated = () -> IntStream.range(1, order).anyMatch(wasAllocated);
        // The kernel has the per-order counter shmem_alloc since Linux 6.11. Without it, the counters cannot tell
        // whether a folio smaller than a PMD was allocated, so a setting that asks for one is not judged.
        if (!events.counts(order, "shmem_alloc") && (order < pmdOrder || setup.has(Arg.SMALLER))) {
            return;
        }
        // Without FILE, the program's file is shmem. A test that fills the file means the file to get the large folios.
        // forOrder() tells whether a counter of this order in sysfs has counted an event.
        if (order < pmdOrder && !setup.has(Arg.FILE) && hasCallOf(FILLING_THE_FILE)) {
            markIdleUnless(
                    Arg.ORDER,
                    () -> events.forOrder(order, "shmem_alloc"),
                    "the file got no such folio. Linux applies the size to a fault, and not to fallocate or file.write");
        }
        markIdleUnless(
                Arg.ORDER,
                () -> wasAllocated.test(order) || (setup.has(Arg.SMALLER) && smallerWasAllocated.getAsBoolean()),
                "no anonymous or shmem folio had that order");
        markIdleUnless(Arg.SMALLER, smallerWasAllocated, "no large folio had a smaller order");
    }

    /** Whether the kernel has allocated a folio of an order. vmstat counts PMD-sized folios, and sysfs the others. */
    private static boolean hasAllocatedFolio(EventCounts events, int order, int pmdOrder) {
        if (order == pmdOrder) {
            return events.inVmstat("thp_fault_alloc", "thp_file_alloc", "thp_collapse_alloc", "thp_zero_page_alloc");
        }
        return events.forOrder(order, "anon_fault_alloc", "shmem_alloc", "swpin");
    }

    /**
     * Records a setting as idle, unless it is at its default or {@code hadEffect} is true. If the setting is idle for
     * several reasons, the first reason is kept.
     */
    private void markIdleUnless(Arg setting, BooleanSupplier hadEffect, String reason) {
        if (setup.has(setting) && !hadEffect.getAsBoolean()) {
            reasons.putIfAbsent(setting, reason);
        }
    }

    private boolean hasCallOf(Set<CallType> types) {
        return program.calls().stream().anyMatch(call -> types.contains(call.type()));
    }
}
