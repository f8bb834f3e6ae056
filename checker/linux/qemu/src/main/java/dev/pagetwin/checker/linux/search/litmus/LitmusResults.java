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

/** The results of a litmus test on one kernel: each case's outcomes, and the counters and coverage of all runs. */
public final class LitmusResults {
    /** Keyed by {@link Litmus.Case#key}. */
    private final Map<Object, CaseRuns> runsByCase = new HashMap<>();

    private final Statistics statistics = new Statistics();

    /** All instructions that ran, also to prepare the guest and to end the test's processes. */
    private final BitSet coverage = new BitSet();

    private final BitSet coverageOfCalls = new BitSet();
    private final BitSet coverageOfPassingCalls = new BitSet();

    private final List<Program> samples = new ArrayList<>();

    LitmusResults() {}

    CaseRuns runsOf(Litmus.Case testCase) {
        return runsByCase.computeIfAbsent(testCase.key(), _ -> new CaseRuns());
    }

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

    /** Returns whether the runs showed a new outcome or ran new code. Those with a count of 0 never do. */
    boolean addRuns(Litmus.Case testCase, Variant variant, JobResult.RunsWithOutcome runs) {
        runs.code().addToAndReportGrowth(coverageOfCalls);
        boolean havePassed = runs.count() > 0;
        if (!havePassed) {
            return false;
        }
        boolean ranNewCode = runs.code().addToAndReportGrowth(coverageOfPassingCalls);
        // Leave the calls of an "any" line out of the outcome, so that all cases fit in one table.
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

    public BitSet coverage() {
        return coverage;
    }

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

    public List<String> detourNotes() {
        return List.copyOf(statistics.group(CounterGroup.NOTED_ANSWER).keySet());
    }

    /** Call this on the base's results. Comparing the outcomes would miss such a difference. */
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

    /** The lines do not name the cases, since a failure may be a security bug. */
    public List<String> describeRunsWithoutOutcome() {
        List<String> lines = new ArrayList<>();
        statistics
                .group(CounterGroup.NO_OUTCOME)
                .forEach((reason, runs) -> lines.add(Phrases.count(runs, "run") + " " + reason));
        return lines;
    }
}
