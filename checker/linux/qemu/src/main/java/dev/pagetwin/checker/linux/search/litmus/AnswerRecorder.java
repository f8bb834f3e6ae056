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

/** Adds the answer of each run to a {@link Schedules} job's result: the values that the litmus test asks to see. */
final class AnswerRecorder {
    private final Worker worker;
    private final Variant variant;
    private final NamedFacts wanted;
    /** 0 unless the runs start from a snapshot. */
    private final int callsAtSnapshot;

    private final BitSet executedSoFar = new BitSet();

    AnswerRecorder(Worker worker, Variant variant, NamedFacts wanted, int callsAtSnapshot) {
        this.worker = worker;
        this.variant = variant;
        this.wanted = wanted;
        this.callsAtSnapshot = callsAtSnapshot;
    }

    /** A repeated answer without new kernel code only raises that answer's count. */
    void add(Program program, Outcome outcome) {
        List<JobResult.RunsWithOutcome> answers = worker.result().answers();
        Trace trace = outcome.trace();
        if (outcome.failure() != null || outcome.whyAbandoned() != null) {
            worker.count(
                    CounterGroup.NO_OUTCOME,
                    outcome.failure() != null ? "failed" : "ended early: " + outcome.whyAbandoned(),
                    1);
            // The run has no answer. An empty one with a count of 0 still records the code that ran.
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

    private RunOutcome answerOf(Program program, Trace trace) {
        Measurement measurement = new Measurement(worker, program, trace);
        RunOutcome observed =
                KernelAnswer.of(program, trace, variant.callNumbers(), number -> readPages(program, trace, number));
        return wanted.outcomeOf(observed, (measure, fact) -> measurement.value(measure, fact.name(), callNumber(fact)));
    }

    /** Counted from 1 in the program that ran. */
    private int callNumber(Fact fact) {
        return variant.callNumbers().get(fact.call());
    }

    private List<Map<String, String>> readPages(Program program, Trace trace, int number) {
        Set<String> wantedNames = wanted.named().stream()
                .filter(fact -> callNumber(fact) == number)
                .map(Fact::name)
                .collect(Collectors.toSet());
        return new PageProbes(worker, program, callsAtSnapshot, number).read(trace, wantedNames);
    }

    private Code codeOfCalls(Trace trace) {
        // Numbers count from 1. The index is -1 if no call has delay=*.
        int firstCallNumber = variant.sweptDelayCall() + 1;
        return trace.coverageOfCalls(firstCallNumber, variant.program().calls().size());
    }
}
