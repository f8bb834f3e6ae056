package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.result.VerdictLine;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.engine.SearchResult;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.RunEvidence.Diverged;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Explored;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Gaps;
import dev.pagetwin.spec.monitor.HardwareRules;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Widening;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The outcome of {@code pagetwin explore}, which visits every reachable state of some presets. A preset is a machine
 * size with a set of enabled operations.
 *
 * <p>This record derives the verdict. A search without a failure passes only if it has no <em>gaps</em> in its
 * coverage, and is otherwise inconclusive. A search has a gap if it stopped at a limit, or missed something that its
 * preset is meant to test; see {@link #gaps}. {@link ExploreText}, {@link ExploreJson} and {@link ExploreTable} format
 * the report.
 *
 * <p>A <em>row</em> is the result of one preset. A row is <em>exhausted</em> if its search has visited every state.
 *
 * <p>The <em>design</em> (the implementation under test) may mark conditions with {@code @Sometimes}, to demand that
 * each holds in at least one state. A condition that never holds is a gap too.
 *
 * @param subject what was explored, in words
 * @param requiresEveryOperation whether an enabled operation that never runs counts as a gap
 * @param rows the search of each preset, in order; only the last one can have failed
 * @param counterexample a shortest counterexample, or null
 * @param cexFileName the file of that counterexample, or null
 * @param presetsNotSearched the presets that were not explored because of an interrupt
 * @param untested further gaps, which concern no single preset
 */
public record ExploreReport(
        String subject,
        List<String> notes,
        boolean requiresEveryOperation,
        List<ExplorationResult> rows,
        @Nullable Counterexample counterexample,
        @Nullable String cexFileName,
        List<String> presetsNotSearched,
        List<String> untested) {
    /** The name of the test result that lists the design's {@code @Sometimes} conditions which no state meets. */
    public static final String SOMETIMES_RESULT_NAME = "sometimes";

    /** The last line of the report gives at most this many reasons for an inconclusive verdict. */
    private static final int MAX_REASONS = 3;

    // ---- the verdict

    /** The verdict, without regard to any baseline (the user's list of known failures). */
    public Verdict verdict() {
        return RunResult.verdictOf(tests(rows));
    }

    boolean hasFailed() {
        return rows.stream().anyMatch(ExploreReport::isFailure);
    }

    /** Whether the search of a preset has found a failing run. */
    private static boolean isFailure(ExplorationResult row) {
        return row.failingSteps() != null;
    }

    private static long statesVisited(ExplorationResult row) {
        return row.outcome().distinct();
    }

    /** The last line of the report: the verdict and its reason. */
    public String verdictSentence() {
        return verdictLine().text();
    }

    /** The two parts of the {@link #verdictSentence}. */
    public VerdictLine verdictLine() {
        return new VerdictLine(verdict(), conclusion());
    }

    /** The reason for the verdict. */
    public String conclusion() {
        long states = rows.stream().mapToLong(ExploreReport::statesVisited).sum();
        if (verdict() == Verdict.PASS) {
            return "all of " + Phrases.count(states, "state") + " in " + Phrases.count(rows.size(), "preset")
                    + ", no divergence, deadlock or leak";
        }
        return hasFailed() ? describeFailure() : summariseInconclusive();
    }

    /** Names the preset that has failed, the length of the failing run, what it breaks, and its file. */
    private String describeFailure() {
        ExplorationResult last = rows.get(rows.size() - 1);
        // If the specification breaks its own invariant, there is no counterexample. Then take the steps from the row.
        List<?> ops = counterexample == null ? last.failingSteps() : counterexample.steps();
        String steps = Phrases.count(ops == null ? 0 : ops.size(), "step");
        String where = last.settings().preset().name() + " in " + steps;
        String breaks =
                counterexample == null ? "" : ", " + counterexample.divergence().brief();
        return where + breaks + (cexFileName == null ? "" : "; see " + cexFileName);
    }

    /** The first few reasons for an inconclusive verdict, in one line. */
    private String summariseInconclusive() {
        List<String> reasons = inconclusiveMessages();
        if (reasons.size() <= MAX_REASONS) {
            return String.join("; ", reasons);
        }
        return String.join("; ", reasons.subList(0, MAX_REASONS)) + "; and " + (reasons.size() - MAX_REASONS) + " more";
    }

    private List<String> inconclusiveMessages() {
        return tests().stream()
                .filter(TestResult::isInconclusive)
                .map(TestResult::message)
                .toList();
    }

    /**
     * The report as a list of test results: one for each preset, and one for each gap that concerns no single preset.
     * If there is a counterexample, its preset is left out, because the caller reports that failure itself.
     */
    public List<TestResult> tests() {
        return tests(rows.stream()
                .filter(row -> !isFailure(row) || counterexample == null)
                .toList());
    }

    /** One result for each of the given presets, and one for each gap that concerns no single preset. */
    private List<TestResult> tests(List<ExplorationResult> chosenRows) {
        List<TestResult> tests = new ArrayList<>();
        untested.forEach(reason -> tests.add(ModelVerdicts.judge(new Gaps("coverage", reason))));
        chosenRows.forEach(row -> tests.add(resultOfPreset(row)));
        if (!unreachableConditions().isEmpty()) {
            // An unmet condition is a gap and not a failure, because it may need a feature that these presets lack.
            tests.add(ModelVerdicts.judge(new Gaps(SOMETIMES_RESULT_NAME, describeUnreachableConditions())));
        }
        if (!presetsNotSearched.isEmpty()) {
            tests.add(ModelVerdicts.judge(
                    new Gaps("search", "interrupted before " + Phrases.count(presetsNotSearched.size(), "preset"))));
        }
        return tests;
    }

    /** The verdict on one preset. */
    TestResult resultOfPreset(ExplorationResult row) {
        String name = row.settings().preset().name();
        return ModelVerdicts.judge(
                isFailure(row)
                        ? new Diverged(name, describeFailure())
                        : new Explored(name, statesVisited(row), gaps(row)));
    }

    /** The gaps that keep a preset without a failure from passing, each as a phrase. */
    List<String> gaps(ExplorationResult row) {
        List<String> gaps = new ArrayList<>();
        // A preset that combines features, such as swap and fork, is meant to test how they interact.
        if (row.featuresNeverTogether()) {
            gaps.add("its features never acted on the same page");
        }
        // A widened preset has been made larger to reach some goal, such as two pages in swap at once.
        Widening widening = row.settings().preset().widening();
        if (widening != null && row.isExhausted() && row.statesMeetingWideningGoal() == 0) {
            gaps.add("it never had " + widening.goal());
        }
        if (!row.isExhausted()) {
            gaps.add(describeLimit(row));
        }
        // In each state, the progress check searches for a way to finish all calls and free all memory. It may give up.
        if (row.statesWithProgressUndecided() > 0) {
            gaps.add("the progress check gave up in " + Phrases.count(row.statesWithProgressUndecided(), "state"));
        }
        // The search was looking for one particular failure, and has ignored failures of other kinds.
        if (row.ignoredFailures() > 0) {
            gaps.add(Phrases.count(row.ignoredFailures(), "divergence") + " of another kind");
        }
        if (!enabledButNeverRun(row).isEmpty()) {
            gaps.add("enabled but never run: " + String.join(", ", enabledButNeverRun(row)));
        }
        return gaps;
    }

    /** The enabled operations that count as gaps because they never ran. Only a complete, passing search has any. */
    private List<String> enabledButNeverRun(ExplorationResult row) {
        return requiresEveryOperation && row.isExhausted() && !isFailure(row) ? row.operationsNeverTaken() : List.of();
    }

    /** Says why a search has not visited every state. */
    private static String describeLimit(ExplorationResult row) {
        // The reason names what has stopped the search early. If it is null, the search has ended at its depth limit.
        String reason = row.outcome().reason();
        return reason == null
                ? "the depth of " + row.settings().depth() + " steps was reached"
                : "stopped at depth " + row.depth() + ", " + reason;
    }

    /** The {@code @Sometimes} conditions that hold in no state. Empty unless all presets were searched completely. */
    private List<String> unreachableConditions() {
        boolean complete = presetsNotSearched.isEmpty() && rows.stream().allMatch(ExplorationResult::isExhausted);
        return complete ? coverage().commonToAllPresets(ExplorationResult::conditionsNeverMet) : List.of();
    }

    private String describeUnreachableConditions() {
        return "no state of " + Phrases.count(rows.size(), "preset") + " meets @Sometimes "
                + String.join(", ", unreachableConditions());
    }

    // ---- parts of the printed report

    /** The {@link #notes}, and a further note for each rule in {@link #monitorsForReview}. */
    public List<String> allNotes() {
        return Stream.concat(notes.stream(), monitorsForReview().stream().map(HardwareRules::reviewNote))
                .toList();
    }

    /**
     * The names of the broken monitors that do not fail a run, but ask a person to review the design. A monitor is a
     * rule about the PTE writes and TLB flushes of a step.
     */
    public List<String> monitorsForReview() {
        return rows.stream()
                .flatMap(row -> row.monitorsBrokenForReview().stream())
                .distinct()
                .toList();
    }

    /**
     * If a search of the specification alone has failed, lists the broken invariant and the steps that lead there. Such
     * a failure has no counterexample file.
     */
    public List<String> traceOfSpecification() {
        List<String> lines = new ArrayList<>();
        for (ExplorationResult row : rows) {
            List<Op> failing = row.failingSteps();
            SearchResult.Violation violation = row.outcome().violation();
            boolean isOfSpecificationAlone = row.settings().design() == null;
            if (failing != null && violation != null && isOfSpecificationAlone) {
                lines.add(violation.property());
                failing.forEach(op -> lines.add("  " + OpText.of(op)));
            }
        }
        return lines;
    }

    /** The lines of the detailed text report, for --verbose. */
    public List<String> verboseLines() {
        return new ExploreText(this).lines();
    }

    /** The report as a record that can be written as JSON. */
    public Record json() {
        return ExploreJson.of(this);
    }

    /** Divides {@code count} by the seconds that the search of a preset has taken. */
    static long perSecond(long count, ExplorationResult row) {
        return row.nanos() == 0 ? 0 : Math.round(count * 1e9 / row.nanos());
    }

    /** Why the search of a preset ended, as tables show it. */
    public String describeOutcome(ExplorationResult row) {
        if (isFailure(row)) {
            return resultOfPreset(row).verdict().name();
        }
        return row.isExhausted() ? "exhausted" : "limit";
    }

    /** What the searches of all presets have reached together. */
    public ExploreCoverage coverage() {
        return new ExploreCoverage(rows);
    }
}
