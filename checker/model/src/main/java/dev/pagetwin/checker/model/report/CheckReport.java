package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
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
 * The results and coverage of a random check. {@code limit} describes the budget,
 * {@code realSizes} the stress runs, {@code exhausted} the races that were all tried, and {@code suite} the other parts
 * of the implementation's suite, if the reference was checked. {@code core} has the searches of the cores.
 * {@code divergence} is the failure that ended the search, and {@code untested} lists gaps in patch coverage.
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
    private static final int NAMED = 8;

    /** The operations of each preset. A search asks for them before each extension. */
    private static final Map<String, List<String>> ENABLED = new ConcurrentHashMap<>();

    /** A shrunk failure and its file name. */
    public record Failure(String preset, String file, Counterexample counterexample) {}

    /** The verdict before any baseline is applied. */
    public Verdict verdict() {
        return ModelVerdicts.judge(overall()).verdict();
    }

    /** The check as one observation. */
    private ModelEvidence overall() {
        if (hasFailed()) {
            return new Diverged(design, diverges());
        }
        CoreSearch unpassed = core.unpassed();
        return unpassed == null ? gaps() : unpassed;
    }

    private boolean hasFailed() {
        return divergence != null || !replayed.findings().isEmpty();
    }

    /** The number of presets in which a step ran. */
    long presetsRun() {
        return presets.stream().filter(row -> row.runs() > 0 && !row.isStress()).count();
    }

    /** The last line: the verdict and why. */
    public String sentence() {
        return verdict() + ": " + conclusion();
    }

    /** The reason for the verdict. */
    public String conclusion() {
        return verdict() == Verdict.PASS ? passMessage() : overall().message();
    }

    private String passMessage() {
        return Phrases.count(coverage.steps(), "random step") + " agree " + Scope.SAMPLE;
    }

    long runsAtRealSizes() {
        return presets.stream()
                .filter(PresetRow::isStress)
                .mapToLong(PresetRow::runs)
                .sum();
    }

    /** Each part of the check and what it has covered, for --verbose, JSON and HTML. */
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
        if (!neverPossible().isEmpty()) {
            parts.put(
                    "never ran", String.join(", ", neverPossible()) + "; the design or its presets may rule these out");
        }
        return parts;
    }

    private String diverges() {
        List<String> reasons = new ArrayList<>();
        if (divergence != null) {
            Counterexample cex = divergence.counterexample();
            String where = (replayed.onTarget() ? design : cex.design()) + " in " + divergence.preset();
            reasons.add(where + " " + cex.divergence().brief() + " in "
                    + Phrases.count(cex.steps().size(), "step") + "; see " + divergence.file());
        }
        if (!replayed.findings().isEmpty()) {
            int lost = replayed.findings().size();
            reasons.add(
                    replayed.onTarget()
                            ? design + " fails " + Phrases.count(lost, "replayed counterexample")
                            : Phrases.count(lost, "counterexample")
                                    + (lost == 1 ? " does not reproduce" : " do not reproduce"));
        }

        if (interrupted) {
            reasons.add("interrupted");
        }
        return String.join("; ", reasons);
    }

    private Gaps gaps() {
        if (interrupted) {
            return new Gaps(
                    "coverage",
                    "interrupted after " + Phrases.count(replayed.files(), "counterexample") + " and "
                            + Phrases.count(coverage.steps(), "random step") + ", no divergence so far");
        }
        List<String> reasons = new ArrayList<>(untested);
        List<String> never = neverReached();
        if (!never.isEmpty()) {
            reasons.add("not covered within the budget: " + Phrases.first(NAMED, never));
        }
        if (!replayed.uncaught().isEmpty()) {
            reasons.add("bugs without a counterexample: " + Phrases.first(NAMED, replayed.uncaught()));
        }
        return new Gaps("coverage", reasons);
    }

    /**
     * Enabled operations that never ran and, if all presets were checked, properties whose precondition never held.
     */
    public List<String> neverReached() {
        List<String> never = new ArrayList<>(neverReached(presets, coverage, replayed.onTarget()));
        coverage.conditionsNeverMet().forEach(name -> never.add("@Sometimes " + name));

        return never;
    }

    /**
     * The same for a search that is still running.
     *
     * @param ofDesign whether to leave out what a design's choices can make unreachable
     */
    public static List<String> neverReached(List<PresetRow> presets, Coverage coverage, boolean ofDesign) {
        boolean allPresets = presets.stream()
                .map(PresetRow::preset)
                .collect(Collectors.toSet())
                .containsAll(Presets.forRandomTests().stream().map(Preset::name).toList());
        Set<String> leftIn = allPresets ? Set.of() : leftIn(presets);
        Stream<String> operations = Ops.KINDS.stream().map(OpKind::name).filter(name -> {
            Coverage.Counts counts = coverage.operations().getOrDefault(name, new Coverage.Counts());
            return (allPresets || leftIn.contains(name)) && counts.taken() + counts.failed() == 0;
        });
        if (ofDesign) {
            // Only tiny and generated presets are known to reach every operation that they enable.
            List<PresetRow> tiny = presets.stream()
                    .filter(row -> row.preset().startsWith("tiny-")
                            || !Features.in(row.preset()).isEmpty())
                    .toList();
            Set<String> required = leftIn(tiny.isEmpty() ? presets : tiny);
            return operations
                    .filter(name -> required.contains(name) && !Refinement.mayNeverRun(name))
                    .toList();
        }
        return allPresets ? Stream.concat(operations, neverMet(coverage)).toList() : operations.toList();
    }

    /** The operations that never ran, and that the design's choices or its presets may have made impossible. */
    List<String> neverPossible() {
        return replayed.onTarget()
                ? neverReached(presets, coverage, /* ofDesign= */ false).stream()
                        .filter(name -> coverage.operations().containsKey(name)
                                && !neverReached().contains(name))
                        .toList()
                : List.of();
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
    private static Set<String> leftIn(List<PresetRow> presets) {
        Set<String> kinds = new HashSet<>();
        presets.forEach(row -> kinds.addAll(operationsOf(row.preset())));
        return kinds;
    }

    /** The names of the operations that a preset enables; none if its name is unknown. */
    public static List<String> operationsOf(String preset) {
        return ENABLED.computeIfAbsent(preset, CheckReport::enabledIn);
    }

    private static List<String> enabledIn(String name) {
        Preset preset = Presets.named(name);
        return preset == null ? List.of() : preset.operations();
    }

    /** The names of all invariants and monitors. */
    static Stream<String> properties() {
        return Stream.concat(
                Invariants.ALL.stream().map(Invariant::name),
                Monitors.ALL.stream().map(Monitor::name));
    }

    Coverage.Counts counts(String operation) {
        return coverage.operations().getOrDefault(operation, new Coverage.Counts());
    }

    long preconditions(String property) {
        Map<String, Long> preconditions = coverage.preconditions();
        return preconditions.getOrDefault(property, 0L);
    }

    /** One result per preset that did not fail, and one for coverage. */
    public List<TestResult> tests() {
        List<TestResult> tests = new ArrayList<>();
        for (PresetRow row : presets) {
            if (divergence == null || !divergence.preset().equals(row.preset())) {
                tests.add(ModelVerdicts.judge(new RandomRuns(row.preset(), row.steps())));
            }
        }

        core.searches().forEach(search -> tests.add(ModelVerdicts.judge(search)));
        if (divergence == null) {
            tests.add(ModelVerdicts.judge(gaps()));
        }
        return tests;
    }
}
