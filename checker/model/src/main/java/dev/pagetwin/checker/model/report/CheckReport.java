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
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Features;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import dev.pagetwin.spec.refinement.Refinement;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The outcome of {@code pagetwin check}, which replays the counterexamples that are shipped with the checker, and then
 * runs random tests. This record derives the verdict and lists what was not covered. {@link CheckText} and
 * {@link CheckJson} format it.
 *
 * <p>A <em>preset</em> is a machine size with a set of enabled operations. A <em>core</em> is a cut-down specification
 * of one subsystem, small enough to be searched exhaustively. A <em>property</em> is an invariant of states, or a
 * <em>monitor</em>, which is a rule for the hardware events of a step. A property is only tested where its precondition
 * holds, so the report also counts how often each precondition held.
 *
 * <p>A check tests either a <em>design</em> that the user has chosen, or the reference implementation. A chosen design
 * must pass the steps of every counterexample. In a check of the reference, each counterexample instead runs on its own
 * seeded (deliberately planted) bug, and must fail. A <em>gap</em> is something that the check should have covered and
 * did not.
 *
 * @param design the name of the implementation that was checked
 * @param limit the budget, in words
 * @param replayed the results of the replayed counterexamples
 * @param realSizes the report's line of text about the stress runs, which use machines of realistic size
 * @param exhausted the report's line of text about the cases that were tested exhaustively
 * @param suite the report's line of text about the further tests of the reference implementation; null if they did not
 *     run
 * @param core the searches of the cores
 * @param presets one row for each preset, with its numbers of steps and runs
 * @param divergence the failure that has ended the search, or null
 * @param nanos the elapsed time
 * @param untested further gaps in coverage, such as changed lines of a patch that never ran
 */
public record CheckReport(
        String design,
        long seed,
        String limit,
        Replayed replayed,
        String realSizes,
        String exhausted,
        @Nullable String suite,
        CoreReport core,
        List<String> notes,
        List<PresetRow> presets,
        Coverage coverage,
        @Nullable Failure divergence,
        long nanos,
        boolean interrupted,
        List<String> untested) {
    /** The maximum number of names in a message. */
    private static final int MAX_NAMES_IN_MESSAGE = 8;

    /** A cache for {@link #operationsOf}, which a running search calls often. */
    private static final Map<String, List<String>> OPERATIONS_BY_PRESET = new ConcurrentHashMap<>();

    /** A failure of the random tests: its preset, its shrunk counterexample, and the file that holds the latter. */
    public record Failure(String preset, String file, Counterexample counterexample) {}

    /** The verdict, without regard to any baseline (the user's list of known failures). */
    public Verdict verdict() {
        return ModelVerdicts.judge(overallEvidence()).verdict();
    }

    /**
     * The evidence that decides the verdict. A failure comes first, then a core whose search has not passed. Otherwise
     * the gaps in coverage decide; no gaps mean a pass.
     */
    private ModelEvidence overallEvidence() {
        if (hasFailed()) {
            return new Diverged(design, describeFailure());
        }
        // This is null if the searches of all cores have passed.
        CoreSearch unpassed = core.unpassed();
        return unpassed == null ? coverageGaps() : unpassed;
    }

    private boolean hasFailed() {
        return divergence != null || hasFailedReplays();
    }

    /** A finding describes a replayed counterexample that did not give the expected result. */
    private boolean hasFailedReplays() {
        return !replayed.findings().isEmpty();
    }

    /** Whether the check tests a design that the user has chosen, and not the reference implementation. */
    private boolean checksChosenDesign() {
        return replayed.onTarget();
    }

    /** The number of presets that had at least one run, without the machines of the stress runs. */
    long presetsRun() {
        return presets.stream().filter(row -> row.runs() > 0 && !row.isStress()).count();
    }

    /** The last line: the verdict and why. */
    public String sentence() {
        return verdictLine().text();
    }

    /** The two parts of the {@link #sentence}. */
    public VerdictLine verdictLine() {
        return new VerdictLine(verdict(), conclusion());
    }

    /** The reason for the verdict. */
    public String conclusion() {
        return verdict() == Verdict.PASS ? passMessage() : overallEvidence().message();
    }

    private String passMessage() {
        // Scope.SAMPLE is the caveat that another seed may find more.
        return Phrases.count(coverage.steps(), "random step") + " agree " + Scope.SAMPLE;
    }

    /** The number of stress runs. */
    long runsAtRealSizes() {
        return presets.stream()
                .filter(PresetRow::isStress)
                .mapToLong(PresetRow::runs)
                .sum();
    }

    /**
     * Maps the label of each part of the check to a line about what it has covered, for --verbose, JSON and HTML. After
     * a failure of the random tests, only the replays are listed.
     */
    public Map<String, String> inventory() {
        Map<String, String> parts = new LinkedHashMap<>();
        parts.put("replayed", replayed.countsAndReasons());
        if (divergence != null) {
            return parts;
        }
        parts.put(
                "compared",
                "data, tags, pages, PTEs, slots, and " + properties().count() + " properties");
        parts.put("real sizes", realSizes);
        parts.put("exhaustive", exhausted);
        if (suite != null) {
            parts.put("also tested", suite);
        }
        if (!core.summary().isEmpty()) {
            parts.put("the cores", core.summary());
        }
        List<String> perhapsRuledOut = neverPossible();
        if (!perhapsRuledOut.isEmpty()) {
            parts.put(
                    "never ran", String.join(", ", perhapsRuledOut) + "; the design or its presets may rule these out");
        }
        return parts;
    }

    private String describeFailure() {
        List<String> reasons = new ArrayList<>();
        if (divergence != null) {
            Counterexample cex = divergence.counterexample();
            String where = (checksChosenDesign() ? design : cex.design()) + " in " + divergence.preset();
            reasons.add(where + " " + cex.divergence().brief() + " in "
                    + Phrases.count(cex.steps().size(), "step") + "; see " + divergence.file());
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
        int count = replayed.findings().size();
        if (checksChosenDesign()) {
            return design + " fails " + Phrases.count(count, "replayed counterexample");
        }
        return Phrases.count(count, "counterexample") + (count == 1 ? " does not reproduce" : " do not reproduce");
    }

    /** The gaps that keep a check without a failure from passing. The result holds no reason if the check passes. */
    private Gaps coverageGaps() {
        if (interrupted) {
            return new Gaps(
                    "coverage",
                    "interrupted after " + Phrases.count(replayed.files(), "counterexample") + " and "
                            + Phrases.count(coverage.steps(), "random step") + ", no divergence so far");
        }
        List<String> reasons = new ArrayList<>(untested);
        List<String> never = neverReached();
        if (!never.isEmpty()) {
            reasons.add("not covered within the budget: " + Phrases.first(MAX_NAMES_IN_MESSAGE, never));
        }
        if (!replayed.uncaught().isEmpty()) {
            reasons.add("bugs without a counterexample: " + Phrases.first(MAX_NAMES_IN_MESSAGE, replayed.uncaught()));
        }
        return new Gaps("coverage", reasons);
    }

    /**
     * Lists what the check had to reach and did not:
     *
     * <ul>
     *   <li>the enabled operations that never ran;
     *   <li>the properties whose precondition never held, but only in a check of the reference in all presets;
     *   <li>the design's {@code @Sometimes} conditions that never held. Each must hold in at least one state.
     * </ul>
     */
    public List<String> neverReached() {
        List<String> never = new ArrayList<>(neverReached(presets, coverage, checksChosenDesign()));
        coverage.conditionsNeverMet().forEach(name -> never.add("@Sometimes " + name));

        return never;
    }

    /**
     * Like {@link #neverReached()} without the {@code @Sometimes} conditions, for a search that is still running.
     *
     * @param ofDesign whether a chosen design is checked, whose choices may make some operations unreachable
     */
    public static List<String> neverReached(List<PresetRow> presets, Coverage coverage, boolean ofDesign) {
        boolean ranAllPresets = includesAllPresets(presets);
        List<String> neverRan = operationsNeverRun(presets, coverage, ranAllPresets);
        if (ofDesign) {
            return requiredOfDesign(neverRan, presets);
        }
        return ranAllPresets
                ? Stream.concat(neverRan.stream(), neverMet(coverage)).toList()
                : neverRan;
    }

    private static boolean includesAllPresets(List<PresetRow> presets) {
        Set<String> names = presets.stream().map(PresetRow::preset).collect(Collectors.toSet());
        return names.containsAll(
                Presets.forRandomTests().stream().map(Preset::name).toList());
    }

    /**
     * The operations that never ran. If only some presets have run, an operation is listed only if one of these presets
     * enables it.
     */
    private static List<String> operationsNeverRun(List<PresetRow> presets, Coverage coverage, boolean ranAllPresets) {
        Set<String> enabled = ranAllPresets ? Set.of() : enabledOperations(presets);
        return Ops.KINDS.stream()
                .map(OpKind::name)
                .filter(name -> ranAllPresets || enabled.contains(name))
                .filter(name -> !hasRun(name, coverage))
                .toList();
    }

    /**
     * Filters a list of operations down to those that every correct design must reach. An operation is required if a
     * preset enables it that is known to reach all its operations. If there is no preset of that kind, all presets
     * count. A few operations are never required: for example, KSM never merges under a design that tags every page.
     */
    private static List<String> requiredOfDesign(List<String> operations, List<PresetRow> presets) {
        List<PresetRow> reachingAll =
                presets.stream().filter(CheckReport::reachesAllItsOperations).toList();
        Set<String> required = enabledOperations(reachingAll.isEmpty() ? presets : reachingAll);
        return operations.stream()
                .filter(name -> required.contains(name) && !Refinement.mayNeverRun(name))
                .toList();
    }

    /** Whether an operation has run at least once, with success or with an error. A rejection does not count. */
    private static boolean hasRun(String operation, Coverage coverage) {
        Coverage.Counts counts = coverage.operations().getOrDefault(operation, new Coverage.Counts());
        return counts.taken() + counts.failed() > 0;
    }

    /**
     * Whether a preset is known to reach every operation that it enables. That is true of tiny presets, and of
     * combinations of features such as {@code swap+fork}.
     */
    private static boolean reachesAllItsOperations(PresetRow row) {
        return row.preset().startsWith("tiny-") || !Features.in(row.preset()).isEmpty();
    }

    /**
     * The operations that never ran but do not count as gaps, because the chosen design or its presets may have made
     * them impossible. Empty in a check of the reference.
     */
    List<String> neverPossible() {
        if (!checksChosenDesign()) {
            return List.of();
        }
        List<String> reportedAsGaps = neverReached();
        List<String> gapsIfReference = neverReached(presets, coverage, /* ofDesign= */ false);
        // That list names both operations and properties. Keep only the operations.
        return gapsIfReference.stream()
                .filter(name -> coverage.operations().containsKey(name))
                .filter(name -> !reportedAsGaps.contains(name))
                .toList();
    }

    /** The properties whose precondition was never met, in catalogue order. */
    public List<String> neverMet() {
        return neverMet(coverage).toList();
    }

    private static Stream<String> neverMet(Coverage coverage) {
        Map<String, Long> preconditions = coverage.preconditions();
        return properties().filter(name -> preconditions.getOrDefault(name, 0L) == 0);
    }

    /** The operations that the presets enable. */
    private static Set<String> enabledOperations(List<PresetRow> presets) {
        Set<String> kinds = new HashSet<>();
        presets.forEach(row -> kinds.addAll(operationsOf(row.preset())));
        return kinds;
    }

    /** The names of the operations that a preset enables; none if its name is unknown. */
    public static List<String> operationsOf(String preset) {
        return OPERATIONS_BY_PRESET.computeIfAbsent(preset, CheckReport::lookUpOperations);
    }

    private static List<String> lookUpOperations(String name) {
        Preset preset = Presets.named(name);
        return preset == null ? List.of() : preset.operations();
    }

    /** The names of all invariants and monitors. */
    static Stream<String> properties() {
        return Stream.concat(
                Invariants.ALL.stream().map(Invariant::name),
                Monitors.ALL.stream().map(Monitor::name));
    }

    /** How often an operation has succeeded, failed and been rejected. */
    Coverage.Counts counts(String operation) {
        return coverage.operations().getOrDefault(operation, new Coverage.Counts());
    }

    /** How often the precondition of a property was met. */
    long preconditions(String property) {
        Map<String, Long> preconditions = coverage.preconditions();
        return preconditions.getOrDefault(property, 0L);
    }

    /**
     * One result for each preset that did not fail, and one for each search of a core. Unless a random run has failed,
     * a last result judges the coverage.
     */
    public List<TestResult> tests() {
        List<TestResult> tests = new ArrayList<>();
        for (PresetRow row : presets) {
            if (divergence == null || !divergence.preset().equals(row.preset())) {
                tests.add(ModelVerdicts.judge(new RandomRuns(row.preset(), row.steps())));
            }
        }

        core.searches().forEach(search -> tests.add(ModelVerdicts.judge(search)));
        if (divergence == null) {
            tests.add(ModelVerdicts.judge(coverageGaps()));
        }
        return tests;
    }
}
