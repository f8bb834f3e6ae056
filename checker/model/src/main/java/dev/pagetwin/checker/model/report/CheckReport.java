package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.result.VerdictLine;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.coverage.Coverage;
import dev.pagetwin.checker.model.random.PresetRow;
import dev.pagetwin.checker.model.verdict.ModelEvidence;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.RunEvidence.Diverged;
import dev.pagetwin.checker.model.verdict.SearchEvidence.CoreSearch;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Gaps;
import dev.pagetwin.checker.model.verdict.SearchEvidence.RandomRuns;
import dev.pagetwin.spec.invariant.Invariant;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.monitor.Monitor;
import dev.pagetwin.spec.monitor.Monitors;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The outcome of {@code check}, and its verdict. A check without a failure passes only if it has no gaps: things that
 * it should have covered and did not, such as an operation that never ran.
 *
 * @param budgetNeeded the budget to advise for what was never reached; null if a larger one may not help
 * @param suiteText null if the suite did not run
 * @param untested further gaps, such as changed lines of a patch that never ran
 * @param endedAtLeftover whether a leak that cannot be judged has ended the search, so that no budget is to blame
 */
public record CheckReport(
        String design,
        long seed,
        String budgetText,
        @Nullable String budgetNeeded,
        ReplaySummary replayed,
        String stressRunsText,
        String exhaustedCasesText,
        @Nullable String suiteText,
        CoreReport core,
        OptimisedCodeReport optimised,
        List<String> notes,
        List<PresetRow> presets,
        Coverage coverage,
        @Nullable Failure failure,
        long nanos,
        boolean interrupted,
        List<String> untested,
        boolean endedAtLeftover) {
    private static final int MAX_NAMES_IN_MESSAGE = 8;

    public record Failure(String preset, String file, Counterexample counterexample) {}

    // ---- the verdict

    /** The verdict, without regard to any baseline. */
    public Verdict verdict() {
        return ModelVerdicts.judge(decidingEvidence()).verdict();
    }

    public String conclusion() {
        if (verdict() != Verdict.PASS) {
            return decidingEvidence().message();
        }
        return Phrases.count(coverage.steps(), "random step") + " agree " + ScopeSummary.SAMPLE_CAVEAT;
    }

    public VerdictLine verdictLine() {
        return new VerdictLine(verdict(), conclusion());
    }

    public String verdictSentence() {
        return verdictLine().text();
    }

    /** The worst finding. If that is an empty list of gaps, the check has passed. */
    private ModelEvidence decidingEvidence() {
        if (hasFailed()) {
            return new Diverged(design, describeFailures());
        }
        CoreSearch coreNotPassed = core.firstNotPassed();
        if (coreNotPassed != null) {
            return coreNotPassed;
        }
        return gaps();
    }

    // ---- failures

    private boolean hasUnexpectedReplays() {
        return !replayed.unexpectedResults().isEmpty();
    }

    /** Whether the search, a file or the manager has failed, which makes the gaps moot. */
    public boolean hasFailed() {
        return failure != null || hasUnexpectedReplays() || optimised.hasFailed();
    }

    private boolean checksChosenDesign() {
        return replayed.ranOnChosenDesign();
    }

    private String describeFailures() {
        List<String> reasons = new ArrayList<>();
        if (failure != null) {
            reasons.add(describeRandomFailure(failure));
        }
        if (optimised.hasFailed()) {
            reasons.add(optimised.describeFailure());
        }
        if (hasUnexpectedReplays()) {
            reasons.add(describeUnexpectedReplays());
        }
        if (interrupted) {
            reasons.add("interrupted");
        }
        return String.join("; ", reasons);
    }

    private String describeRandomFailure(Failure found) {
        Counterexample cex = found.counterexample();
        String failedDesign = checksChosenDesign() ? design : cex.design();
        String steps = Phrases.count(cex.steps().size(), "step");
        return failedDesign + " in " + found.preset() + " " + cex.divergence().brief() + " in " + steps + "; see "
                + found.file();
    }

    private String describeUnexpectedReplays() {
        int count = replayed.unexpectedResults().size();
        if (checksChosenDesign()) {
            return design + " fails " + Phrases.count(count, "replayed counterexample");
        }
        String failing = Phrases.count(count, "replayed file") + (count == 1 ? " fails" : " fail");
        // Each line is a file's name, a colon and the reason.
        List<String> files = replayed.unexpectedResults().stream()
                .map(line -> line.split(": ", 2)[0])
                .toList();
        String advice = failure == null ? "pagetwin replay FILE says why" : "fix the failure first";
        return failing + " (" + Phrases.first(2, files) + "); " + advice;
    }

    // ---- gaps

    private Gaps gaps() {
        if (interrupted) {
            return new Gaps(
                    "coverage",
                    "interrupted after " + Phrases.count(replayed.filesReplayed(), "counterexample") + " and "
                            + Phrases.count(coverage.steps(), "random step") + ", no divergence so far");
        }
        List<String> reasons = new ArrayList<>(untested);
        List<String> missed = neverReached();
        if (!missed.isEmpty() && !endedAtLeftover) {
            String advice = budgetNeeded == null ? "" : "; use " + budgetNeeded;
            reasons.add("not covered within the budget: " + Phrases.first(MAX_NAMES_IN_MESSAGE, missed) + advice);
        }
        if (!optimised.sidesNeverReached().isEmpty()) {
            reasons.add("thresholds that were not crossed: "
                    + Phrases.first(MAX_NAMES_IN_MESSAGE, optimised.sidesNeverReached()));
        }
        if (!replayed.bugsNotReproduced().isEmpty()) {
            reasons.add("bugs without a counterexample: "
                    + Phrases.first(MAX_NAMES_IN_MESSAGE, replayed.bugsNotReproduced()));
        }
        return new Gaps("coverage", reasons);
    }

    /**
     * The required operations and properties, and the design's {@code @Sometimes} conditions, that were not reached.
     */
    public List<String> neverReached() {
        List<String> missed = new ArrayList<>(unreached().requiredButMissing());
        coverage.conditionsNeverMet().forEach(name -> missed.add("@Sometimes " + name));
        return missed;
    }

    UnreachedCoverage unreached() {
        return new UnreachedCoverage(presets, coverage, checksChosenDesign());
    }

    // ---- properties: the invariants, and the rules about events such as PTE writes and TLB flushes

    static Stream<String> propertyNames() {
        return Stream.concat(
                Invariants.ALL.stream().map(Invariant::name),
                Monitors.ALL.stream().map(Monitor::name));
    }

    long timesPreconditionMet(String property) {
        return coverage.preconditions().getOrDefault(property, 0L);
    }

    public List<String> propertiesNeverMet() {
        return unreached().propertiesNeverMet();
    }

    // ---- counts and lists for the printed report

    /** The number of presets that had at least one run, without the machines of the stress runs. */
    long presetsRun() {
        return presets.stream().filter(row -> row.runs() > 0 && !row.isStress()).count();
    }

    long stressRunCount() {
        return presets.stream()
                .filter(PresetRow::isStress)
                .mapToLong(PresetRow::runs)
                .sum();
    }

    Coverage.Counts operationCounts(String operation) {
        return coverage.operations().getOrDefault(operation, new Coverage.Counts());
    }

    /** What each part of the check has covered. After a {@link #failure}, only the replays are listed. */
    public Map<String, String> coverageByPart() {
        Map<String, String> parts = new LinkedHashMap<>();
        parts.put("replayed", replayed.countsAndReasons());
        if (failure != null) {
            return parts;
        }
        parts.put(
                "compared",
                "data, tags, pages, PTEs, slots, and " + propertyNames().count() + " properties");
        parts.put("real sizes", stressRunsText);
        parts.put("exhaustive", exhaustedCasesText);
        if (suiteText != null) {
            parts.put("also tested", suiteText);
            parts.put("the manager", Phrases.count(optimised.managerChains(), "chain"));
            parts.put("thresholds", optimised.describeReach());
        }
        if (!core.summary().isEmpty()) {
            parts.put("short specs", core.summary());
        }
        List<String> perhapsRuledOut = unreached().operationsPerhapsRuledOut();
        if (!perhapsRuledOut.isEmpty()) {
            parts.put(
                    "never ran", String.join(", ", perhapsRuledOut) + "; the design or its presets may rule these out");
        }
        return parts;
    }

    public List<TestResult> tests() {
        List<TestResult> tests = new ArrayList<>();
        for (PresetRow row : presets) {
            if (failure == null || !failure.preset().equals(row.preset())) {
                tests.add(ModelVerdicts.judge(new RandomRuns(row.preset(), row.steps())));
            }
        }

        core.searches().forEach(search -> tests.add(ModelVerdicts.judge(search)));
        if (!hasFailed()) {
            tests.add(ModelVerdicts.judge(gaps()));
        }
        return tests;
    }
}
