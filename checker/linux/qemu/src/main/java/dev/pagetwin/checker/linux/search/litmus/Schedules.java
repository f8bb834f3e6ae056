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
 * The job that runs one variant of a litmus case, and records the outcome of each run. With {@code delays}, it runs the
 * race once for each delay, from a snapshot taken before the race. If {@code delays} is empty, it runs the program once
 * as it is.
 *
 * @param facts the values that the test asks to see, such as results of calls and page flags. An outcome, also called
 * an answer, is a list of these values.
 */
record Schedules(Variant variant, List<Integer> delays, NamedFacts facts) implements Job {
    /** A bug fails many neighbouring schedules, so a job ends after this many failures. */
    private static final int MAX_FAILURES = 3;

    @Override
    public void run(Worker worker) {
        List<Program> programs = delays.isEmpty()
                ? List.of(variant.program())
                : delays.stream().map(variant::withDelay).toList();
        BitSet executed = new BitSet();
        LitmusRunCounter counter = new LitmusRunCounter(worker, variant, /* sweepsDelay= */ !delays.isEmpty());
        for (int i = 0; i < programs.size() && !worker.shouldStop(); i++) {
            Outcome outcome = execute(worker, programs.get(i));
            worker.reportFailures(/* earlier= */ List.of(), outcome, /* theirs= */ null);
            counter.countRun(outcome.trace());
            Program programWithOutcome = programs.get(i);
            if (outcome.failure() == null && outcome.whyAbandoned() == null && needsSettledRun(programWithOutcome)) {
                programWithOutcome =
                        new Program(programWithOutcome.setup().with(Arg.SETTLED, true), programWithOutcome.calls());
                outcome = worker.runWhole(programWithOutcome);
                worker.reportFailures(/* earlier= */ List.of(), outcome, /* theirs= */ null);
            }
            addAnswer(worker, programWithOutcome, outcome, executed);
            counter.noteIndirectResults(programWithOutcome, outcome.trace());
            // A stalled guest costs seconds, and the user is told only when the job ends. So end it at once.
            if (outcome.trace().end() == Trace.End.STALLED
                    || worker.result().failures().size() >= MAX_FAILURES) {
                worker.count(CounterGroup.NO_OUTCOME, "were left out after a failure", programs.size() - i - 1);
                return;
            }
        }
    }

    private Outcome execute(Worker worker, Program program) {
        if (!delays.isEmpty()) {
            // The path is the calls before the race. The snapshot is taken after them.
            return worker.tested().run(variant.callsBeforeSweptDelay(), program);
        }
        Outcome outcome = worker.runWhole(program);
        // Check for a regression against the kernel without the patch.
        worker.checkForRegression(outcome);
        return outcome;
    }

    /**
     * Whether the outcome must come from a second run, with {@link Arg#SETTLED}, which leaves no I/O or LRU batch
     * pending after a call. The first run leaves that work pending, since a bug may depend on it. Tests with a race, a
     * kill or slow I/O are about timing, so they have only the first run. The decision must not depend on what a test
     * shows or measures.
     */
    private boolean needsSettledRun(Program program) {
        return variant.hasOutcome()
                && Stream.of(Arg.RACE, Arg.KILL, Arg.SLOW_IO, Arg.SETTLED).noneMatch(program::uses);
    }

    /**
     * Adds a run to the job's result. Runs with the same outcome are merged, unless they reach code that is not in
     * {@code executed}.
     */
    private void addAnswer(Worker worker, Program program, Outcome outcome, BitSet executed) {
        List<JobResult.Answered> answers = worker.result().answers();
        Trace trace = outcome.trace();
        if (outcome.failure() != null || outcome.whyAbandoned() != null) {
            worker.count(
                    CounterGroup.NO_OUTCOME,
                    outcome.failure() != null ? "failed" : "ended early: " + outcome.whyAbandoned(),
                    1);
            // The run has no outcome. An empty answer with a count of 0 still records the code that it ran.
            answers.add(new JobResult.Answered(program, new RunOutcome(List.of()), 0, codeOfCalls(trace)));
            return;
        }
        Measurement measurement = new Measurement(worker, program, trace);
        // The variant may have reordered or added calls. numbers() gives each call of the test its number there.
        RunOutcome answer = facts.outcomeOf(
                KernelAnswer.of(
                        program, trace, variant.callNumbers(), number -> factsOfPages(worker, program, trace, number)),
                (measure, fact) -> measurement.value(
                        measure, fact.name(), variant.callNumbers().get(fact.call())));
        boolean reachedNewCode = trace.addCoverageTo(executed);
        int sameAnswerIndex =
                answers.stream().map(JobResult.Answered::answer).toList().indexOf(answer);
        if (reachedNewCode || sameAnswerIndex < 0) {
            answers.add(new JobResult.Answered(program, answer, 1, codeOfCalls(trace)));
        } else {
            answers.set(sameAnswerIndex, answers.get(sameAnswerIndex).plus(1));
        }
    }

    /** Returns the facts of each page that the call with this number has observed. */
    private List<Map<String, String>> factsOfPages(Worker worker, Program program, Trace trace, int number) {
        Set<String> named = facts.named().stream()
                .filter(fact -> variant.callNumbers().get(fact.call()) == number)
                .map(Fact::name)
                .collect(Collectors.toSet());
        int callsAtSnapshot = delays.isEmpty() ? 0 : variant.sweptDelayCall();
        return new PageProbes(worker, program, callsAtSnapshot, number).read(trace, named);
    }

    /** Returns the kernel code that ran from the preempted call on, or in all calls if none is preempted. */
    private Code codeOfCalls(Trace trace) {
        return trace.code(
                variant.sweptDelayCall() + 1, variant.program().calls().size());
    }
}
