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
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The outcome of {@code explore}, and its verdict. A gap, such as a search that stopped at a limit, makes it
 * inconclusive.
 *
 * @param searches the search of each preset, in order; only the last one can have failed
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
    public static final String SOMETIMES_RESULT_NAME = "sometimes";

    private static final int MAX_REASONS = 3;

    // ---- the verdict

    /** The verdict, without regard to any baseline. */
    public Verdict verdict() {
        return RunResult.verdictOf(testResultsWith(searches));
    }

    public String conclusion() {
        if (verdict() == Verdict.PASS) {
            long states =
                    searches.stream().mapToLong(ExploreReport::statesVisited).sum();
            return "all of " + Phrases.count(states, "state") + " in " + Phrases.count(searches.size(), "preset")
                    + ", no divergence, deadlock or leak";
        }
        return hasFailed() ? describeFailure() : describeFirstGaps();
    }

    public VerdictLine verdictLine() {
        return new VerdictLine(verdict(), conclusion());
    }

    public String verdictSentence() {
        return verdictLine().text();
    }

    /** A search with a counterexample is left out, because the caller reports that failure itself. */
    public List<TestResult> tests() {
        if (counterexample == null) {
            return testResultsWith(searches);
        }
        return testResultsWith(
                searches.stream().filter(search -> !isFailure(search)).toList());
    }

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

    List<String> gaps(ExplorationResult search) {
        List<String> gaps = new ArrayList<>();
        boolean sawEveryState = search.isExhausted();
        if (search.featuresNeverTogether()) {
            gaps.add("its features never acted on the same page");
        }
        Widening widening = search.settings().preset().widening();
        if (widening != null && sawEveryState && search.statesMeetingWideningGoal() == 0) {
            gaps.add("it never had " + widening.goal());
        }
        if (!sawEveryState) {
            gaps.add(describeLimit(search) + describeCauseOfStates(search));
        }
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

    /** The {@code @Sometimes} conditions that hold in no state. Empty unless all presets were searched completely. */
    private List<String> unreachableConditions() {
        boolean complete = presetsNotSearched.isEmpty() && searches.stream().allMatch(ExplorationResult::isExhausted);
        return complete ? coverage().commonToAllPresets(ExplorationResult::conditionsNeverMet) : List.of();
    }

    // ---- parts of the printed report

    public List<String> allNotes() {
        return Stream.concat(notes.stream(), monitorsForReview().stream().map(HardwareRules::reviewNote))
                .toList();
    }

    public List<String> monitorsForReview() {
        return searches.stream()
                .flatMap(search -> search.monitorsBrokenForReview().stream())
                .distinct()
                .toList();
    }

    /** A failure of the specification alone has no counterexample file, so its steps are listed. */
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

    public List<String> verboseLines() {
        return new ExploreText(this).lines();
    }

    public Record json() {
        return ExploreJson.of(this);
    }

    static long perSecond(long count, ExplorationResult search) {
        return search.nanos() == 0 ? 0 : Math.round(count * 1e9 / search.nanos());
    }

    public String describeOutcome(ExplorationResult search) {
        if (isFailure(search)) {
            return resultOfPreset(search).verdict().name();
        }
        return search.isExhausted() ? "exhausted" : "limit";
    }

    public ExploreCoverage coverage() {
        return new ExploreCoverage(searches);
    }

    /** Adds up what the searches of {@code explore} have reached. Something counts if any of them has reached it. */
    public record ExploreCoverage(List<ExplorationResult> rows) {
        public List<String> operationsNeverRun() {
            return namesNeverCounted(ExplorationResult::countsByOperation);
        }

        public List<String> neverReached() {
            List<String> never = new ArrayList<>(operationsNeverRun());
            never.addAll(commonToAllPresets(ExplorationResult::preconditionsNeverMet));
            never.addAll(commonToAllPresets(ExplorationResult::racesNeverReached));
            return never;
        }

        public List<String> rejectionsNeverGiven() {
            return namesNeverCounted(ExplorationResult::countsByRejection);
        }

        int rejectionReasonCount() {
            return sumOverPresets(ExplorationResult::countsByRejection).size();
        }

        public Map<String, Long> preconditions() {
            return new TreeMap<>(sumOverPresets(ExplorationResult::countsByPrecondition));
        }

        public Map<String, Long> coverageCounts() {
            return sumOverPresets(ExplorationResult::coverageCounts);
        }

        List<String> commonToAllPresets(Function<ExplorationResult, List<String>> names) {
            List<String> common = new ArrayList<>(rows.isEmpty() ? List.of() : names.apply(rows.get(0)));
            rows.forEach(row -> common.retainAll(names.apply(row)));
            return common;
        }

        private List<String> namesNeverCounted(Function<ExplorationResult, Map<String, Long>> counts) {
            return ExplorationResult.namesWithZeroCount(sumOverPresets(counts));
        }

        private Map<String, Long> sumOverPresets(Function<ExplorationResult, Map<String, Long>> counts) {
            Map<String, Long> sum = new TreeMap<>();
            rows.forEach(row -> counts.apply(row).forEach((name, count) -> sum.merge(name, count, Long::sum)));
            return sum;
        }
    }
}
