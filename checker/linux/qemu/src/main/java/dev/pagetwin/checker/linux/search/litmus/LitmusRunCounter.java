package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.litmus.Variant;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Counts one run of a {@link Schedules} job in the worker's statistics. */
record LitmusRunCounter(Worker worker, Variant variant, boolean sweepsDelay) {
    void countRun(Trace trace) {
        worker.count(Counter.LITMUS_RUNS, 1);
        for (int callNumber : variant.callNumbers()) {
            Trace.Completion completion = trace.completion(callNumber);
            if (completion != null && completion.injected()) {
                worker.count(Counter.INJECTED, 1);
            }
            boolean beginsRace = variant.program().calls().get(callNumber - 1).has(Arg.RACE);
            // In a sweep, only the race whose delay varies counts as a schedule.
            if (beginsRace && (!sweepsDelay || callNumber == variant.sweptDelayCall() + 1)) {
                countSchedule(completion, trace.completion(callNumber + 1));
            }
        }
    }

    private void countSchedule(Trace.@Nullable Completion first, Trace.@Nullable Completion second) {
        worker.count(Counter.SCHEDULES, 1);
        if (variant.program().setup().get(Arg.CPUS) > 1) {
            worker.count(Counter.ON_TWO_CPUS, 1);
        }
        if (first != null && second != null && first.wasRunningAtStartOf(second)) {
            worker.count(Counter.OVERLAPPED, 1);
        }
    }

    void noteIndirectResults(Program program, Trace trace) {
        noteIndirectResult(program.setup(), trace.completion(0));
        for (int callNumber : variant.callNumbers()) {
            noteIndirectResult(program.calls().get(callNumber - 1), trace.completion(callNumber));
        }
    }

    private void noteIndirectResult(Call call, Trace.@Nullable Completion completion) {
        String note = completion == null ? null : completion.describeDetours(call.type());
        if (note != null) {
            worker.count(CounterGroup.NOTED_ANSWER, note, 1);
        }
    }
}
