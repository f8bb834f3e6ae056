package dev.pagetwin.checker.litmus.check;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.litmus.Answer;
import dev.pagetwin.checker.litmus.CaseRuns;
import dev.pagetwin.checker.litmus.Claim;
import dev.pagetwin.checker.litmus.ClaimCheck;
import dev.pagetwin.checker.litmus.Column;
import dev.pagetwin.checker.litmus.Fact;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.OutcomeTable;
import dev.pagetwin.checker.litmus.RunnableCases;
import dev.pagetwin.checker.litmus.UnmetClaim;
import dev.pagetwin.checker.litmus.Variant;
import dev.pagetwin.checker.litmus.run.CaseResult;
import dev.pagetwin.checker.litmus.run.CaseRunner;
import dev.pagetwin.checker.litmus.run.ModelLimit;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.verdict.LitmusEvidence;
import dev.pagetwin.checker.litmus.verdict.LitmusEvidence.OpenClaim;
import dev.pagetwin.checker.litmus.verdict.LitmusEvidence.Outcomes;
import dev.pagetwin.checker.litmus.verdict.LitmusVerdicts;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.RunEvidence.Diverged;
import dev.pagetwin.checker.model.verdict.RunEvidence.Inapplicable;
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
import java.util.stream.Stream;

/**
 * Runs all cases of a litmus test on one design, and holds the results as a {@link Column} of the outcome table. It
 * also gives the verdicts of the test and its claims, and the notes that are printed below the table.
 *
 * <p>A <em>design</em> is an implementation of the model, in Java or C. A <em>case</em> is the test's program for one
 * value of each variable. A case is run once for each path that Linux could take through it. The <em>outcome</em> of a
 * run consists of <em>facts</em>, such as a call's result or a tag that was read. A <em>claim</em> is an assertion
 * about outcomes.
 *
 * <p>A test's {@code any} line stands for arbitrary calls. A <em>family</em> is a set of cases that differ only in
 * the calls chosen for such lines. A <em>limit</em> is a known difference between the model and Linux, which makes some
 * facts unknown. A <em>gap</em> is an outcome that a real kernel has shown although the model does not allow it.
 *
 * <p>An {@code assume} line of a test is a condition on outcomes: only the runs that meet it count. A <em>tally</em>
 * counts the runs that have one outcome, and keeps one of these runs as a <em>witness</em>. A tally names a Linux
 * release if only that release has the outcome. An {@link Answer} holds one outcome.
 */
public final class DesignColumn implements Column {
    /** The page size in bytes that gives {@code cont} and {@code pmd} their values on the model. */
    public static final int PAGE_SIZE = 4096;

    /** The most unknown facts that the warning about a limit lists. */
    private static final int MOST_FACTS_NAMED = 8;

    private final CaseRunner runner;
    /** The test without the cases that the design cannot run, and the reasons for leaving them out. */
    private final RunnableCases runnable;

    /** The raw result of each case, by the case's key. */
    private final Map<Object, CaseResult> results;

    /**
     * The runs that the table shows, by the case's key. Runs that break an {@code assume} line are left out.
     */
    private final Map<Object, CaseRuns> runs = new HashMap<>();
    /** Tells whether the user has interrupted the command. */
    private final Stop stop;
    /** The number of runs in the table. */
    private long keptRuns;
    /** The number of runs that an {@code assume} line has left out. */
    private long filteredRuns;

    private DesignColumn(CaseRunner runner, RunnableCases runnable, Map<Object, CaseResult> results, Stop stop) {
        this.runner = runner;
        this.runnable = runnable;
        this.results = results;
        this.stop = stop;
    }

    /**
     * Runs every case of a test. A failing case does not stop the test, since the table must show all cases that fail.
     */
    public static DesignColumn run(Litmus test, Design design, Compare compare, Progress progress, Stop stop) {
        CaseRunner runner = new CaseRunner(design, compare);
        Map<Object, CaseResult> results = new LinkedHashMap<>();
        String name = test.fileName() + " on " + design.name();
        // The callback returns why a case is skipped, or null. We can only find that out by running the case, so the
        // callback runs it and stores the result too.
        RunnableCases runnable = RunnableCases.of(test, PAGE_SIZE, testCase -> {
            if (stop.shouldStop()) {
                return "interrupted";
            }
            int cases = test.cases().size();
            progress.at(
                    name + String.format(Locale.ROOT, ", case %,d of %,d", results.size() + 1, cases),
                    results.size(),
                    cases);
            // The final calls that read every page back are left out, since the runner checks all pages by itself.
            CaseResult result = runner.run(test, testCase.withProgram(testCase.withoutReadBack()));
            results.put(testCase.key(), result);
            return result.skipReason();
        });
        DesignColumn column = new DesignColumn(runner, runnable, results, stop);
        Litmus.families(runnable.test().cases()).forEach(column::addFamily);
        return column;
    }

    /**
     * Moves the results of a family into the table, without the runs that break an {@code assume} line. If no run meets
     * the assumptions, all runs are kept, so that the table shows why the test is inconclusive.
     */
    private void addFamily(List<Litmus.Case> family) {
        Litmus test = runnable.test();
        boolean appliesAssumptions = meetsAssumptions(family);
        for (Litmus.Case testCase : family) {
            CaseResult result = resultOf(testCase);
            CaseRuns kept = runsOf(testCase);
            // On the model a case runs exactly as written, so all its runs have this one variant of the program.
            Variant variant = Variant.exactly(testCase.program());
            result.outcomes().forEach((rawOutcome, tally) -> {
                // Facts are named by the numbers of their calls, and the calls that replace an "any" line shift these
                // numbers. asWritten() goes back to the numbers in the test's file.
                Answer outcome = testCase.choice().asWritten(rawOutcome);
                if (appliesAssumptions && test.rulesOut(testCase, outcome)) {
                    filteredRuns += tally.count();
                } else {
                    kept.add(outcome, new CaseRuns.Tally(variant, testCase.program(), tally.count(), tally.release()));
                    keptRuns += tally.count();
                }
            });
            String reasons = result.failures().stream()
                    .map(DesignFailure::reasonOf)
                    .distinct()
                    .collect(Collectors.joining(", or "));
            kept.addFailures(reasons, result.failedRuns());
            // incomplete() gives the reason why some runs were not made, or null if all were made.
            if (result.incomplete() != null || result.failedRuns() > 0) {
                kept.markIncomplete();
            }
        }
    }

    private CaseResult resultOf(Litmus.Case testCase) {
        return Optional.ofNullable(results.get(testCase.key())).orElseThrow();
    }

    /** All outcomes of a case, including the outcomes that break an {@code assume} line. */
    private List<Answer> outcomesOf(Litmus.Case testCase) {
        return resultOf(testCase).outcomes().keySet().stream()
                .map(testCase.choice()::asWritten)
                .toList();
    }

    /**
     * Returns the outcomes that the model allows for a case on a Linux release such as {@code 6.12}, whatever the test
     * assumes. For a release that is not among {@link #releases}, the outcomes of all releases are allowed. The list is
     * empty unless all runs of the case were made and have passed.
     */
    public List<Answer> allowed(Litmus.Case testCase, String release) {
        List<Answer> allowed = new ArrayList<>();
        if (!results.containsKey(testCase.key()) || !isComplete(testCase)) {
            return allowed;
        }
        boolean isKnownRelease = releases().contains(release);
        resultOf(testCase).outcomes().forEach((outcome, tally) -> {
            boolean occursOnRelease =
                    tally.release().isEmpty() || tally.release().equals(release);
            if (!isKnownRelease || occursOnRelease) {
                allowed.add(testCase.choice().asWritten(outcome));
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
    public List<String> limitsHiding(String fact, List<Litmus.Case> cases) {
        List<String> differences = new ArrayList<>();
        limitsMet(cases).forEach((limit, facts) -> {
            if (facts.contains(fact)) {
                differences.add(limit.difference());
            }
        });
        return differences;
    }

    /** Maps each limit that these cases have run into to the names of the facts that it has made unknown. */
    private Map<ModelLimit, Set<String>> limitsMet(List<Litmus.Case> cases) {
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

    /** A sentence for each limit that has made facts unknown. */
    private List<String> limitWarnings() {
        Litmus test = runnable.test();
        List<String> warnings = new ArrayList<>();
        limitsMet(test.cases()).forEach((limit, facts) -> {
            List<Litmus.Case> cases = test.cases().stream()
                    .filter(testCase -> resultOf(testCase).limits().containsKey(limit))
                    .toList();
            String forCases = cases.size() < test.cases().size() ? " for " + test.describe(cases) : "";
            warnings.add("a limit of the model" + forCases + ": " + limit.difference() + " Unknown from there on: "
                    + Phrases.first(MOST_FACTS_NAMED, List.copyOf(facts)));
        });
        return warnings;
    }

    @Override
    public CaseRuns runsOf(Litmus.Case testCase) {
        return runs.computeIfAbsent(testCase.key(), key -> new CaseRuns());
    }

    @Override
    public boolean isComplete(Litmus.Case testCase) {
        return !runsOf(testCase).isIncomplete() && !stop.shouldStop();
    }

    /** Names the operations of the shortest run with this outcome. Empty if the case has no other outcome. */
    @Override
    public String describeRun(Litmus.Case testCase, Answer outcome) {
        if (resultOf(testCase).outcomes().size() == 1) {
            return "";
        }
        return resultOf(testCase).outcomes().entrySet().stream()
                .filter(tally -> testCase.choice().asWritten(tally.getKey()).equals(outcome))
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

    private OutcomeTable<DesignColumn> table(Predicate<Litmus.Case> chosen) {
        Litmus test = runnable.test();
        List<Litmus.Case> shown = test.cases().stream()
                .filter(chosen)
                .filter(testCase -> !isFilteredOut(testCase))
                .toList();
        return new OutcomeTable<>(test.withCases(shown), this, /* base= */ null);
    }

    /** Whether the test's assumptions have removed all runs of a case. */
    private boolean isFilteredOut(Litmus.Case testCase) {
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

    /**
     * A result for each claim that does not hold, or cannot be judged. A claim that is broken only in cases where the
     * model has a gap does not fail.
     */
    public List<TestResult> brokenClaims(Predicate<Litmus.Case> hasGap) {
        List<Litmus.Case> cases = runnable.test().cases();
        if (cases.isEmpty()) {
            return List.of();
        }
        List<UnmetClaim> claims = ClaimCheck.unmetIn(table(), /* namesCases= */ true);
        if (cases.stream().anyMatch(hasGap)) {
            // Check the claims a second time, on only the cases without a gap.
            List<Claim> brokenOutsideGaps = ClaimCheck.unmetIn(table(hasGap.negate()), /* namesCases= */ false).stream()
                    .filter(DesignColumn::isRefuted)
                    .map(UnmetClaim::claim)
                    .toList();
            // inGap() marks a claim as broken only where the model is known to differ from Linux.
            claims.replaceAll(unmet -> {
                boolean isBrokenOnlyInGaps = isRefuted(unmet) && !brokenOutsideGaps.contains(unmet.claim());
                return isBrokenOnlyInGaps ? unmet.inGap() : unmet;
            });
        }
        // Turn each unmet claim into a result with a verdict.
        return claims.stream().map(OpenClaim::new).map(LitmusVerdicts::judge).toList();
    }

    /** Whether a claim other than an assumption is broken. */
    private static boolean isRefuted(UnmetClaim unmet) {
        return unmet.cause() == UnmetClaim.Cause.BROKEN && !unmet.isAssumption();
    }

    /** The result of the test, given its {@link #brokenClaims}. */
    public TestResult verdict(List<TestResult> brokenClaims) {
        Litmus test = runnable.test();
        if (test.cases().isEmpty()) {
            // Every case was skipped. judge() turns a finding, such as Inapplicable, into a result with a verdict.
            return ModelVerdicts.judge(new Inapplicable(test.name(), String.join("; ", runnable.skipped())));
        }
        long failed =
                runs.values().stream().filter(caseRuns -> caseRuns.failed() > 0).count();
        if (failed > 0) {
            return ModelVerdicts.judge(new Diverged(
                    test.name(),
                    "the design fails in " + failed + " of "
                            + Phrases.count(test.cases().size(), "case")));
        }
        return LitmusVerdicts.judge(new Outcomes(table(), brokenClaims, keptRuns, stop.shouldStop(), modelLimits()));
    }

    /** Whether at least one run of a family meets the test's {@code assume} lines. */
    private boolean meetsAssumptions(List<Litmus.Case> family) {
        Litmus test = runnable.test();
        return family.stream()
                .anyMatch(testCase ->
                        outcomesOf(testCase).stream().anyMatch(outcome -> !test.rulesOut(testCase, outcome)));
    }

    /** Collects for the verdict what the model has left open: runs that were not made, and facts that it lacks. */
    private LitmusEvidence.ModelLimits modelLimits() {
        // Why the first incomplete case did not make all its runs. Stays null if every case is complete.
        String runsLeftOut = null;
        for (CaseResult result : results.values()) {
            if (runsLeftOut == null) {
                runsLeftOut = result.incomplete();
            }
        }
        // The facts that are unknown because the model does not have them at all, and not because of a limit.
        List<String> lackedFacts = unknownFacts().stream()
                .filter(name -> lacks(runnable.test(), name))
                .filter(name -> limitsHiding(name, runnable.test().cases()).isEmpty())
                .toList();
        return new LitmusEvidence.ModelLimits(runsLeftOut, lackedFacts, caveats());
    }

    /** The names of the facts that the test asks for, and that are unknown somewhere in the table. */
    private List<String> unknownFacts() {
        return runnable.test().cases().stream()
                .flatMap(testCase -> testCase.writtenFacts().stream()
                        .filter(fact -> fact.isUnknownIn(runsOf(testCase).outcomes())))
                .map(Fact::name)
                .distinct()
                .toList();
    }

    /** The number of runs in which an allocation was made to fail. A test asks for that with {@code fail-nth}. */
    private long injectedRuns() {
        return results.values().stream().mapToLong(CaseResult::injectedRuns).sum();
    }

    /** Short phrases for the command's summary line, which say what these runs have left untested. */
    public List<String> caveats() {
        List<String> caveats = new ArrayList<>(runnable.caveats());
        if (!limitsMet().isEmpty()) {
            caveats.add("a limit of the model makes some facts unknown");
        } else if (!unknownFacts().isEmpty()) {
            caveats.add("some facts are unknown");
        }
        // injected() is the index of the call that has fail-nth=*.
        boolean asksForInjection =
                runnable.test().cases().stream().anyMatch(testCase -> testCase.injected() != Program.NO_CALL);
        if (asksForInjection && injectedRuns() == 0) {
            caveats.add("fail-nth injected no failure in a test");
        }
        return caveats;
    }

    /** The test's question, its table and the {@link #notes}. */
    public List<String> lines() {
        return Stream.of(runnable.test().questionLines(), table().lines(), notes())
                .flatMap(List::stream)
                .toList();
    }

    /**
     * The lines below the table, which say what the runs have reached and left out. A test passes even if it never
     * reaches the situation that it was written for, so the user needs these lines to trust a PASS.
     */
    public List<String> notes() {
        OutcomeTable<DesignColumn> table = table();
        if (table.test().cases().isEmpty()) {
            return List.of();
        }
        Set<String> statements = new LinkedHashSet<>(limitWarnings());
        // For each "exists" claim that holds, describe the shortest run that satisfies it.
        statements.addAll(ClaimCheck.witnessesIn(table));
        if (injectedRuns() > 0) {
            statements.add("fail-nth injected " + Phrases.count(injectedRuns(), "failure"));
        }
        if (filteredRuns > 0) {
            statements.add("assume left out " + Phrases.count(filteredRuns, "run"));
        }
        for (List<Litmus.Case> family : Litmus.families(runnable.test().cases())) {
            // A note of a case says that a setting had no effect. It is shown only if every case of the family has that
            // note.
            Set<String> common = new LinkedHashSet<>(resultOf(family.get(0)).notes());
            family.forEach(testCase -> common.retainAll(resultOf(testCase).notes()));
            statements.addAll(common);
        }
        statements.addAll(runnable.statements());
        List<String> lines = new ArrayList<>();
        statements.forEach(statement -> lines.addAll(Wrap.words("  - ", statement)));
        if (!stop.shouldStop()) {
            // Show the state of the pages at the end of the first case. This runs that case once more.
            lines.addAll(EndState.lines(table.test(), runner));
        }
        return lines;
    }
}
