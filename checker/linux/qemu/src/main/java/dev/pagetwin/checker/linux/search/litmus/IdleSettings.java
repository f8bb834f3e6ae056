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
 * Finds the settings of a {@code setup} that had no effect on one run. A test that misses what it is about still
 * passes.
 */
public final class IdleSettings {
    private static final Set<CallType> PAGING_OUT = EnumSet.of(CallType.PAGEOUT, CallType.PROCESS_MADVISE);
    private static final Set<CallType> FILLING_THE_FILE = EnumSet.of(CallType.FALLOCATE, CallType.FILE_WRITE);
    private static final List<Arg> JUDGED_BY_COUNTERS =
            List.of(Arg.ORDER, Arg.ZSWAP, Arg.MGLRU, Arg.READAHEAD, Arg.LIMIT, Arg.SLOW_IO, Arg.IO_ERRORS);

    private final Program program;
    private final Call setup;
    private final Map<Arg, String> reasons = new EnumMap<>(Arg.class);

    private IdleSettings(Program program) {
        this.program = program;
        this.setup = program.setup();
    }

    /**
     * A statement for each setting that had no effect on any outcome of some cases, whatever {@code any} chose.
     * Runs are repeated, to read the kernel's counters after it.
     *
     * @throws Runner.Crash if the kernel crashes before any call
     * @throws GuestException if QEMU fails
     */
    public static List<String> of(Litmus test, Column column, Runner runner) {
        boolean namesSwap = test.namesSwap();
        Map<String, List<Litmus.Case>> casesByStatement = new LinkedHashMap<>();
        Collection<List<Litmus.Case>> families = Litmus.families(test.cases());
        for (List<Litmus.Case> family : families) {
            Litmus.Case testCase = family.get(0);
            if (family.stream().allMatch(column::isComplete)) {
                Set<Program> programs = new LinkedHashSet<>();
                family.forEach(choice -> programs.addAll(samples(choice, column)));
                inEachRun(programs, namesSwap, runner).forEach((setting, reason) -> {
                    String value = setting.text(testCase.program().setup().get(setting));
                    boolean isWritten = setting != Arg.SWAP || namesSwap;
                    String statement = isWritten ? setting.text() + "=" + value + " had no effect: " + reason : reason;
                    casesByStatement
                            .computeIfAbsent(statement, absent -> new ArrayList<>())
                            .add(testCase);
                });
            }
        }
        List<String> statements = new ArrayList<>();
        casesByStatement.forEach((statement, cases) -> statements.add(
                cases.size() == families.size() ? statement : "for " + test.describeValues(cases) + ", " + statement));
        return statements;
    }

    /** A run of each outcome, and the case in sequence: the first run of an outcome may be one that was cut short. */
    private static Set<Program> samples(Litmus.Case testCase, Column column) {
        Set<Program> programs = new LinkedHashSet<>();
        column.runsOf(testCase).tallies().values().forEach(tally -> programs.add(tally.program()));
        if (!programs.isEmpty()) {
            programs.add(Variant.inSequence(testCase.program().map(call -> call.with(Arg.FAIL_NTH, 0))));
        }
        return programs;
    }

    private static Map<Arg, String> inEachRun(Set<Program> programs, boolean namesSwap, Runner runner) {
        Map<Arg, String> common = null;
        for (Program program : programs) {
            Map<Arg, String> idle = new IdleSettings(program).find(namesSwap, runner);
            if (common == null) {
                common = idle;
            }
            common.keySet().retainAll(idle.keySet());
            if (common.isEmpty()) {
                break;
            }
        }
        return common == null ? Map.of() : common;
    }

    private Map<Arg, String> find(boolean namesSwap, Runner runner) {
        checkCalls();
        boolean meansToSwap = namesSwap || makes(PAGING_OUT) && !setup.has(Arg.ZSWAP) && !setup.has(Arg.FILE);
        boolean needsCounters = meansToSwap || JUDGED_BY_COUNTERS.stream().anyMatch(setup::has);

        if (needsCounters && !runner.run(program).crashed()) {
            EventCounts events = new EventCounts(runner.vm());
            if (!events.areCounted()) {
                return reasons;
            }
            checkReclaim(events, meansToSwap);
            if (setup.has(Arg.ORDER)) {
                checkFolios(events, Integer.numberOfTrailingZeros(runner.vm().pageSize() / Long.BYTES));
            }
        }
        return reasons;
    }

    private void checkCalls() {
        for (Arg setting : List.of(Arg.FILE, Arg.ORIGIN, Arg.SEALED)) {
            need(setting, () -> program.calls().stream().anyMatch(IdleSettings::usesFile), "no call uses the file");
        }
        for (Arg setting : List.of(Arg.HANDLER, Arg.TRACKING)) {
            need(setting, () -> makes(Set.of(CallType.UFFD_REGISTER)), "no call is uffd.register");
        }
        need(Arg.CPUS, () -> program.uses(Arg.RACE) || program.uses(Arg.ACROSS), "no call has race=");
        need(Arg.IO_ERRORS, () -> program.uses(Arg.FAIL_NTH), "no call has fail-nth=");
        need(Arg.POOL, () -> setup.has(Arg.HUGETLB), "it needs hugetlb=");
        need(Arg.SMALLER, () -> setup.has(Arg.ORDER), "it needs order=");
    }

    static boolean usesFile(Call call) {
        if (call.type() == CallType.MMAP) {
            return call.is(Arg.MAP, "shared") || call.is(Arg.MAP, "private");
        }
        return call.type().takes(Arg.OFF) || call.type().text().startsWith("file.") || call.is(Arg.VIEW, "file");
    }

    private void checkReclaim(EventCounts events, boolean meansToSwap) {
        BooleanSupplier swapped = () -> events.inVmstat("pswpout", "pswpin");
        if (meansToSwap && !swapped.getAsBoolean()) {
            reasons.put(Arg.SWAP, "the swap device saw no I/O" + whyNoIo(events));
        }
        boolean synchronous = setup.is(Arg.SWAP, "zram") || setup.is(Arg.SWAP, "brd") || setup.is(Arg.SWAP, "one-slot");
        need(
                Arg.SLOW_IO,
                () -> setup.has(Arg.FILE) || !synchronous && swapped.getAsBoolean(),
                "no I/O was asynchronous");
        need(Arg.IO_ERRORS, swapped, "the swap device saw no I/O");
        need(Arg.ZSWAP, () -> events.inVmstat("zswpout"), "zswap stored no page");
        need(Arg.LIMIT, events::reachedLimit, "the cgroup never reached it");
        need(Arg.MGLRU, () -> events.inVmstat("pgscan_anon", "pgscan_file"), "reclaim scanned no LRU list");
        if (setup.is(Arg.READAHEAD, "cluster")) {
            need(Arg.READAHEAD, () -> events.inVmstat("swap_ra"), "no page was read ahead");
        } else {
            need(Arg.READAHEAD, () -> events.inVmstat("pswpin", "zswpin", "swpin_zero"), "no page was swapped in");
        }
    }

    private static String whyNoIo(EventCounts events) {
        if (events.inVmstat("swpout_zero")) {
            return ". Linux writes no page of zeros, even with tags, so store data first";
        }
        return events.inVmstat("zswpout") ? ", since zswap kept the pages" : "";
    }

    private void checkFolios(EventCounts events, int pmdOrder) {
        int order = setup.get(Arg.ORDER);
        IntPredicate used = size -> size == pmdOrder
                ? events.inVmstat("thp_fault_alloc", "thp_file_alloc", "thp_collapse_alloc", "thp_zero_page_alloc")
                : events.forOrder(size, "anon_fault_alloc", "shmem_alloc", "swpin");
        // Before Linux 6.11 the counters cannot tell.
        if (!events.counts(order, "shmem_alloc") && (order < pmdOrder || setup.has(Arg.SMALLER))) {
            return;
        }
        if (order < pmdOrder && !setup.has(Arg.FILE) && makes(FILLING_THE_FILE)) {
            need(
                    Arg.ORDER,
                    () -> events.forOrder(order, "shmem_alloc"),
                    "the file got no such folio. Linux applies the size to a fault, and not to fallocate or file.write");
        }
        need(
                Arg.ORDER,
                () -> used.test(order)
                        || setup.has(Arg.SMALLER) && IntStream.range(1, order).anyMatch(used),
                "no anonymous or shmem folio had that order");
        need(Arg.SMALLER, () -> IntStream.range(1, order).anyMatch(used), "no large folio had a smaller order");
    }

    /** Notes the first reason why a setting that the setup has was idle. */
    private void need(Arg setting, BooleanSupplier effect, String reason) {
        if (setup.has(setting) && !effect.getAsBoolean()) {
            reasons.putIfAbsent(setting, reason);
        }
    }

    private boolean makes(Set<CallType> types) {
        return program.calls().stream().anyMatch(call -> types.contains(call.type()));
    }
}
