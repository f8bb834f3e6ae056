package dev.pagetwin.checker.linux.search.litmus;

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
 * Runs a litmus test on one kernel, and holds the results. They form one {@link Column} of the report's table.
 *
 * <p>A litmus test has several <em>cases</em>, each a short program. The <em>outcome</em> of a run, a
 * {@link RunOutcome}, is the values that the test asks to see. A case may have a race, in which one call is preempted
 * after some number of instructions, the <em>delay</em>. With {@code delay=*}, the case runs with many different
 * delays: it sweeps through them, which gives this class its name. {@link SweepPhases} chooses and makes the runs.
 *
 * <p>To compare two kernels, a caller creates a sweep for each, calls {@link #run} on both, and then calls:
 *
 * <ol>
 *   <li>{@link #lookForOutcomesOf}, to search for the outcomes that only the other kernel has shown; and
 *   <li>{@link #markNoisyCasesAgainst}, to find the differences that are only noise.
 * </ol>
 */
public final class Sweep implements Column {

    /**
     * Receives a sweep's results and its progress ({@link #at}). The listener can also stop the sweep, by returning
     * true from {@link #shouldStop}.
     */
    public interface Listener extends Stop, Progress {
        /** Receives the result of each job, which is a batch of runs, and judges the failures in it. */
        void take(JobResult result);

        /** Whether the user has interrupted the sweep. False if the sweep has ended because of a failure. */
        default boolean interrupted() {
            return false;
        }
    }

    /** Captures the major and minor version of a kernel release, such as 6.12 of 6.12.5-arm64. */
    private static final String MAJOR_AND_MINOR = "^(\\d+\\.\\d+).*";

    /** Runs single programs on this kernel, to confirm a difference from another kernel. */
    private final Runner runner;
    /** The kernel's major and minor version, such as 6.12. */
    private final String release;

    private final Listener listener;
    private final LitmusResults results = new LitmusResults();
    private final SweepPhases phases;
    /** The cases whose outcomes differ from those of the unpatched kernel only by noise. */
    private final Set<Litmus.Case> noisyCases = new HashSet<>();

    private List<Litmus.Case> cases = List.of();

    /**
     * Prepares a sweep. Nothing runs before {@link #run}.
     *
     * @param engine runs the sweep's jobs
     * @param runner runs programs on the same kernel as {@code engine}
     * @param checksLeaks whether runs are also checked for leaks of kernel memory
     */
    public Sweep(Runner runner, Capabilities kernel, Engine engine, Listener listener, boolean checksLeaks) {
        this.runner = runner;
        this.release = kernel.release().replaceFirst(MAJOR_AND_MINOR, "$1");
        this.listener = listener;
        this.phases = new SweepPhases(runner, kernel, engine, listener, results, checksLeaks);
    }

    /**
     * Runs the cases.
     *
     * @param exhaustive whether races are preempted at every instruction, and not only at a sample
     * @throws GuestException if QEMU fails
     */
    public void run(List<Litmus.Case> testCases, boolean exhaustive) {
        cases = testCases;
        phases.run(testCases, exhaustive);
    }

    /**
     * Whether the limit on work has left out some of the most promising delays. These delays preempt a call where it
     * accesses shared kernel memory or releases a lock.
     */
    public boolean exceedsBudget() {
        return phases.exceedsBudget();
    }

    /**
     * Searches for the outcomes that another kernel's sweep has seen and this sweep has not. This sweep may only have
     * missed the right delay, so it tries all delays near the delay at which the other kernel had the outcome.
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

    /** {@code theirTally} sums up the other kernel's runs with this outcome, and has the delay of the first of them. */
    private void lookForOutcome(SweptRace race, RunOutcome outcome, CaseRuns.Tally theirTally) {
        // A case runs in several variants, which differ in the preempted call and the number of CPUs. A delay applies
        // only to its own variant.
        boolean isFromSameVariant = theirTally.variant().equals(race.variant());
        if (isFromSameVariant && !runsOf(race.testCase()).hasOutcomeIgnoringMeasures(outcome)) {
            phases.runDelaysAround(race, theirTally.delay());
        }
    }

    /**
     * Finds the cases whose outcomes differ from those of the unpatched kernel only by noise. The report's table does
     * not compare these cases.
     *
     * @param base the sweep of the unpatched kernel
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

    /** Whether a case's outcomes differ from {@code base}, but only in values that vary between runs on one kernel. */
    private boolean differsOnlyByNoise(Litmus.Case testCase, Sweep base) {
        // Measurements, such as costs and counters, are left out of the comparison.
        List<RunOutcome> ownOutcomes = runsOf(testCase).outcomesWithoutMeasures();
        List<RunOutcome> baseOutcomes = base.runsOf(testCase).outcomesWithoutMeasures();
        // A case cannot be compared if it gives a number for delay or fail-nth. The same number would mean a
        // different place in each build of the kernel.
        boolean comparable = testCase.isComparableAcrossBuilds() && isComplete(testCase) && base.isComplete(testCase);
        if (!comparable || Set.copyOf(ownOutcomes).equals(Set.copyOf(baseOutcomes))) {
            return false;
        }
        // This work is not counted, so the progress display gets only a label.
        listener.at("confirming differences", /* steps= */ 0, /* max= */ 0);
        return new UnsteadyFacts(testCase, runner, base.runner).isOnlyNoise(ownOutcomes, baseOutcomes, listener);
    }

    // The results, for the report.

    /** Whether {@link #markNoisyCasesAgainst} has put the differences of a case down to noise. */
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

    /**
     * Describes the first run that had the given outcome, by listing its calls that race, have an injected failure, or
     * are killed. Returns the empty string if no run had that outcome.
     */
    @Override
    public String describeRun(Litmus.Case testCase, RunOutcome outcome) {
        CaseRuns.Tally tally = runsOf(testCase).tallies().get(outcome);
        if (tally == null) {
            return "";
        }
        // The run may have added or reordered calls. For example, the numbers [3, 2] mean that the case's two calls ran
        // as the third and the second.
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

    /** Whether a run has relied on an exemption, which is a permitted exception to the rules for TLB maintenance. */
    @Override
    public boolean needsExemption(Exemption exemption) {
        return results.statistics().get(CounterGroup.EXEMPTION, Output.lowerCaseName(exemption)) > 0;
    }

    public LitmusResults results() {
        return results;
    }

    /** Whether a case asks for an injected failure. */
    public boolean injectsFailures() {
        return cases.stream().anyMatch(testCase -> testCase.program().uses(Arg.FAIL_NTH));
    }

    /** Describes the runs that were made and left out, one statement per line. */
    public List<String> summaryLines() {
        List<String> lines = SweepSummary.lines(results, phases, injectsFailures());
        lines.addAll(describeUnreportedValues());
        return lines;
    }

    /** Returns a line for each value that the test asks to see, and that the kernel has not reported. */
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
}
