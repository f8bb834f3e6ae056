package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Statistics;
import dev.pagetwin.checker.litmus.CaseRuns;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.Variant;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Collects the results of a litmus test on one kernel: the outcomes of each case, and the counters and coverage of all
 * runs. {@link LitmusSource} fills it, and the report reads it.
 *
 * <p>A litmus test is a short hand-written program of system calls, and has one <em>case</em> for each choice of its
 * parameters. The <em>outcome</em> of a run is the values that the test asks to see, such as the results of its calls.
 */
public final class LitmusResults {
    /** The runs of each case. The key is the opaque object that {@link Litmus.Case#key} returns. */
    private final Map<Object, CaseRuns> runsByCase = new HashMap<>();

    private final Statistics statistics = new Statistics();

    // Three sets of kernel instructions, from the widest to the narrowest.
    /** All instructions that ran, also to prepare the guest and to end the test's processes. */
    private final BitSet coverage = new BitSet();
    /** The instructions that the test's own calls ran. */
    private final BitSet coverageOfCalls = new BitSet();
    /** The instructions that the test's own calls ran in runs that passed. */
    private final BitSet coverageOfPassingCalls = new BitSet();

    private final List<Program> samples = new ArrayList<>();

    LitmusResults() {}

    CaseRuns runsOf(Litmus.Case testCase) {
        return runsByCase.computeIfAbsent(testCase.key(), _ -> new CaseRuns());
    }

    /** Adds the counters, coverage and failures of a job, which is a batch of runs of one case. */
    void addJob(Litmus.Case testCase, JobResult result) {
        statistics.add(result.statistics());
        coverage.or(result.coverage());
        for (JobResult.Failed failed : result.failures()) {
            boolean hasFailedOnThisKernel = !failed.ours().isEmpty();
            if (hasFailedOnThisKernel) {
                // The failure may be a security bug, so the report gives no reason.
                runsOf(testCase).addFailures(/* reason= */ "", /* count= */ 1);
            }
        }
        if (result.statistics().sum(CounterGroup.NO_OUTCOME) > 0) {
            runsOf(testCase).markIncomplete();
        }
    }

    /**
     * Adds runs of a case that have the same outcome. Returns whether they showed a new outcome or ran new code. Runs
     * that failed or ended early come with a count of 0, and never count as new.
     *
     * @param variant the form in which the case ran, for example with its racing calls reordered
     */
    boolean addRuns(Litmus.Case testCase, Variant variant, JobResult.RunsWithOutcome runs) {
        runs.code().addToAndReportGrowth(coverageOfCalls);
        boolean havePassed = runs.count() > 0;
        if (!havePassed) {
            return false;
        }
        boolean ranNewCode = runs.code().addToAndReportGrowth(coverageOfPassingCalls);
        // An "any" line in the test's file stands for calls that differ from case to case. Leave those calls out of the
        // outcome, so that all cases fit in one table.
        RunOutcome outcomeOfAllCalls = runs.answer();
        RunOutcome outcome = testCase.anyChoice().renumberedAsInFile(outcomeOfAllCalls);
        // A difference only in measurements, such as the number of instructions, does not make an outcome new.
        boolean isNewOutcome = !runsOf(testCase).hasOutcomeIgnoringMeasures(outcome);
        // Some variants run only to look for failures, and their outcomes are not shown.
        if (variant.hasOutcome()) {
            runsOf(testCase).add(variant, runs.program(), outcome, runs.count());
        }
        if (ranNewCode) {
            samples.add(runs.program());
        }
        return isNewOutcome || ranNewCode;
    }

    public long runs() {
        return statistics.get(Counter.LITMUS_RUNS);
    }

    public Statistics statistics() {
        return statistics;
    }

    /** All kernel instructions that ran, including those that prepared the guest and ended the test's processes. */
    public BitSet coverage() {
        return coverage;
    }

    /** The kernel instructions that the test's calls ran, also in runs that failed. */
    public BitSet coverageOfCalls() {
        return coverageOfCalls;
    }

    /** A sample of the passing programs: those that ran kernel code that no earlier passing program had run. */
    public List<Program> samples() {
        return samples;
    }

    /** Whether the test has races, but its racing calls always ran one after the other. */
    public boolean neverOverlapped() {
        return statistics.get(Counter.SCHEDULES) > 0 && statistics.get(Counter.OVERLAPPED) == 0;
    }

    /**
     * Returns a note on each <em>detour</em>: a call that the guest did not carry out as one plain system call. An
     * example is "the result is the first error of several system calls".
     */
    public List<String> detourNotes() {
        return List.copyOf(statistics.group(CounterGroup.NOTED_ANSWER).keySet());
    }

    /**
     * Lists the {@link #detourNotes} that only one of two kernels has. Comparing the outcomes would miss
     * such a difference. Call this on the results of the unpatched kernel, which the lines call the base.
     */
    public List<String> detourNotesThatDifferFrom(LitmusResults patched) {
        List<String> lines = new ArrayList<>();
        for (String note : detourNotes()) {
            if (!patched.detourNotes().contains(note)) {
                lines.add("only on the base, " + note);
            }
        }
        for (String note : patched.detourNotes()) {
            if (!detourNotes().contains(note)) {
                lines.add("not on the base, " + note);
            }
        }
        return lines;
    }

    /**
     * Returns one line for each reason why runs have no outcome, with the number of those runs. The lines do not name
     * the cases, since a failure may be a security bug.
     */
    public List<String> describeRunsWithoutOutcome() {
        List<String> lines = new ArrayList<>();
        statistics
                .group(CounterGroup.NO_OUTCOME)
                .forEach((reason, runs) -> lines.add(Phrases.count(runs, "run") + " " + reason));
        return lines;
    }
}
