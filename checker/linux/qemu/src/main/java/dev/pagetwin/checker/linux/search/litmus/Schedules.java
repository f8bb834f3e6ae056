package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.litmus.NamedFacts;
import dev.pagetwin.checker.litmus.Variant;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** A job that runs one program of a litmus test: once for each of the {@code delays}, or as it is if there are none. */
record Schedules(Variant variant, List<Integer> delays, NamedFacts facts) implements Job {
    /** One bug makes many neighbouring delays fail, so a job ends after this many failures. */
    private static final int MAX_FAILURES = 3;

    @Override
    public void run(Worker worker) {
        List<Program> programs =
                variesDelay() ? delays.stream().map(variant::withDelay).toList() : List.of(variant.program());
        LitmusRunCounter counter = new LitmusRunCounter(worker, variant, variesDelay());
        // The index of the preempted call is also the count of the calls before it.
        int callsAtSnapshot = variesDelay() ? variant.sweptDelayCall() : 0;
        AnswerRecorder answers = new AnswerRecorder(worker, variant, facts, callsAtSnapshot);
        for (int i = 0; i < programs.size() && !worker.shouldStop(); i++) {
            Program program = programs.get(i);
            Outcome outcome = variesDelay() ? runFromSnapshot(worker, program) : runFromStart(worker, program);
            reportFailures(worker, outcome);
            counter.countRun(outcome.trace());
            boolean ranToEnd = outcome.failure() == null && outcome.whyAbandoned() == null;
            if (ranToEnd && needsSettledRun(program)) {
                program = new Program(program.setup().with(Arg.SETTLED, true), program.calls());
                outcome = worker.runAndCountChecks(program);
                reportFailures(worker, outcome);
            }
            answers.add(program, outcome);
            counter.noteIndirectResults(program, outcome.trace());
            if (shouldEndEarly(worker, outcome)) {
                worker.count(CounterGroup.NO_OUTCOME, "were left out after a failure", programs.size() - i - 1);
                return;
            }
        }
    }

    private boolean variesDelay() {
        return !delays.isEmpty();
    }

    /** All delays share the calls before the race, so each run starts from a snapshot taken after those calls. */
    private Outcome runFromSnapshot(Worker worker, Program program) {
        return worker.tested().run(variant.callsBeforeSweptDelay(), program);
    }

    private static Outcome runFromStart(Worker worker, Program program) {
        Outcome outcome = worker.runAndCountChecks(program);
        worker.checkForRegression(outcome);
        return outcome;
    }

    private static void reportFailures(Worker worker, Outcome outcome) {
        worker.reportFailures(/* earlier= */ List.of(), outcome, /* theirs= */ null);
    }

    /**
     * {@link Arg#SETTLED} finishes I/O and drains the LRU batches between calls, so that the answer can be compared
     * with the model. The first run leaves that work pending, since a bug may depend on it. Tests about timing get no
     * second run. The decision must not depend on which values a test shows or measures.
     */
    private boolean needsSettledRun(Program program) {
        return variant.hasOutcome()
                && Stream.of(Arg.RACE, Arg.KILL, Arg.SLOW_IO, Arg.SETTLED).noneMatch(program::uses);
    }

    private static boolean shouldEndEarly(Worker worker, Outcome outcome) {
        // A stalled guest costs seconds, and the user is told only when the job ends.
        boolean hasStalled = outcome.trace().end() == Trace.End.STALLED;
        return hasStalled || worker.result().failures().size() >= MAX_FAILURES;
    }

    /** Counts one run of a {@link Schedules} job in the worker's statistics. */
    private record LitmusRunCounter(Worker worker, Variant variant, boolean sweepsDelay) {
        void countRun(Trace trace) {
            worker.count(Counter.LITMUS_RUNS, 1);
            for (int callNumber : variant.callNumbers()) {
                Trace.Completion completion = trace.completion(callNumber);
                if (completion != null && completion.injected()) {
                    worker.count(Counter.INJECTED, 1);
                }
                boolean beginsRace =
                        variant.program().calls().get(callNumber - 1).has(Arg.RACE);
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
}
