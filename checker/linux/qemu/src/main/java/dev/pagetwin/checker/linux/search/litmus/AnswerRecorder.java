package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.linux.guest.observe.KernelAnswer;
import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.litmus.Fact;
import dev.pagetwin.checker.litmus.NamedFacts;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.Variant;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Works out the answer of each run of a {@link Schedules} job, and adds it to the job's result. The <em>answer</em>, a
 * {@link RunOutcome}, is the values that the litmus test asks to see, such as "call 2 read tag 5". It is derived from
 * the run's {@link Outcome}, which holds everything that happened: the trace and the failures.
 */
final class AnswerRecorder {
    private final Worker worker;
    /** The program that the job runs. It may reorder the calls in the test's file, or add others. */
    private final Variant variant;
    /** The values that the test asks to see. */
    private final NamedFacts wanted;
    /** If the runs start from a snapshot of the VM, how many calls were made before that snapshot; else 0. */
    private final int callsAtSnapshot;
    /** The kernel instructions that the job's earlier runs have executed. */
    private final BitSet executedSoFar = new BitSet();

    AnswerRecorder(Worker worker, Variant variant, NamedFacts wanted, int callsAtSnapshot) {
        this.worker = worker;
        this.variant = variant;
        this.wanted = wanted;
        this.callsAtSnapshot = callsAtSnapshot;
    }

    /**
     * Adds the answer of a run. If an earlier run had the same answer, and this run reached no new kernel code, then
     * only the count of that answer goes up.
     */
    void add(Program program, Outcome outcome) {
        List<JobResult.RunsWithOutcome> answers = worker.result().answers();
        Trace trace = outcome.trace();
        if (outcome.failure() != null || outcome.whyAbandoned() != null) {
            worker.count(
                    CounterGroup.NO_OUTCOME,
                    outcome.failure() != null ? "failed" : "ended early: " + outcome.whyAbandoned(),
                    1);
            // The run has no answer. An empty one with a count of 0 still records the kernel code that ran.
            answers.add(new JobResult.RunsWithOutcome(
                    program, new RunOutcome(List.of()), /* count= */ 0, codeOfCalls(trace)));
            return;
        }
        RunOutcome answer = answerOf(program, trace);
        boolean reachedNewCode = trace.addCoverageSincePauseTo(executedSoFar);
        int sameAnswerIndex =
                answers.stream().map(JobResult.RunsWithOutcome::answer).toList().indexOf(answer);
        if (reachedNewCode || sameAnswerIndex < 0) {
            answers.add(new JobResult.RunsWithOutcome(program, answer, /* count= */ 1, codeOfCalls(trace)));
        } else {
            answers.set(sameAnswerIndex, answers.get(sameAnswerIndex).plus(1));
        }
    }

    /** Combines what the calls returned or observed with measurements, such as the cost of a call. */
    private RunOutcome answerOf(Program program, Trace trace) {
        Measurement measurement = new Measurement(worker, program, trace);
        RunOutcome observed =
                KernelAnswer.of(program, trace, variant.callNumbers(), number -> readPages(program, trace, number));
        return wanted.outcomeOf(observed, (measure, fact) -> measurement.value(measure, fact.name(), callNumber(fact)));
    }

    /** Returns the number, counted from 1 in the program that ran, of the call that a wanted value is about. */
    private int callNumber(Fact fact) {
        return variant.callNumbers().get(fact.call());
    }

    /** Returns a map for each page that the call with this number has observed: the page's values, by their names. */
    private List<Map<String, String>> readPages(Program program, Trace trace, int number) {
        Set<String> wantedNames = wanted.named().stream()
                .filter(fact -> callNumber(fact) == number)
                .map(Fact::name)
                .collect(Collectors.toSet());
        return new PageProbes(worker, program, callsAtSnapshot, number).read(trace, wantedNames);
    }

    /** Returns the kernel code that ran from the call with {@code delay=*} on, or in all calls if there is none. */
    private Code codeOfCalls(Trace trace) {
        // Turn an index into a number, counted from 1. The index is -1 if no call has delay=*.
        int firstCallNumber = variant.sweptDelayCall() + 1;
        return trace.coverageOfCalls(firstCallNumber, variant.program().calls().size());
    }
}
