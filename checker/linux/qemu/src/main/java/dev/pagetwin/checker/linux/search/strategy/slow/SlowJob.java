package dev.pagetwin.checker.linux.search.strategy.slow;

import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.guest.calls.Promise;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.LeakCheck;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.List;

/** Runs slow programs that need a guest with more RAM. */
record SlowJob(SlowPath path, List<Program> programs, boolean checksLeaks) implements Job {
    static final Call HIBERNATE = Call.of(CallType.HIBERNATE);

    @Override
    public void run(Worker worker) {
        for (int i = 0; i < programs.size() && !worker.shouldStop(); i++) {
            Program program = programs.get(i);
            List<Outcome> outcomes = checksLeaks
                    ? LeakCheck.runAndCheck(worker, List.of(program))
                    : List.of(runWithoutLeakCheck(worker, program));
            outcomes.forEach(outcome -> compareAndCount(worker, outcome));
        }
    }

    /** The report lists hibernation as a {@link Promise}, so each resume counts as a test of it. */
    private void compareAndCount(Worker worker, Outcome outcome) {
        worker.checkForRegression(outcome);
        if (outcome.whyAbandoned() != null) {
            // It ended early for a reason that is no bug, such as a lack of memory.
            return;
        }
        boolean hibernates = outcome.program().calls().contains(HIBERNATE);
        boolean resumed = hibernates && hasResumed(outcome);
        worker.count(Counter.SLOW_PROGRAMS, 1);
        worker.count(CounterGroup.PROMISE, Feature.HIBERNATION.name(), resumed ? 1 : 0);
        if (hibernates) {
            worker.count(
                    CounterGroup.BROKEN_PROMISE,
                    Feature.HIBERNATION.name(),
                    outcome.failures().size());
        }
    }

    private static boolean hasResumed(Outcome outcome) {
        // Calls are numbered from 1.
        int callNumber = outcome.program().calls().indexOf(HIBERNATE) + 1;
        Trace.Completion hibernation = outcome.trace().completion(callNumber);
        return outcome.failure() == null
                && hibernation != null
                && hibernation.seen().result() == 0;
    }

    private static Outcome runWithoutLeakCheck(Worker worker, Program program) {
        Outcome outcome = worker.runAndCountChecks(program);
        worker.reportFailures(/* earlier= */ List.of(), outcome, /* theirs= */ null);
        return outcome;
    }
}
