package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.observe.KernelAnswer;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.oracle.Outcome;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Disturbance;
import dev.pagetwin.checker.linux.oracle.finding.Noise;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.Engine;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Statistics;
import dev.pagetwin.checker.litmus.AnyChoice;
import dev.pagetwin.checker.litmus.CaseRuns;
import dev.pagetwin.checker.litmus.Column;
import dev.pagetwin.checker.litmus.Fact;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.Variant;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.spec.monitor.Exemption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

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

    /**
     * Repeats a litmus program with {@link Disturbance}s. A fact that varies on one kernel is unsteady, and two kernels
     * that agree in all other facts differ only by noise.
     */
    private static final class UnsteadyFacts {
        private record KernelOutcomes(Runner runner, List<RunOutcome> outcomes) {}

        private final Program program;

        /** Maps the calls of {@link #program} to the lines of the test's file, where one line may stand for several. */
        private final AnyChoice choice;

        private final List<KernelOutcomes> kernels;
        private final Set<Fact> unsteadyFacts = new HashSet<>();

        UnsteadyFacts(Litmus.Case testCase, Runner patched, Runner base) {
            // A disturbance would change where a race or an injected allocation failure (FAIL_NTH) hits, so remove
            // both.
            this.program = Variant.withoutRaces(testCase.program().map(call -> call.with(Arg.FAIL_NTH, 0)));
            this.choice = testCase.anyChoice();
            this.kernels = List.of(
                    new KernelOutcomes(patched, new ArrayList<>()), new KernelOutcomes(base, new ArrayList<>()));
        }

        /** Returns true as well if {@code stop} ends the runs before that is decided. */
        boolean isOnlyNoise(List<RunOutcome> patched, List<RunOutcome> base, Stop stop) {
            kernels.forEach(kernel -> recordOutcome(kernel, kernel.runner.run(program)));
            // Each disturbance may reveal more unsteady facts, so the kernels are compared again after each.
            Function<Disturbance, Noise.Sighting> disturbAndCompare = disturbance -> {
                runDisturbed(disturbance);
                boolean kernelsAgree = withoutUnsteadyFacts(patched).equals(withoutUnsteadyFacts(base));
                return Noise.Sighting.of(kernelsAgree);
            };
            return !Noise.decide(Disturbance.FEW.stream(), disturbAndCompare, stop)
                    .isReal();
        }

        private void runDisturbed(Disturbance disturbance) {
            // An earlier program allocates and frees pages, so that ours gets other frames.
            List<Program> earlier = List.of(disturbance.allocatingProgram(program.setup()));
            for (KernelOutcomes kernel : kernels) {
                recordOutcome(kernel, kernel.runner.run(earlier, disturbance.delay(program), /* profile= */ false));
            }
        }

        /** Ignores an unfinished run. */
        private void recordOutcome(KernelOutcomes kernel, Outcome run) {
            if (run.failure() != null || run.whyAbandoned() != null) {
                return;
            }
            // A disturbed program starts with an extra sleep, so our own calls are the last ones.
            int lastOwnCall = run.program().calls().size();
            int firstOwnCall = lastOwnCall - program.calls().size() + 1;
            List<Integer> ownCallNumbers =
                    IntStream.rangeClosed(firstOwnCall, lastOwnCall).boxed().toList();
            RunOutcome outcome = KernelAnswer.of(run.program(), run.trace(), ownCallNumbers);
            kernel.outcomes.add(choice.renumberedAsInFile(outcome));
            for (Fact fact : Fact.allIn(kernel.outcomes)) {
                if (fact.variesAmong(kernel.outcomes)) {
                    unsteadyFacts.add(fact);
                }
            }
        }

        private Set<Map<Fact, List<String>>> withoutUnsteadyFacts(List<RunOutcome> outcomes) {
            Set<Map<Fact, List<String>>> steadyOutcomes = new HashSet<>();
            for (RunOutcome outcome : outcomes) {
                Map<Fact, List<String>> steady = new HashMap<>();
                for (Fact fact : Fact.allIn(List.of(outcome))) {
                    if (!unsteadyFacts.contains(fact)) {
                        steady.put(fact, fact.valuesIn(outcome));
                    }
                }
                steadyOutcomes.add(steady);
            }
            return steadyOutcomes;
        }
    }
}
