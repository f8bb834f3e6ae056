package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.result.VerdictLine;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.random.PresetRow;
import dev.pagetwin.checker.model.twin.coverage.Coverage;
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
 * The outcome of {@code pagetwin check}. That command replays the counterexamples that are shipped with the checker,
 * and then runs random tests. This record derives the verdict. {@link CheckText} and {@link CheckJson} format it.
 *
 * <p>A check tests either the reference implementation, or a <em>design</em>: another implementation, which the user
 * has chosen. A chosen design must pass the steps of every counterexample. A check of the reference uses the
 * counterexamples to test the checker instead. It plants the bug of each counterexample, and expects a failure.
 *
 * <p>A check without a failure passes only if it has no <em>gaps</em>: things that it should have covered and did not.
 * One example is a <em>property</em> (an invariant, or a rule about PTE writes and TLB flushes) whose precondition
 * never held, so that it was never tested.
 *
 * @param design the name of the implementation that was checked
 * @param budgetText how long the check was allowed to run, in words
 * @param replayed the results of the replayed counterexamples
 * @param stressRunsText a line about the stress runs, which are long runs on machines of realistic size
 * @param exhaustedCasesText a line about the cases that were tested exhaustively
 * @param suiteText a line about the reference implementation's own test suite; null if the suite did not run
 * @param core the exhaustive searches of the cores, which are small specifications of one subsystem each
 * @param presets the numbers of steps and runs in each preset (a machine size with a set of enabled operations)
 * @param failure the failure that has ended the random tests, or null
 * @param nanos the elapsed time
 * @param untested further gaps in coverage, such as changed lines of a patch that never ran
 */
public record CheckReport(
        String design,
        long seed,
        String budgetText,
        ReplaySummary replayed,
        String stressRunsText,
        String exhaustedCasesText,
        @Nullable String suiteText,
        CoreReport core,
        List<String> notes,
        List<PresetRow> presets,
        Coverage coverage,
        @Nullable Failure failure,
        long nanos,
        boolean interrupted,
        List<String> untested) {
    /** The maximum number of names in a message. */
    private static final int MAX_NAMES_IN_MESSAGE = 8;

    /** A failure of the random tests. {@code file} holds the counterexample, which has been shrunk. */
    public record Failure(String preset, String file, Counterexample counterexample) {}

    /** The verdict, without regard to any baseline (the user's list of known failures). */
    public Verdict verdict() {
        return ModelVerdicts.judge(overallEvidence()).verdict();
    }

    /**
     * The evidence that decides the verdict. This is a failure, if there is any. Otherwise it is the first search of a
     * core that has not passed. If there is none either, it is the list of gaps, and an empty list means a pass.
     */
    private ModelEvidence overallEvidence() {
        if (hasFailed()) {
            return new Diverged(design, describeFailure());
        }
        // This is null if the searches of all cores have passed.
        CoreSearch unpassed = core.firstNotPassed();
        return unpassed == null ? coverageGaps() : unpassed;
    }

    private boolean hasFailed() {
        return failure != null || hasFailedReplays();
    }

    private boolean hasFailedReplays() {
        return !replayed.unexpectedResults().isEmpty();
    }

    /** Whether the check tests a design that the user has chosen, and not the reference implementation. */
    private boolean checksChosenDesign() {
        return replayed.ranOnChosenDesign();
    }

    /** The number of presets that had at least one run, without the machines of the stress runs. */
    long presetsRun() {
        return presets.stream().filter(row -> row.runs() > 0 && !row.isStress()).count();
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
        return verdict() == Verdict.PASS ? passMessage() : overallEvidence().message();
    }

    private String passMessage() {
        // The caveat says that the steps are only a sample, and that another seed may find more.
        return Phrases.count(coverage.steps(), "random step") + " agree " + ScopeSummary.SAMPLE_CAVEAT;
    }

    /** The number of stress runs. */
    long stressRunCount() {
        return presets.stream()
                .filter(PresetRow::isStress)
                .mapToLong(PresetRow::runs)
                .sum();
    }

    /**
     * Maps the label of each part of the check to a line about what it has covered, for --verbose, JSON and HTML. After
     * a failure of the random tests, only the replays are listed.
     */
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
        }
        if (!core.summary().isEmpty()) {
            parts.put("the cores", core.summary());
        }
        List<String> perhapsRuledOut = unreached().operationsPerhapsRuledOut();
        if (!perhapsRuledOut.isEmpty()) {
            parts.put(
                    "never ran", String.join(", ", perhapsRuledOut) + "; the design or its presets may rule these out");
        }
        return parts;
    }

    private String describeFailure() {
        List<String> reasons = new ArrayList<>();
        if (failure != null) {
            Counterexample cex = failure.counterexample();
            String where = (checksChosenDesign() ? design : cex.design()) + " in " + failure.preset();
            reasons.add(where + " " + cex.divergence().brief() + " in "
                    + Phrases.count(cex.steps().size(), "step") + "; see " + failure.file());
        }
        if (hasFailedReplays()) {
            reasons.add(describeFailedReplays());
        }

        if (interrupted) {
            reasons.add("interrupted");
        }
        return String.join("; ", reasons);
    }

    private String describeFailedReplays() {
        int count = replayed.unexpectedResults().size();
        if (checksChosenDesign()) {
            return design + " fails " + Phrases.count(count, "replayed counterexample");
        }
        return Phrases.count(count, "counterexample") + (count == 1 ? " does not reproduce" : " do not reproduce");
    }

    /** The gaps in coverage, each as a reason why the check cannot pass. There may be none. */
    private Gaps coverageGaps() {
        if (interrupted) {
            return new Gaps(
                    "coverage",
                    "interrupted after " + Phrases.count(replayed.filesReplayed(), "counterexample") + " and "
                            + Phrases.count(coverage.steps(), "random step") + ", no divergence so far");
        }
        List<String> reasons = new ArrayList<>(untested);
        List<String> never = neverReached();
        if (!never.isEmpty()) {
            reasons.add("not covered within the budget: " + Phrases.first(MAX_NAMES_IN_MESSAGE, never));
        }
        if (!replayed.bugsNotReproduced().isEmpty()) {
            reasons.add("bugs without a counterexample: "
                    + Phrases.first(MAX_NAMES_IN_MESSAGE, replayed.bugsNotReproduced()));
        }
        return new Gaps("coverage", reasons);
    }

    /** The operations and properties that the random search has not reached. */
    UnreachedCoverage unreached() {
        return new UnreachedCoverage(presets, coverage, checksChosenDesign());
    }

    /**
     * Lists the operations and properties that the check had to reach and did not. A design may also mark conditions
     * with {@code @Sometimes}, to demand that they hold in at least one state. Those that never held are listed too.
     */
    public List<String> neverReached() {
        List<String> never = new ArrayList<>(unreached().requiredButMissing());
        coverage.conditionsNeverMet().forEach(name -> never.add("@Sometimes " + name));
        return never;
    }

    /** The properties whose precondition was never met, in the order of {@link #propertyNames}. */
    public List<String> propertiesNeverMet() {
        return unreached().propertiesNeverMet();
    }

    /** The names of all properties: the invariants, and then the rules about PTE writes and TLB flushes. */
    static Stream<String> propertyNames() {
        return Stream.concat(
                Invariants.ALL.stream().map(Invariant::name),
                Monitors.ALL.stream().map(Monitor::name));
    }

    /** How often an operation has succeeded, has returned an error, and was not allowed by the specification. */
    Coverage.Counts operationCounts(String operation) {
        return coverage.operations().getOrDefault(operation, new Coverage.Counts());
    }

    /** How often the precondition of a property was met. */
    long timesPreconditionMet(String property) {
        Map<String, Long> preconditions = coverage.preconditions();
        return preconditions.getOrDefault(property, 0L);
    }

    /**
     * The check as a list of test results. There is one for each preset that did not fail, and one for each search of a
     * core. Unless a random run has failed, a last result says whether there are gaps.
     */
    public List<TestResult> tests() {
        List<TestResult> tests = new ArrayList<>();
        for (PresetRow row : presets) {
            if (failure == null || !failure.preset().equals(row.preset())) {
                tests.add(ModelVerdicts.judge(new RandomRuns(row.preset(), row.steps())));
            }
        }

        core.searches().forEach(search -> tests.add(ModelVerdicts.judge(search)));
        if (failure == null) {
            tests.add(ModelVerdicts.judge(coverageGaps()));
        }
        return tests;
    }
}
