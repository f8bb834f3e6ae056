package dev.pagetwin.checker.litmus.check;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.CaseRuns;
import dev.pagetwin.checker.litmus.Column;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.OutcomeTable;
import dev.pagetwin.checker.litmus.RunnableCases;
import dev.pagetwin.checker.litmus.Variant;
import dev.pagetwin.checker.litmus.run.CaseResult;
import dev.pagetwin.checker.litmus.run.CaseRunner;
import dev.pagetwin.checker.litmus.run.ModelLimit;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.op.catalog.Ops;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Runs all cases of a litmus test on one design, and holds the results as a {@link Column} of the outcome table. A
 * design is an implementation that runs on pagetwin's model. {@link DesignVerdict} judges the results, and
 * {@link DesignNotes} describes them.
 *
 * <ol>
 *   <li>Each case, which is the test's program for one value of each variable, runs once for each path that Linux could
 *       take through it. That gives a {@link CaseResult}.
 *   <li>The runs are copied into the table, except for those that break an {@code assume} line of the test.
 * </ol>
 *
 * <p>A {@link ModelLimit} is a known difference between the model and Linux. A run that meets one reports some facts as
 * unknown.
 */
public final class DesignColumn implements Column {
    /** The page size in bytes that gives {@code cont} and {@code pmd} their values on the model. */
    public static final int PAGE_SIZE = 4096;

    private final CaseRunner runner;
    /** The test without the cases that the design cannot run, and the reasons for leaving them out. */
    private final RunnableCases runnable;

    /** The raw result of each case, by the case's key. */
    private final Map<Object, CaseResult> resultsByCase;

    /**
     * The runs that the table shows, by the case's key. Runs that break an {@code assume} line are left out.
     */
    private final Map<Object, CaseRuns> tableRunsByCase = new HashMap<>();
    /** Tells whether the user has interrupted the command. */
    private final Stop stop;
    private long runsInTable;
    private long runsLeftOutByAssume;

    private DesignColumn(CaseRunner runner, RunnableCases runnable, Map<Object, CaseResult> resultsByCase, Stop stop) {
        this.runner = runner;
        this.runnable = runnable;
        this.resultsByCase = resultsByCase;
        this.stop = stop;
    }

    /**
     * Runs every case of a test. A failing case does not stop the test, since the table must show all cases that fail.
     */
    public static DesignColumn run(Litmus test, Design design, Compare compare, Progress progress, Stop stop) {
        CaseRunner runner = new CaseRunner(design, compare);
        Map<Object, CaseResult> resultsByCase = new LinkedHashMap<>();
        String name = test.fileName() + " on " + design.name();
        // The callback returns why a case is skipped, or null. We can only find that out by running the case, so the
        // callback runs it and stores the result too.
        RunnableCases runnable = RunnableCases.of(test, PAGE_SIZE, testCase -> {
            if (stop.shouldStop()) {
                return "interrupted";
            }
            int cases = test.cases().size();
            progress.at(
                    name + String.format(Locale.ROOT, ", case %,d of %,d", resultsByCase.size() + 1, cases),
                    resultsByCase.size(),
                    cases);
            // The final calls that read every page back are left out, since the runner checks all pages by itself.
            CaseResult result = runner.run(test, testCase.withProgram(testCase.withoutReadBack()));
            resultsByCase.put(testCase.key(), result);
            return result.skipReason();
        });
        DesignColumn column = new DesignColumn(runner, runnable, resultsByCase, stop);
        Litmus.families(runnable.test().cases()).forEach(column::addFamilyToTable);
        return column;
    }

    /**
     * Copies the results of a family, the cases that differ only in the calls chosen for {@code any}, into the table.
     * Runs that break an {@code assume} line are left out. But if no run meets the assumptions, all runs are kept, so
     * that the table shows why the test is inconclusive.
     */
    private void addFamilyToTable(List<Litmus.Case> family) {
        Litmus test = runnable.test();
        boolean appliesAssumptions = someRunMeetsAssumptions(family);
        for (Litmus.Case testCase : family) {
            CaseResult result = resultOf(testCase);
            CaseRuns inTable = runsOf(testCase);
            // On the model a case runs exactly as written, so all its runs have this one variant of the program.
            Variant variant = Variant.exactly(testCase.program());
            result.outcomes().forEach((rawOutcome, tally) -> {
                // The calls that replace an "any" line have shifted the numbers of the later calls.
                RunOutcome outcome = testCase.anyChoice().renumberedAsInFile(rawOutcome);
                if (appliesAssumptions && test.breaksAssumption(testCase, outcome)) {
                    runsLeftOutByAssume += tally.count();
                } else {
                    inTable.add(outcome, new CaseRuns.Tally(variant, testCase.program(), tally.count(), tally.release()));
                    runsInTable += tally.count();
                }
            });
            String reasons = result.failures().stream()
                    .map(DesignFailure::reasonOf)
                    .distinct()
                    .collect(Collectors.joining(", or "));
            inTable.addFailures(reasons, result.failedRuns());
            if (result.incomplete() != null || result.failedRuns() > 0) {
                inTable.markIncomplete();
            }
        }
    }

    /** Whether at least one run of a family meets the test's {@code assume} lines. */
    private boolean someRunMeetsAssumptions(List<Litmus.Case> family) {
        Litmus test = runnable.test();
        return family.stream()
                .anyMatch(testCase ->
                        outcomesOf(testCase).stream().anyMatch(outcome -> !test.breaksAssumption(testCase, outcome)));
    }

    /** All outcomes of a case, including the outcomes that break an {@code assume} line. */
    private List<RunOutcome> outcomesOf(Litmus.Case testCase) {
        return resultOf(testCase).outcomes().keySet().stream()
                .map(testCase.anyChoice()::renumberedAsInFile)
                .toList();
    }

    /**
     * Returns the outcomes that the model allows for a case on a Linux release such as {@code 6.12}, whatever the test
     * assumes. For a release that is not among {@link #releases}, the outcomes of all releases are allowed. The list is
     * empty unless all runs of the case were made and have passed.
     */
    public List<RunOutcome> allowed(Litmus.Case testCase, String release) {
        List<RunOutcome> allowed = new ArrayList<>();
        if (!resultsByCase.containsKey(testCase.key()) || !isComplete(testCase)) {
            return allowed;
        }
        boolean isKnownRelease = releases().contains(release);
        resultOf(testCase).outcomes().forEach((outcome, tally) -> {
            boolean occursOnRelease =
                    tally.release().isEmpty() || tally.release().equals(release);
            if (!isKnownRelease || occursOnRelease) {
                allowed.add(testCase.anyChoice().renumberedAsInFile(outcome));
            }
        });
        return allowed;
    }

    @Override
    public List<String> releases() {
        return CaseResult.RELEASES;
    }

    /** Describes each limit that has made this fact unknown in one of these cases. */
    @Override
    public List<String> modelLimitsHiding(String fact, List<Litmus.Case> cases) {
        List<String> differences = new ArrayList<>();
        limitsMet(cases).forEach((limit, facts) -> {
            if (facts.contains(fact)) {
                differences.add(limit.difference());
            }
        });
        return differences;
    }

    /** Maps each limit that these cases have run into to the names of the facts that it has made unknown. */
    Map<ModelLimit, Set<String>> limitsMet(List<Litmus.Case> cases) {
        Map<ModelLimit, Set<String>> limits = new LinkedHashMap<>();
        for (Litmus.Case testCase : cases) {
            Map<ModelLimit, ? extends Collection<String>> limitsOfCase =
                    resultOf(testCase).limits();
            limitsOfCase.forEach((limit, facts) -> limits.computeIfAbsent(limit, absent -> new LinkedHashSet<>())
                    .addAll(facts));
        }
        return limits;
    }

    /** The limits that have made facts unknown. */
    public Set<ModelLimit> limitsMet() {
        return limitsMet(runnable.test().cases()).keySet();
    }

    @Override
    public CaseRuns runsOf(Litmus.Case testCase) {
        return tableRunsByCase.computeIfAbsent(testCase.key(), key -> new CaseRuns());
    }

    @Override
    public boolean isComplete(Litmus.Case testCase) {
        return !runsOf(testCase).isIncomplete() && !stop.shouldStop();
    }

    /** Names the operations of the shortest run with this outcome. Empty if the case has no other outcome. */
    @Override
    public String describeRun(Litmus.Case testCase, RunOutcome outcome) {
        if (resultOf(testCase).outcomes().size() == 1) {
            return "";
        }
        return resultOf(testCase).outcomes().entrySet().stream()
                .filter(tally -> testCase.anyChoice().renumberedAsInFile(tally.getKey()).equals(outcome))
                .map(Map.Entry::getValue)
                .min(Comparator.comparingInt(tally -> tally.witness().ops().size()))
                .map(DesignColumn::describe)
                .orElse("");
    }

    /** Gives a phrase such as "as Linux 6.12, the steps A, B", where A and B are the operations of one of the runs. */
    private static String describe(CaseResult.Runs tally) {
        String release = tally.release().isEmpty() ? "" : "as Linux " + tally.release() + ", ";
        return tally.witness().ops().stream()
                .map(op -> Ops.kindOf(op).name())
                .collect(Collectors.joining(", ", release + "the steps ", ""));
    }

    @Override
    public boolean isModel() {
        return true;
    }

    /** The table of outcomes. A case is left out if {@code assume} lines have removed all its runs. */
    public OutcomeTable<DesignColumn> table() {
        return table(testCase -> true);
    }

    OutcomeTable<DesignColumn> table(Predicate<Litmus.Case> chosen) {
        Litmus test = runnable.test();
        List<Litmus.Case> shown = test.cases().stream()
                .filter(chosen)
                .filter(testCase -> !isLeftOutByAssume(testCase))
                .toList();
        return new OutcomeTable<>(test.withCases(shown), this, /* base= */ null);
    }

    /** Whether the test's assumptions have removed all runs of a case. */
    private boolean isLeftOutByAssume(Litmus.Case testCase) {
        return !runsOf(testCase).hasRun() && !resultOf(testCase).outcomes().isEmpty();
    }

    /**
     * The first failure for each distinct reason. The cases that an {@code any} line generates are sorted by their
     * number of calls, so the first failure is also the shortest.
     */
    public List<DesignFailure> failures() {
        Map<String, DesignFailure> byReason = new LinkedHashMap<>();
        for (Litmus.Case testCase : runnable.test().cases()) {
            for (CaseResult.FailedRun run : resultOf(testCase).failures()) {
                byReason.putIfAbsent(DesignFailure.reasonOf(run), new DesignFailure(runnable.test(), testCase, run));
            }
        }
        return List.copyOf(byReason.values());
    }

    CaseResult resultOf(Litmus.Case testCase) {
        return Optional.ofNullable(resultsByCase.get(testCase.key())).orElseThrow();
    }

    // ---- for DesignVerdict and DesignNotes

    /** The number of runs in which an allocation was made to fail. A test asks for that with {@code fail-nth}. */
    long injectedRuns() {
        return resultsByCase.values().stream().mapToLong(CaseResult::injectedRuns).sum();
    }

    /** The test with only the cases that the design can run. */
    Litmus test() {
        return runnable.test();
    }

    RunnableCases runnableCases() {
        return runnable;
    }

    /** The result of every case that was tried, including the skipped cases. */
    Collection<CaseResult> allResults() {
        return resultsByCase.values();
    }

    /** The number of cases in which some run has failed a check. */
    long failedCases() {
        return tableRunsByCase.values().stream().filter(runs -> runs.failedRuns() > 0).count();
    }

    long runsInTable() {
        return runsInTable;
    }

    long runsLeftOutByAssume() {
        return runsLeftOutByAssume;
    }

    boolean isInterrupted() {
        return stop.shouldStop();
    }

    CaseRunner runner() {
        return runner;
    }
}
