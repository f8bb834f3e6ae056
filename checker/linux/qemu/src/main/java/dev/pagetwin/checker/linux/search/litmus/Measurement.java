package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.linux.guest.observe.ObservedCounters;
import dev.pagetwin.checker.linux.guest.observe.ObservedPage;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.linux.search.state.AddressSpace;
import dev.pagetwin.checker.litmus.CallMeasure;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.Sizes;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Memory;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Measures what one call, numbered from 1, has cost or changed. A reading takes time and drains the LRU batches, which
 * would change the later calls. The guest is deterministic, so each reading has a run of its own.
 */
final class Measurement {
    /** The default view reports only three pages of a range. */
    private static final String VIEW_OF_EACH_PAGE = "each";

    private final Worker worker;
    private final Program program;
    private final Trace trace;
    private final Map<Program, Map<String, Long>> readings = new HashMap<>();

    Measurement(Worker worker, Program program, Trace trace) {
        this.worker = worker;
        this.program = program;
        this.trace = trace;
    }

    String value(CallMeasure measure, String name, int call) {
        return switch (measure) {
            case FAULTS -> cost(call, Trace.Cost::faults);
            case COPIES -> countCopiedPages(call);
            case TLBI -> cost(call, Trace.Cost::invalidations);
            case LOCAL_TLBI -> cost(call, Trace.Cost::localInvalidations);
            case BROADCAST_TLBI -> cost(call, cost -> cost.invalidations() - cost.localInvalidations());
            case INSTRUCTIONS -> cost(call, Trace.Cost::instructions);
            case VMSTAT -> counterChange(call, "system", name);
            case SMAPS -> counterChange(call, "process", name);
            case THP -> {
                // The name of a THP counter includes a folio size, which may depend on the kernel's page size.
                Sizes sizes = new Sizes(worker.kernels().features().pageSize());
                yield counterChange(call, "thp", sizes.resolveCounterName(name));
            }
        };
    }

    private String cost(int call, ToLongFunction<Trace.Cost> count) {
        Trace.Cost cost = trace.cost(call);
        return cost == null ? RunOutcome.UNKNOWN : Long.toString(count.applyAsLong(cost));
    }

    /**
     * The pages that had content, and have another frame after the call. Unknown if one was in swap, without a frame.
     */
    private String countCopiedPages(int call) {
        Call measured = program.calls().get(call - 1);
        Call observeEachPage = Call.of(CallType.OBSERVE).with(Arg.VIEW, VIEW_OF_EACH_PAGE);
        Call observe = AddressSpace.callOnRange(observeEachPage, measured.range());
        List<ObservedPage> before = pagesAfter(call - 1, observe);
        List<ObservedPage> after = pagesAfter(call, observe);
        if (before.isEmpty() || before.size() != after.size()) {
            return RunOutcome.UNKNOWN;
        }
        int copies = 0;
        for (int i = 0; i < before.size(); i++) {
            ObservedPage page = before.get(i);
            // A negative order means that the kernel reports nothing about the page.
            if (page.hasSwapEntry() || page.order() < 0) {
                return RunOutcome.UNKNOWN;
            }
            boolean hadContent = page.state().has("present") && !page.state().has("zero");
            if (hadContent && page.frameOrSwapEntry() != after.get(i).frameOrSwapEntry()) {
                copies++;
            }
        }
        return Integer.toString(copies);
    }

    /** Call 0 means before the first call. */
    private List<ObservedPage> pagesAfter(int call, Call observe) {
        Program reading = readingAfter(call, observe);
        int observeNumber = call + 1;
        return ObservedPage.of(reading, run(reading), observeNumber);
    }

    private Program readingAfter(int call, Call observe) {
        return program.firstCalls(call).followedBy(List.of(observe));
    }

    private Trace run(Program reading) {
        Outcome outcome = worker.tested().forgetPrefixAndGetRunner().run(reading);
        worker.reportFailuresOf(outcome);
        return outcome.trace();
    }

    private String counterChange(int call, String view, String counter) {
        Call observe = findObserveCall(call, view);
        if (observe == null) {
            return RunOutcome.UNKNOWN;
        }
        Long before = readAfter(call - 1, observe).get(counter);
        Long after = readAfter(call, observe).get(counter);
        return before == null || after == null ? RunOutcome.UNKNOWN : Long.toString(after - before);
    }

    /** Runs in the same process or, if that has exited, in the next live one. Null if none is alive. */
    private @Nullable Call findObserveCall(int call, String view) {
        int caller = program.calls().get(call - 1).mm();
        for (int i = 0; i < Memory.PROCESSES; i++) {
            int process = (caller + i) % Memory.PROCESSES;
            Call observe = Call.of(CallType.OBSERVE).with(Arg.VIEW, view).with(Arg.MM, process);
            if (hasOnlyPossibleCalls(readingAfter(call, observe))) {
                return observe;
            }
        }
        return null;
    }

    /** A call by a process that has exited is undefined. */
    private static boolean hasOnlyPossibleCalls(Program reading) {
        return reading.equals(reading.withoutUndefinedCalls());
    }

    /** Call 0 means before the first call. */
    private Map<String, Long> readAfter(int call, Call observe) {
        int observeNumber = call + 1;
        return readings.computeIfAbsent(
                readingAfter(call, observe),
                reading -> ObservedCounters.parse(run(reading).observedText(observeNumber)));
    }
}
