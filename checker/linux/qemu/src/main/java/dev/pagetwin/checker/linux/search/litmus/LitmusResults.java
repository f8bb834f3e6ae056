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
 * runs. {@link LitmusSource} fills it, and the report reads it through the {@link Sweep}.
 */
public final class LitmusResults {
    /** The runs of each case, keyed by {@link Litmus.Case#key}. */
    private final Map<Object, CaseRuns> cases = new HashMap<>();

    private final Statistics statistics = new Statistics();
    private final BitSet coverage = new BitSet();
    private final BitSet ranByCalls = new BitSet();
    private final BitSet ranBySamples = new BitSet();
    private final List<Program> samples = new ArrayList<>();

    LitmusResults() {}

    CaseRuns runsOf(Litmus.Case testCase) {
        return cases.computeIfAbsent(testCase.key(), absent -> new CaseRuns());
    }

    /** Adds the counters, coverage and failures of a job. */
    void addJob(Litmus.Case testCase, JobResult result) {
        statistics.add(result.statistics());
        coverage.or(result.coverage());
        for (JobResult.Failed failed : result.failures()) {
            if (!failed.ours().isEmpty()) {
                runsOf(testCase).addFailures("", 1);
            }
        }
        if (result.statistics().sum(CounterGroup.NO_OUTCOME) > 0) {
            runsOf(testCase).markIncomplete();
        }
    }

    /**
     * Adds runs of a case that have the same outcome. Returns whether they showed a new outcome or ran new code. Runs
     * that failed or ended early come with a count of 0, and never count as new.
     */
    boolean addRuns(Litmus.Case testCase, Variant variant, JobResult.Answered runs) {
        runs.code().addToAndReportGrowth(ranByCalls);
        if (runs.count() == 0) {
            return false;
        }
        boolean ranNewCode = runs.code().addToAndReportGrowth(ranBySamples);
        RunOutcome outcome = testCase.anyChoice().renumberedAsInFile(runs.answer());
        boolean isNewOutcome = !runsOf(testCase).hasIgnoringMeasures(outcome);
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

    /** The kernel instructions that ran, also in setups and exits. */
    public BitSet coverage() {
        return coverage;
    }

    /** The kernel instructions that the test's calls ran, also in runs that failed. */
    public BitSet ranByCalls() {
        return ranByCalls;
    }

    /** The passing programs that were the first to reach some code. */
    public List<Program> samples() {
        return samples;
    }

    /** Whether the test has races, and no call began during another. */
    public boolean neverOverlapped() {
        return statistics.get(Counter.SCHEDULES) > 0 && statistics.get(Counter.OVERLAPPED) == 0;
    }

    /** Returns a note for each way in which a call's result did not come from one ordinary system call. */
    public List<String> notesOnIndirectResults() {
        return List.copyOf(statistics.group(CounterGroup.NOTED_ANSWER).keySet());
    }

    /**
     * Lists the {@link #notesOnIndirectResults} that only one of two kernels has, which the tables of outcomes do not
     * show. Call this on the results of the unpatched kernel.
     */
    public List<String> indirectResultsThatDifferFrom(LitmusResults patched) {
        List<String> lines = new ArrayList<>();
        for (String note : notesOnIndirectResults()) {
            if (!patched.notesOnIndirectResults().contains(note)) {
                lines.add("only on the base, " + note);
            }
        }
        for (String note : patched.notesOnIndirectResults()) {
            if (!notesOnIndirectResults().contains(note)) {
                lines.add("not on the base, " + note);
            }
        }
        return lines;
    }

    /**
     * Counts the runs that have no outcome, by reason. Their cases are not named, since a failure may be a security
     * bug.
     */
    public List<String> describeRunsWithoutOutcome() {
        List<String> lines = new ArrayList<>();
        statistics
                .group(CounterGroup.NO_OUTCOME)
                .forEach((reason, runs) -> lines.add(Phrases.count(runs, "run") + " " + reason));
        return lines;
    }
}
