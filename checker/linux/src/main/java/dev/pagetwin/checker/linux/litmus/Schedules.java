package dev.pagetwin.checker.linux.litmus;

import dev.pagetwin.checker.linux.observe.Answer;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.linux.vm.Trace;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.Program;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Runs a variant with each of some delays, or once as it is if there are none. */
record Schedules(Variant variant, List<Integer> delays) implements Job {

    /** A bug fails many neighbouring schedules, and each stall costs seconds. */
    private static final int MAX_FAILURES = 3;

    @Override
    public void run(Worker worker) {
        BitSet ran = new BitSet();
        Map<Answer, Integer> places = new HashMap<>();
        List<JobResult.Answered> answers = worker.result().answers();
        List<Program> programs = delays.isEmpty()
                ? List.of(variant.program())
                : delays.stream().map(variant::at).toList();
        for (Program program : programs) {
            if (worker.requested() || worker.result().failures().size() >= MAX_FAILURES) {
                worker.count(CounterGroup.NO_OUTCOME, "were left out after a failure", worker.requested() ? 0 : 1);
                continue;
            }
            Outcome outcome =
                    delays.isEmpty() ? whole(worker, program) : worker.tested().run(variant.path(), program);
            worker.report(List.of(), outcome, null);
            count(worker, outcome);
            if (outcome.failure() != null || outcome.abandoned() != null) {
                worker.count(
                        CounterGroup.NO_OUTCOME,
                        (outcome.failure() != null ? "failed" : "ended early: " + outcome.abandoned()),
                        1);
                continue;
            }
            Answer answer = Answer.of(program, outcome.trace(), variant.numbers());
            Integer place = places.putIfAbsent(answer, answers.size());
            if (outcome.trace().addCoverageTo(ran) || place == null) {
                answers.add(new JobResult.Answered(
                        program,
                        answer,
                        1,
                        outcome.trace()
                                .code(variant.preempted() + 1, program.calls().size())));
            } else {
                answers.set(place, answers.get(place).plus(1));
            }
        }
    }

    private static Outcome whole(Worker worker, Program program) {
        Outcome outcome = worker.runWhole(program);
        worker.compare(outcome);
        return outcome;
    }

    private void count(Worker worker, Outcome outcome) {
        worker.count(Counter.LITMUS_RUNS, 1);
        for (int number : variant.numbers()) {
            Call call = variant.program().calls().get(number - 1);
            Trace.Completion one = outcome.trace().completion(number);
            Trace.Completion two = outcome.trace().completion(number + 1);
            worker.count(Counter.INJECTED, one != null && one.injected() ? 1 : 0);
            if (call.has(Arg.RACE) && (delays.isEmpty() || number == variant.preempted() + 1)) {
                worker.count(Counter.SCHEDULES, 1);
                worker.count(Counter.ON_TWO_CPUS, variant.program().setup().get(Arg.CPUS) - 1);
                worker.count(Counter.OVERLAPPED, one != null && two != null && one.overlaps(two) ? 1 : 0);
            }
        }
    }
}
