package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.linux.guest.observe.KernelAnswer;
import dev.pagetwin.checker.linux.guest.vm.Code;
import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.litmus.Fact;
import dev.pagetwin.checker.litmus.NamedFacts;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.Variant;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A job that runs one program of a litmus test on a kernel, and records the values that each run shows. If the program
 * has a race, the job can run it under several <em>schedules</em>. Each schedule preempts the racing call after a
 * different number of instructions, the <em>delay</em>.
 *
 * <p>Two types have similar names. An {@link Outcome} is everything that happened in a run: its trace and its failures.
 * A {@link RunOutcome}, called an <em>answer</em> here, is only the values that the test asks to see.
 *
 * @param variant the program. Its calls are those of the test, possibly reordered or with others added
 * @param delays the delays to try, each from a snapshot taken before the race. If empty, the program runs once as it is
 * @param facts says which values the test asks to see, such as results of calls and page flags
 */
record Schedules(Variant variant, List<Integer> delays, NamedFacts facts) implements Job {
    /** One bug makes many neighbouring delays fail, so a job ends after this many failures. */
    private static final int MAX_FAILURES = 3;

    @Override
    public void run(Worker worker) {
        List<Program> programs = delays.isEmpty()
                ? List.of(variant.program())
                : delays.stream().map(variant::withDelay).toList();
        BitSet coveredSoFar = new BitSet();
        LitmusRunCounter counter = new LitmusRunCounter(worker, variant, /* sweepsDelay= */ !delays.isEmpty());
        for (int i = 0; i < programs.size() && !worker.shouldStop(); i++) {
            Program program = programs.get(i);
            Outcome outcome = execute(worker, program);
            reportFailures(worker, outcome);
            counter.countRun(outcome.trace());
            boolean ranToEnd = outcome.failure() == null && outcome.whyAbandoned() == null;
            if (ranToEnd && needsSettledRun(program)) {
                // Take the answer from a second run, in which the kernel finishes its deferred work between calls.
                program = new Program(program.setup().with(Arg.SETTLED, true), program.calls());
                outcome = worker.runWhole(program);
                reportFailures(worker, outcome);
            }
            addAnswer(worker, program, outcome, coveredSoFar);
            // The report will point out each result that did not come from one ordinary system call.
            counter.noteIndirectResults(program, outcome.trace());
            // A stalled guest costs seconds, and the user is told only when the job ends. So end it at once.
            if (outcome.trace().end() == Trace.End.STALLED
                    || worker.result().failures().size() >= MAX_FAILURES) {
                worker.count(CounterGroup.NO_OUTCOME, "were left out after a failure", programs.size() - i - 1);
                return;
            }
        }
    }

    /** Reports the failures of a run, if any. No program ran before it, and it has no twin on an unpatched kernel. */
    private static void reportFailures(Worker worker, Outcome outcome) {
        worker.reportFailures(/* earlier= */ List.of(), outcome, /* theirs= */ null);
    }

    private Outcome execute(Worker worker, Program program) {
        if (!delays.isEmpty()) {
            // All delays share the calls before the race, so each run starts from a snapshot taken after those calls.
            return worker.tested().run(variant.callsBeforeSweptDelay(), program);
        }
        Outcome outcome = worker.runWhole(program);
        // Check for a regression against the kernel without the patch.
        worker.checkForRegression(outcome);
        return outcome;
    }

    /**
     * Whether the answer must come from a second run, with {@link Arg#SETTLED}. That setting makes the kernel finish
     * pending I/O and drain its LRU batches between calls, so that the answer can be compared with pagetwin's model.
     * The first run leaves that work pending, since a bug may depend on it.
     *
     * <p>Tests with a race, a kill or slow I/O are about timing, so they get no second run. The decision must not
     * depend on which values a test shows or measures.
     */
    private boolean needsSettledRun(Program program) {
        return variant.hasOutcome()
                && Stream.of(Arg.RACE, Arg.KILL, Arg.SLOW_IO, Arg.SETTLED).noneMatch(program::uses);
    }

    /**
     * Adds a run's answer to the job's result. If an earlier run had the same answer, and this run reached no new
     * kernel code, then only the count of that answer goes up.
     *
     * @param coveredSoFar the kernel instructions that the earlier runs have executed; this run's are added
     */
    private void addAnswer(Worker worker, Program program, Outcome outcome, BitSet coveredSoFar) {
        List<JobResult.Answered> answers = worker.result().answers();
        Trace trace = outcome.trace();
        if (outcome.failure() != null || outcome.whyAbandoned() != null) {
            worker.count(
                    CounterGroup.NO_OUTCOME,
                    outcome.failure() != null ? "failed" : "ended early: " + outcome.whyAbandoned(),
                    1);
            // The run has no answer. An empty one with a count of 0 still records the kernel code that ran.
            answers.add(new JobResult.Answered(program, new RunOutcome(List.of()), /* count= */ 0, codeOfCalls(trace)));
            return;
        }
        Measurement measurement = new Measurement(worker, program, trace);
        // For each call in the test's file, its number in the program that ran, counted from 1.
        List<Integer> callNumbers = variant.callNumbers();
        // The answer combines what the calls returned or observed with measurements, such as the cost of a call.
        RunOutcome observed =
                KernelAnswer.of(program, trace, callNumbers, number -> factsOfPages(worker, program, trace, number));
        RunOutcome answer = facts.outcomeOf(
                observed, (measure, fact) -> measurement.value(measure, fact.name(), callNumbers.get(fact.call())));
        boolean reachedNewCode = trace.addCoverageSincePauseTo(coveredSoFar);
        int sameAnswerIndex =
                answers.stream().map(JobResult.Answered::answer).toList().indexOf(answer);
        if (reachedNewCode || sameAnswerIndex < 0) {
            answers.add(new JobResult.Answered(program, answer, /* count= */ 1, codeOfCalls(trace)));
        } else {
            answers.set(sameAnswerIndex, answers.get(sameAnswerIndex).plus(1));
        }
    }

    /** Returns a map for each page that the call with this number has observed: the page's values, by their names. */
    private List<Map<String, String>> factsOfPages(Worker worker, Program program, Trace trace, int number) {
        Set<String> wantedNames = facts.named().stream()
                .filter(fact -> variant.callNumbers().get(fact.call()) == number)
                .map(Fact::name)
                .collect(Collectors.toSet());
        // sweptDelayCall() is the index of the preempted call, and thus the count of the calls before it.
        int callsAtSnapshot = delays.isEmpty() ? 0 : variant.sweptDelayCall();
        return new PageProbes(worker, program, callsAtSnapshot, number).read(trace, wantedNames);
    }

    /** Returns the kernel code that ran from the preempted call on, or in all calls if none is preempted. */
    private Code codeOfCalls(Trace trace) {
        // Turn an index into a number, counted from 1. The index is -1 if no call is preempted.
        int firstCallNumber = variant.sweptDelayCall() + 1;
        return trace.coverageOfCalls(firstCallNumber, variant.program().calls().size());
    }
}
