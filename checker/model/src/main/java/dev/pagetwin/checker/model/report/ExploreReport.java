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
import dev.pagetwin.checker.model.twin.Design;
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
 * The outcome of {@code pagetwin explore}, which searches every reachable state of some presets. A preset is a machine
 * size with a set of enabled operations. This record derives the verdict. {@link ExploreText}, {@link ExploreJson} and
 * {@link ExploreTable} format the report.
 *
 * <p>The verdict is a pass if no search has failed, and there are no <em>gaps</em>. A gap is something that should have
 * been covered and was not, for example because a search stopped at a limit. With gaps, the verdict is inconclusive.
 *
 * @param subject what was explored, in words
 * @param requiresEveryOperation whether an enabled operation that never runs counts as a gap
 * @param searches the search of each preset, in order; only the last one can have failed
 * @param counterexample the counterexample of that failure, or null
 * @param cexFileName the file of that counterexample, or null
 * @param presetsNotSearched the presets that were not explored because of an interrupt
 * @param untested further gaps, which concern no single preset
 */
public record ExploreReport(
        String subject,
        List<String> notes,
        boolean requiresEveryOperation,
        List<ExplorationResult> searches,
        @Nullable Counterexample counterexample,
        @Nullable String cexFileName,
        List<String> presetsNotSearched,
        List<String> untested) {
    /** The name of the test result that lists the {@link #unreachableConditions}. */
    public static final String SOMETIMES_RESULT_NAME = "sometimes";

    /** The last line of the report gives at most this many reasons for an inconclusive verdict. */
    private static final int MAX_REASONS = 3;

    // ---- the verdict

    /** The verdict, without regard to any baseline (the user's list of known failures). */
    public Verdict verdict() {
        return RunResult.verdictOf(testResultsWith(searches));
    }

    /** The reason for the verdict. */
    public String conclusion() {
        if (verdict() == Verdict.PASS) {
            long states =
                    searches.stream().mapToLong(ExploreReport::statesVisited).sum();
            return "all of " + Phrases.count(states, "state") + " in " + Phrases.count(searches.size(), "preset")
                    + ", no divergence, deadlock or leak";
        }
        return hasFailed() ? describeFailure() : describeFirstGaps();
    }

    /** The last line of the report: the verdict and its reason. */
    public VerdictLine verdictLine() {
        return new VerdictLine(verdict(), conclusion());
    }

    /** The {@link #verdictLine} as text. */
    public String verdictSentence() {
        return verdictLine().text();
    }

    /**
     * The report as a list of test results. If there is a counterexample, its search is left out, because the caller
     * reports that failure itself.
     */
    public List<TestResult> tests() {
        if (counterexample == null) {
            return testResultsWith(searches);
        }
        return testResultsWith(
                searches.stream().filter(search -> !isFailure(search)).toList());
    }

    /** One result for each of the given searches, and one for each gap that concerns no single preset. */
    private List<TestResult> testResultsWith(List<ExplorationResult> chosen) {
        List<TestResult> results = new ArrayList<>();
        untested.forEach(reason -> results.add(resultOfGap("coverage", reason)));
        chosen.forEach(search -> results.add(resultOfPreset(search)));
        List<String> unreachable = unreachableConditions();
        if (!unreachable.isEmpty()) {
            // This is a gap and not a failure, because a condition may need a feature that these presets lack.
            String reason = "no state of " + Phrases.count(searches.size(), "preset") + " meets @Sometimes "
                    + String.join(", ", unreachable);
            results.add(resultOfGap(SOMETIMES_RESULT_NAME, reason));
        }
        if (!presetsNotSearched.isEmpty()) {
            String reason = "interrupted before " + Phrases.count(presetsNotSearched.size(), "preset");
            results.add(resultOfGap("search", reason));
        }
        return results;
    }

    private static TestResult resultOfGap(String testName, String reason) {
        return ModelVerdicts.judge(new Gaps(testName, reason));
    }

    /** The verdict on one preset. */
    TestResult resultOfPreset(ExplorationResult search) {
        String name = search.settings().preset().name();
        if (isFailure(search)) {
            return ModelVerdicts.judge(new Diverged(name, describeFailure()));
        }
        return ModelVerdicts.judge(new Explored(name, statesVisited(search), gaps(search)));
    }

    private static long statesVisited(ExplorationResult search) {
        return search.outcome().distinctStates();
    }

    // ---- a failure

    boolean hasFailed() {
        return searches.stream().anyMatch(ExploreReport::isFailure);
    }

    private static boolean isFailure(ExplorationResult search) {
        return search.failingSteps() != null;
    }

    /** Names the preset that has failed, the length of the failing run, what it breaks, and its file. */
    private String describeFailure() {
        ExplorationResult failed = searches.getLast();
        String preset = failed.settings().preset().name();
        String seeFile = cexFileName == null ? "" : "; see " + cexFileName;
        if (counterexample != null) {
            String length = Phrases.count(counterexample.steps().size(), "step");
            return preset + " in " + length + ", " + counterexample.divergence().brief() + seeFile;
        }
        // A search of the specification alone has no counterexample, and ExploreTable passes none.
        List<Op> steps = failed.failingSteps();
        return preset + " in " + Phrases.count(steps == null ? 0 : steps.size(), "step") + seeFile;
    }

    // ---- gaps

    private String describeFirstGaps() {
        List<String> reasons = tests().stream()
                .filter(TestResult::isInconclusive)
                .map(TestResult::message)
                .toList();
        if (reasons.size() <= MAX_REASONS) {
            return String.join("; ", reasons);
        }
        return String.join("; ", reasons.subList(0, MAX_REASONS)) + "; and " + (reasons.size() - MAX_REASONS) + " more";
    }

    /** The gaps in the search of one preset, each as a phrase. */
    List<String> gaps(ExplorationResult search) {
        List<String> gaps = new ArrayList<>();
        boolean sawEveryState = search.isExhausted();
        // A preset that combines features, such as swap and fork, is meant to test how they interact.
        if (search.featuresNeverTogether()) {
            gaps.add("its features never acted on the same page");
        }
        // A widened preset has been made larger to reach some goal, such as two pages in swap at once.
        Widening widening = search.settings().preset().widening();
        if (widening != null && sawEveryState && search.statesMeetingWideningGoal() == 0) {
            gaps.add("it never had " + widening.goal());
        }
        if (!sawEveryState) {
            gaps.add(describeLimit(search) + describeCauseOfStates(search));
        }
        // In each state, the progress check looks for a way to finish all calls and free all memory. It may give up.
        if (search.statesWithProgressUndecided() > 0) {
            gaps.add("the progress check gave up in " + Phrases.count(search.statesWithProgressUndecided(), "state"));
        }
        // A search for one particular failure ignores failures of other kinds.
        if (search.ignoredFailures() > 0) {
            gaps.add(Phrases.count(search.ignoredFailures(), "divergence") + " of another kind");
        }
        boolean mustHaveRunEverything = requiresEveryOperation && sawEveryState && !isFailure(search);
        if (mustHaveRunEverything && !search.operationsNeverTaken().isEmpty()) {
            gaps.add("enabled but never run: " + String.join(", ", search.operationsNeverTaken()));
        }
        return gaps;
    }

    /** Says why a search has not visited every state. */
    private static String describeLimit(ExplorationResult search) {
        String reasonForEarlyStop = search.outcome().reason();
        return reasonForEarlyStop == null
                ? "the depth of " + search.settings().depth() + " steps was reached"
                : "stopped at depth " + search.depth() + ", " + reasonForEarlyStop;
    }

    private static String describeCauseOfStates(ExplorationResult search) {
        Design design = search.settings().design();
        String field = design == null || search.outcome().reason() == null || isFailure(search)
                ? null
                : design.scope().fieldWithMostValues();
        return field == null ? "" : "; of the design's fields, " + field + " has the most values";
    }

    /**
     * The implementation under test may mark a condition with {@code @Sometimes}, to demand that it holds in at least
     * one state. Lists those that hold in no state. The list is empty unless all presets were searched completely.
     */
    private List<String> unreachableConditions() {
        boolean complete = presetsNotSearched.isEmpty() && searches.stream().allMatch(ExplorationResult::isExhausted);
        return complete ? coverage().commonToAllPresets(ExplorationResult::conditionsNeverMet) : List.of();
    }

    // ---- parts of the printed report

    /** The {@link #notes}, and a further note for each rule in {@link #monitorsForReview}. */
    public List<String> allNotes() {
        return Stream.concat(notes.stream(), monitorsForReview().stream().map(HardwareRules::reviewNote))
                .toList();
    }

    /**
     * The names of the broken monitors that do not fail a run, but ask a person to review the design. A monitor is a
     * rule about the hardware events of a step, such as PTE writes and TLB flushes.
     */
    public List<String> monitorsForReview() {
        return searches.stream()
                .flatMap(search -> search.monitorsBrokenForReview().stream())
                .distinct()
                .toList();
    }

    /**
     * If a search of the specification alone has failed, lists the broken invariant and the steps that lead there. Such
     * a failure has no counterexample file.
     */
    public List<String> traceOfSpecification() {
        List<String> lines = new ArrayList<>();
        for (ExplorationResult search : searches) {
            List<Op> failing = search.failingSteps();
            SearchResult.Violation violation = search.outcome().violation();
            boolean isOfSpecificationAlone = search.settings().design() == null;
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
    static long perSecond(long count, ExplorationResult search) {
        return search.nanos() == 0 ? 0 : Math.round(count * 1e9 / search.nanos());
    }

    /** Why the search of a preset ended, as tables show it. */
    public String describeOutcome(ExplorationResult search) {
        if (isFailure(search)) {
            return resultOfPreset(search).verdict().name();
        }
        return search.isExhausted() ? "exhausted" : "limit";
    }

    /** What the searches of all presets have reached together. */
    public ExploreCoverage coverage() {
        return new ExploreCoverage(searches);
    }
}
