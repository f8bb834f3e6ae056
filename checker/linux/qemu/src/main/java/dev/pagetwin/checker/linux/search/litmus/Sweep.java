package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.Statistics;
import java.util.ArrayList;
import java.util.Locale;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.Engine;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.litmus.CaseRuns;
import dev.pagetwin.checker.litmus.Column;
import dev.pagetwin.checker.litmus.Fact;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.spec.monitor.Exemption;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Runs a litmus test on one kernel, and holds the results as a {@link Column}. To compare two kernels, {@link #run}
 * both, and then call {@link #lookForOutcomesOf} and {@link #markNoisyCasesAgainst}.
 */
public final class Sweep implements Column {

    public interface Listener extends Stop, Progress {
        void take(JobResult result);

        /** False if the sweep has ended because of a failure. */
        default boolean interrupted() {
            return false;
        }
    }

    private static final String MAJOR_AND_MINOR = "^(\\d+\\.\\d+).*";

    private final Runner runner;
    private final String release;

    private final Listener listener;
    private final LitmusResults results = new LitmusResults();
    private final SweepPhases phases;
    private final Set<Litmus.Case> noisyCases = new HashSet<>();

    private List<Litmus.Case> cases = List.of();

    /** {@code runner} must run the same kernel as {@code engine}. */
    public Sweep(Runner runner, Capabilities kernel, Engine engine, Listener listener, boolean checksLeaks) {
        this.runner = runner;
        this.release = kernel.release().replaceFirst(MAJOR_AND_MINOR, "$1");
        this.listener = listener;
        this.phases = new SweepPhases(runner, kernel, engine, listener, results, checksLeaks);
    }

    /**
     * With {@code exhaustive}, races are preempted at every instruction.
     *
     * @throws GuestException if QEMU fails
     */
    public void run(List<Litmus.Case> testCases, boolean exhaustive) {
        cases = testCases;
        phases.run(testCases, exhaustive);
    }

    /** Whether the budget has left out some of the delays at shared accesses and unlocks. */
    public boolean exceedsBudget() {
        return phases.exceedsBudget();
    }

    /**
     * This sweep may only have missed the right delay, so it tries all near the one at which the other had an outcome.
     *
     * @throws GuestException if QEMU fails
     */
    public void lookForOutcomesOf(Sweep other) {
        for (SweptRace race : phases.races()) {
            Map<RunOutcome, CaseRuns.Tally> theirTallies =
                    other.runsOf(race.testCase()).tallies();
            theirTallies.forEach((outcome, theirTally) -> lookForOutcome(race, outcome, theirTally));
        }
    }

    private void lookForOutcome(SweptRace race, RunOutcome outcome, CaseRuns.Tally theirTally) {
        // A delay applies only to its own variant.
        boolean isFromSameVariant = theirTally.variant().equals(race.variant());
        if (isFromSameVariant && !runsOf(race.testCase()).hasOutcomeIgnoringMeasures(outcome)) {
            phases.runDelaysAround(race, theirTally.delay());
        }
    }

    /**
     * The report's table does not compare the cases that differ only by noise.
     *
     * @throws GuestException if QEMU fails
     */
    public void markNoisyCasesAgainst(Sweep base) {
        phases.runToleratingInterrupt(() -> {
            for (Litmus.Case testCase : cases) {
                if (differsOnlyByNoise(testCase, base)) {
                    noisyCases.add(testCase);
                }
            }
        });
    }

    private boolean differsOnlyByNoise(Litmus.Case testCase, Sweep base) {
        // Measurements, such as costs and counters, are left out of the comparison.
        List<RunOutcome> ownOutcomes = runsOf(testCase).outcomesWithoutMeasures();
        List<RunOutcome> baseOutcomes = base.runsOf(testCase).outcomesWithoutMeasures();
        // A number for delay or fail-nth would mean a different place in each build of the kernel.
        boolean comparable = testCase.isComparableAcrossBuilds() && isComplete(testCase) && base.isComplete(testCase);
        if (!comparable || Set.copyOf(ownOutcomes).equals(Set.copyOf(baseOutcomes))) {
            return false;
        }
        // This work is not counted, so the progress display gets only a label.
        listener.at("confirming differences", /* steps= */ 0, /* max= */ 0);
        return new UnsteadyFacts(testCase, runner, base.runner).isOnlyNoise(ownOutcomes, baseOutcomes, listener);
    }

    // The results, for the report.

    @Override
    public boolean isNoisy(Litmus.Case testCase) {
        return noisyCases.contains(testCase);
    }

    @Override
    public boolean isComplete(Litmus.Case testCase) {
        return !runsOf(testCase).isIncomplete() && !listener.shouldStop();
    }

    @Override
    public CaseRuns runsOf(Litmus.Case testCase) {
        return results.runsOf(testCase);
    }

    /** Lists the calls that race, fail by injection or are killed in the first run with this outcome, if any. */
    @Override
    public String describeRun(Litmus.Case testCase, RunOutcome outcome) {
        CaseRuns.Tally tally = runsOf(testCase).tallies().get(outcome);
        if (tally == null) {
            return "";
        }
        // The run may have added or reordered calls.
        List<Call> callsOfFirstRun = tally.program().calls();
        return tally.variant().callNumbers().stream()
                .map(number -> callsOfFirstRun.get(number - 1))
                .filter(call -> call.has(Arg.FAIL_NTH) || call.has(Arg.RACE) || call.has(Arg.KILL))
                .map(Call::toString)
                .collect(Collectors.joining("; "));
    }

    @Override
    public List<String> releases() {
        return List.of(release);
    }

    @Override
    public boolean needsExemption(Exemption exemption) {
        return results.statistics().get(CounterGroup.EXEMPTION, Output.lowerCaseName(exemption)) > 0;
    }

    public LitmusResults results() {
        return results;
    }

    public boolean injectsFailures() {
        return cases.stream().anyMatch(testCase -> testCase.program().uses(Arg.FAIL_NTH));
    }

    public List<String> summaryLines() {
        List<String> lines = describeRuns(results, phases, injectsFailures());
        lines.addAll(describeUnreportedValues());
        return lines;
    }

    public Set<String> describeUnreportedValues() {
        Set<String> lines = new LinkedHashSet<>();
        for (Litmus.Case testCase : cases) {
            for (Fact fact : testCase.factsNamedInFile()) {
                if (fact.isUnknownIn(runsOf(testCase).outcomes())) {
                    lines.add("the kernel reports no " + fact.name());
                }
            }
        }
        return lines;
    }

    private static List<String> describeRuns(LitmusResults results, SweepPhases phases, boolean injectsFailures) {
        Statistics statistics = results.statistics();
        List<String> lines = new ArrayList<>();
        if (statistics.get(Counter.SCHEDULES) > 0) {
            lines.add(String.format(
                    Locale.ROOT,
                    "%s, %,d on two CPUs; the calls overlapped in %,d",
                    Phrases.count(statistics.get(Counter.SCHEDULES), "schedule"),
                    statistics.get(Counter.ON_TWO_CPUS),
                    statistics.get(Counter.OVERLAPPED)));
        }
        if (!phases.races().isEmpty()) {
            lines.add(phases.delaysDescription());
        } else if (results.neverOverlapped()) {
            lines.add("to make them overlap, put delay=* next to race=");
        }
        if (injectsFailures) {
            lines.add(Phrases.count(statistics.get(Counter.INJECTED), "injected failure"));
        }
        lines.add(Phrases.count(statistics.get(Counter.CHECKED_FOR_LEAKS), "run") + " checked for leaks");
        lines.addAll(results.describeRunsWithoutOutcome());
        lines.addAll(results.detourNotes());
        lines.addAll(phases.notes());
        return lines;
    }

}
