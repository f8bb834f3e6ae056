package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.engine.SearchResult;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.RunEvidence.Diverged;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Explored;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Gaps;
import dev.pagetwin.spec.invariant.Liveness;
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
 * The results of an exhaustive search. If {@code strict}, every enabled operation must run. {@code found} is a
 * shortest counterexample, {@code left} lists presets lost to an interrupt, and {@code untested} lists gaps in
 * coverage.
 */
public record ExploreReport(
        String subject,
        List<String> notes,
        boolean strict,
        List<ExplorationResult> rows,
        @Nullable Counterexample found,
        @Nullable String file,
        List<String> left,
        List<String> untested) {

    /** The name of the result for the design's conditions that no state meets. */
    public static final String SOMETIMES = "sometimes";

    /** The last line names at most this many limits; the results of the tests have all. */
    private static final int NAMED_LIMITS = 3;

    /** The verdict before any baseline is applied. */
    public Verdict verdict() {
        return RunResult.verdictOf(tests(rows));
    }

    boolean hasFailed() {
        return rows.stream().anyMatch(row -> row.failing() != null);
    }

    /** Operations that the preset enables but that are unreachable. */
    private List<String> claimed(ExplorationResult row) {
        return strict && row.isExhausted() && row.failing() == null ? row.operationsNeverTaken() : List.of();
    }

    /** The design's own conditions that hold in no state. Only a complete search can show that. */
    private List<String> unreachableConditions() {
        boolean complete = left.isEmpty() && rows.stream().allMatch(ExplorationResult::isExhausted);
        return complete ? inAll(ExplorationResult::conditionsNeverMet) : List.of();
    }

    private String unreachable() {
        return "no state of " + Phrases.count(rows.size(), "preset") + " meets @Sometimes "
                + String.join(", ", unreachableConditions());
    }

    /** The {@link #notes}, and one for each broken monitor that only asks for review. */
    public List<String> allNotes() {
        return Stream.concat(notes.stream(), forReview().stream().map(HardwareRules::reviewNote))
                .toList();
    }

    /** The names of the broken monitors that only ask for review. */
    public List<String> forReview() {
        return rows.stream().flatMap(row -> row.forReview().stream()).distinct().toList();
    }

    /** The enabled operations that ran in no preset. */
    public List<String> neverRan() {
        return neverReached(ExplorationResult::taken);
    }

    /** The trace of a violation in the specification itself, which has no counterexample file. */
    public List<String> traceOfSpecification() {
        List<String> lines = new ArrayList<>();
        for (ExplorationResult row : rows) {
            List<Op> failing = row.failing();
            SearchResult.Violation violation = row.outcome().violation();
            if (failing != null && violation != null && row.question().design() == null) {
                lines.add(violation.property());
                failing.forEach(op -> lines.add("  " + OpText.of(op)));
            }
        }
        return lines;
    }

    /** Whether and how progress was checked; empty after a failure. */
    List<String> progress() {
        if (hasFailed()) {
            return List.of();
        }
        List<ExplorationResult> proven =
                rows.stream().filter(ExplorationResult::provesProgress).toList();
        List<String> lines = new ArrayList<>();
        if (!proven.isEmpty()) {
            long busy = proven.stream()
                    .mapToLong(row -> row.tested(Liveness.CALLS_FINISH))
                    .sum();
            long idle = proven.stream()
                    .mapToLong(row -> row.tested(Liveness.TEARDOWN_FREES_ALL))
                    .sum();
            lines.add("progress: calls can finish from " + Phrases.count(busy, "busy state")
                    + ", and teardown frees all memory from " + Phrases.count(idle, "idle state")
                    + "; both may take steps that a preset disables");
        }
        if (proven.size() < rows.size()) {
            lines.add("progress: not proven in " + Phrases.count(rows.size() - proven.size(), "preset")
                    + ", as the search is incomplete");
        }
        return lines;
    }

    /** The last line. */
    public String sentence() {
        return verdict() + ": " + conclusion();
    }

    /** The reason for the verdict. */
    public String conclusion() {
        long states = rows.stream().mapToLong(row -> row.outcome().distinct()).sum();
        if (verdict() == Verdict.PASS) {
            return "all of " + Phrases.count(states, "state") + " in " + Phrases.count(rows.size(), "preset")
                    + ", no divergence, deadlock or leak";
        }
        return hasFailed() ? diverges() : firstLimits();
    }

    private String diverges() {
        ExplorationResult last = rows.get(rows.size() - 1);
        List<?> ops = found == null ? last.failing() : found.steps();
        String steps = Phrases.count(ops == null ? 0 : ops.size(), "step");
        String where = last.question().preset().name() + " in " + steps;
        Counterexample cex = found;
        return where + (cex == null ? "" : ", " + cex.divergence().brief()) + (file == null ? "" : "; see " + file);
    }

    private static String limit(ExplorationResult row) {
        String reason = row.outcome().reason();
        return reason == null
                ? "the depth of " + row.question().depth() + " steps was reached"
                : "stopped at depth " + row.depth() + ", " + reason;
    }

    /** The tables and inventories, for --verbose. */
    public List<String> lines() {
        return new ExploreText(this).lines();
    }

    /** The JSON report. */
    public Record json() {
        return ExploreJson.of(this);
    }

    /** Enabled operations, property preconditions and races that no preset reached. */
    public List<String> neverReached() {
        List<String> never = new ArrayList<>(neverRan());
        never.addAll(inAll(ExplorationResult::preconditionsNeverMet));
        never.addAll(inAll(ExplorationResult::racesNeverReached));
        return never;
    }

    /** Reasons for rejecting an operation that no preset reached. */
    public List<String> rejectionsNeverGiven() {
        return neverReached(ExplorationResult::rejections);
    }

    /** The number of possible reasons for rejecting an operation. */
    int rejections() {
        return sum(ExplorationResult::rejections).size();
    }

    private List<String> neverReached(Function<ExplorationResult, Map<String, Long>> counts) {
        return ExplorationResult.withoutCount(sum(counts));
    }

    private Map<String, Long> sum(Function<ExplorationResult, Map<String, Long>> counts) {
        Map<String, Long> sum = new TreeMap<>();
        rows.forEach(row -> counts.apply(row).forEach((name, n) -> sum.merge(name, n, Long::sum)));
        return sum;
    }

    /** The names common to all presets. */
    private List<String> inAll(Function<ExplorationResult, List<String>> names) {
        List<String> common = new ArrayList<>(rows.isEmpty() ? List.of() : names.apply(rows.get(0)));
        rows.forEach(row -> common.retainAll(names.apply(row)));
        return common;
    }

    /** How often the precondition of each property held, in all presets. */
    public Map<String, Long> preconditions() {
        return new TreeMap<>(sum(ExplorationResult::preconditions));
    }

    /** Coverage counters, summed over all presets. */
    public Map<String, Long> coverageCounts() {
        return sum(ExplorationResult::coverageCounts);
    }

    static long perSecond(long n, ExplorationResult row) {
        return row.nanos() == 0 ? 0 : Math.round(n * 1e9 / row.nanos());
    }

    private String firstLimits() {
        List<String> limits = limits();
        return limits.size() <= NAMED_LIMITS
                ? String.join("; ", limits)
                : String.join("; ", limits.subList(0, NAMED_LIMITS)) + "; and " + (limits.size() - NAMED_LIMITS)
                        + " more";
    }

    private List<String> limits() {
        return tests().stream()
                .filter(TestResult::isInconclusive)
                .map(TestResult::message)
                .toList();
    }

    /** One result per preset and per gap in the search, except for the failure that has a counterexample. */
    public List<TestResult> tests() {
        return tests(rows.stream()
                .filter(row -> row.failing() == null || found == null)
                .toList());
    }

    private List<TestResult> tests(List<ExplorationResult> chosenRows) {
        List<TestResult> tests = new ArrayList<>();
        untested.forEach(reason -> tests.add(ModelVerdicts.judge(new Gaps("coverage", reason))));
        chosenRows.forEach(row -> tests.add(test(row)));
        if (!unreachableConditions().isEmpty()) {
            // The condition may need a feature that these presets lack, so it shows no bug.
            tests.add(ModelVerdicts.judge(new Gaps(SOMETIMES, unreachable())));
        }
        if (!left.isEmpty()) {
            tests.add(ModelVerdicts.judge(
                    new Gaps("search", "interrupted before " + Phrases.count(left.size(), "preset"))));
        }
        return tests;
    }

    TestResult test(ExplorationResult row) {
        String name = row.question().preset().name();
        return ModelVerdicts.judge(
                row.failing() != null
                        ? new Diverged(name, diverges())
                        : new Explored(name, row.outcome().distinct(), gaps(row)));
    }

    /** The reasons why a preset without a failure is no pass. */
    List<String> gaps(ExplorationResult row) {
        List<String> gaps = new ArrayList<>();
        if (row.featuresNeverTogether()) {
            gaps.add("its features never acted on the same page");
        }
        Widening widening = row.question().preset().widening();
        if (widening != null && row.isExhausted() && row.wideStates() == 0) {
            gaps.add("it never had " + widening.goal());
        }
        if (!row.isExhausted()) {
            gaps.add(limit(row));
        }
        if (row.progressUndecided() > 0) {
            gaps.add("the progress check gave up in " + Phrases.count(row.progressUndecided(), "state"));
        }
        if (row.unwanted() > 0) {
            gaps.add(Phrases.count(row.unwanted(), "divergence") + " of another kind");
        }
        if (!claimed(row).isEmpty()) {
            gaps.add("enabled but never run: " + String.join(", ", claimed(row)));
        }
        return gaps;
    }

    /** Why the search of a preset ended, as tables show it. */
    public String outcome(ExplorationResult row) {
        if (row.failing() != null) {
            return test(row).verdict().name();
        }
        return row.isExhausted() ? "exhausted" : "limit";
    }
}
