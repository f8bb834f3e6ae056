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
 * Measures what a call of a litmus test has cost or changed, such as its page faults or a vmstat counter; see
 * {@link CallMeasure}. Calls are numbered from 1.
 *
 * <p>Some measures are in the trace of the run. The others need a reading before the call and one after it. A reading
 * takes time and drains the LRU batches, which would change the later calls. Runs repeat exactly, so each reading gets
 * a run of its own: the program up to that point, followed by an {@code observe} call.
 */
final class Measurement {
    private final Worker worker;
    private final Program program;
    private final Trace trace;
    private final Map<Program, Map<String, Long>> readings = new HashMap<>();

    Measurement(Worker worker, Program program, Trace trace) {
        this.worker = worker;
        this.program = program;
        this.trace = trace;
    }

    /**
     * Returns one measure of a call, or {@link RunOutcome#UNKNOWN}.
     *
     * @param name the name of the counter, for the measures that read a counter
     */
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
            case THP ->
                counterChange(call, "thp", new Sizes(worker.kernels().features().pageSize()).resolveCounterName(name));
        };
    }

    private String cost(int call, ToLongFunction<Trace.Cost> count) {
        Trace.Cost cost = trace.cost(call);
        return cost == null ? RunOutcome.UNKNOWN : Long.toString(count.applyAsLong(cost));
    }

    /**
     * Counts the pages of the call's range that had content, and have another page frame after it. The count is unknown
     * if a page was in swap, since it had no frame to compare with.
     */
    private String countCopiedPages(int call) {
        Call measured = program.calls().get(call - 1);
        Call observe = AddressSpace.on(Call.of(CallType.OBSERVE).with(Arg.VIEW, "each"), measured.range());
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

    private List<ObservedPage> pagesAfter(int calls, Call observe) {
        Program reading = program.firstCalls(calls).followedBy(List.of(observe));
        return ObservedPage.of(reading, run(reading), calls + 1);
    }

    private Trace run(Program reading) {
        Outcome outcome = worker.tested().runner().run(reading);
        worker.reportFailures(/* earlier= */ List.of(), outcome, /* theirs= */ null);
        return outcome.trace();
    }

    /** Returns by how much a call has changed a counter of an {@link Arg#VIEW}. */
    private String counterChange(int call, String view, String counter) {
        Call observe = findObserveCall(call, view);
        if (observe == null) {
            return RunOutcome.UNKNOWN;
        }
        Long before = readAfter(call - 1, observe).get(counter);
        Long after = readAfter(call, observe).get(counter);
        return before == null || after == null ? RunOutcome.UNKNOWN : Long.toString(after - before);
    }

    /** A call that reads a view: in the measured process or, if that exits, in another. Null if none is left. */
    private @Nullable Call findObserveCall(int call, String view) {
        int caller = program.calls().get(call - 1).mm();
        for (int i = 0; i < Memory.PROCESSES; i++) {
            Call observe = Call.of(CallType.OBSERVE).with(Arg.VIEW, view).with(Arg.MM, (caller + i) % Memory.PROCESSES);
            Program reading = program.firstCalls(call).followedBy(List.of(observe));
            // Drop the calls that the specification does not define, such as calls by a dead process.
            if (reading.equals(reading.withoutUndefinedCalls())) {
                return observe;
            }
        }
        return null;
    }

    /** Returns the counters that {@code observe} reads after the first {@code calls} calls of the program. */
    private Map<String, Long> readAfter(int calls, Call observe) {
        return readings.computeIfAbsent(
                program.firstCalls(calls).followedBy(List.of(observe)),
                reading -> ObservedCounters.parse(run(reading).text(calls + 1)));
    }
}
