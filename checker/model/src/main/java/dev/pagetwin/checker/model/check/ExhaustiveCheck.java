package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.input.DesignName;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.design.PresetSelection;
import dev.pagetwin.checker.model.design.PresetVariants;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.explore.PairModelSource;
import dev.pagetwin.checker.model.explore.engine.Options;
import dev.pagetwin.checker.model.report.ExploreReport;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.RunEvidence.Inapplicable;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The command {@code explore}: compares a design with the specification in every reachable state of some presets.
 *
 * @param wantedBug null to look for any failure
 * @param presets if empty, the wanted bug's preset, or else {@code Presets.exhaustible()}
 * @param symmetry ignored for a design that is not known to allow it
 * @param maxStates once a search has found more, it starts no further level of depth
 * @param tablePath the table of rows, from which an interrupted command resumes; or null
 */
public record ExhaustiveCheck(
        Design design,
        Compare compare,
        @Nullable SeededBug wantedBug,
        List<String> presets,
        boolean specOnly,
        boolean symmetry,
        int depth,
        long maxStates,
        @Nullable Path tablePath) {
    /** Without limits, and with symmetry only if the design declares it. */
    public static ExhaustiveCheck ofAllStates(Design design, Compare compare, List<String> presets) {
        return new ExhaustiveCheck(
                design,
                compare,
                /* wantedBug= */ null,
                presets,
                /* specOnly= */ false,
                /* symmetry= */ design.declaresSymmetry(),
                /* depth= */ ExplorationSettings.NO_DEPTH_LIMIT,
                /* maxStates= */ Long.MAX_VALUE,
                /* tablePath= */ null);
    }

    /**
     * Searches up to the first failure, on this machine's threads if {@code remote} is null.
     *
     * @throws BadInput if a preset is unknown, or the table cannot be written
     */
    public RunResult run(
            Explorer explorer,
            @Nullable ClusterAndDesignName remote,
            String engine,
            boolean verbose,
            FailureWriter writer,
            RunContext context) {
        List<ExplorationSettings> searches = searches();
        return new ExhaustiveRunner(this, searches, explorer, remote, context)
                .run(engine, verbose, writer)
                .result();
    }

    /** Skipped if the design has infinitely many states, or its state cannot be copied. */
    public RunResult runInJUnitSuite(FailureWriter writer, RunContext context) {
        List<ExplorationSettings> searches;
        try {
            // Save time by not checking the specification's own invariants. Some statistics are then missing, but a
            // JUnit test does not print them anyway.
            searches = searches().stream()
                    .map(settings -> settings.withTrustInSpecification(true))
                    .toList();
        } catch (Unsupported limit) {
            return skippedResult(String.valueOf(limit.getMessage()));
        }
        Options options = Options.defaults();
        ExhaustiveRunner runner =
                new ExhaustiveRunner(this, searches, new Explorer(options), /* remote= */ null, context);
        return resultForJUnit(runner.run(Phrases.count(options.workers(), "thread"), /* verbose= */ false, writer));
    }

    private RunResult skippedResult(String reason) {
        List<TestResult> tests = new ArrayList<>(DesignCoverage.resultsForUntestedParts(design));
        tests.add(ModelVerdicts.judge(new Inapplicable("exhaustive search", reason)));
        return new RunResult(tests, /* summary= */ List.of());
    }

    /**
     * Leaves the design's {@code @Sometimes} conditions to the suite's random search, since they may need other
     * presets.
     */
    private RunResult resultForJUnit(ExhaustiveRunner.Outcome outcome) {
        RunResult result = outcome.result();
        List<TestResult> tests = result.tests().stream()
                .filter(test -> !test.name().equals(ExploreReport.SOMETIMES_RESULT_NAME))
                .toList();
        List<String> parts = new ArrayList<>();
        parts.add(result.verdict() == Verdict.PASS ? result.conclusion() : new RunResult(tests, List.of()).counts());
        // A JUnit test prints only the conclusion, so the conclusion must also name the rules that need review.
        parts.addAll(DesignCoverage.reviewNotes(outcome.rulesForReview()));
        parts.addAll(DesignCoverage.notesOnExhaustiveSearch(design));
        return new RunResult(tests, List.of(), String.join("; ", parts), /* json= */ null, /* html= */ null);
    }

    // ---- the searches, each of one preset

    List<Preset> selectedPresets() {
        if (!presets.isEmpty()) {
            return PresetSelection.expandNames("--preset", presets);
        }

        return wantedBug == null ? Presets.exhaustible() : List.of(Presets.get(wantedBug.preset()));
    }

    private List<ExplorationSettings> searches() {
        List<Preset> supported = DesignPresets.supportedBy(selectedPresets(), design);
        boolean looksForAnyBugOfDesign = !specOnly && wantedBug == null;
        if (looksForAnyBugOfDesign) {
            // CPU models treat contpte differently, so a preset with contpte is searched once for each.
            supported = DesignPresets.onEachCpu(supported, design);
        }
        List<ExplorationSettings> searches = new ArrayList<>();
        for (Preset preset : supported) {
            searches.add(settingsFor(preset));
        }
        if (!specOnly) {
            // The search must be able to save and restore the design's state.
            Explorer.requireSnapshots(design, searches.get(0).preset());
        }
        boolean isUnlimited = depth == ExplorationSettings.NO_DEPTH_LIMIT && maxStates == Long.MAX_VALUE;
        if (isUnlimited) {
            // This throws if the design has infinitely many states, since the search would never end.
            design.checkFinite();
        }
        return searches;
    }

    private ExplorationSettings settingsFor(Preset preset) {
        Design designToSearch = specOnly ? null : design;
        ExplorationSettings settings = ExplorationSettings.wholePreset(
                        adaptedToDesign(preset), designToSearch, usesSymmetry())
                .withCompare(compare)
                .withDepthLimit(depth)
                .withMaxStates(maxStates);
        SeededBug bug = onlyBugToReport();
        return bug == null ? settings : settings.withWantedFailures(bug::isShownBy);
    }

    private Preset adaptedToDesign(Preset preset) {
        return wantedBug == null
                ? PresetVariants.forExhaustiveSearch(preset, design)
                : DesignPresets.withProfileOfDesign(preset, design);
    }

    /** The bug whose failure alone ends the search, or null if any failure ends it. */
    private @Nullable SeededBug onlyBugToReport() {
        if (wantedBug == null) {
            return null;
        }
        // Some bugs are recorded as a wrong result of a step. But the design's state goes wrong at an earlier step,
        // and a search never continues from a wrong state. So for such a bug, any failure counts.
        boolean showsAsWrongResult = wantedBug.compare() == Compare.RESULTS;
        return showsAsWrongResult ? null : wantedBug;
    }

    PairModelSource modelSource(ExplorationSettings settings, ClusterAndDesignName remote) {
        DesignName designName = wantedBug == null
                ? remote.design()
                : new DesignName(/* bug= */ wantedBug.id(), /* name= */ "", /* classpath= */ List.of());
        SeededBug bug = onlyBugToReport();
        String bugId = bug == null ? null : bug.id();
        return new PairModelSource(
                settings.preset().name(),
                /* design= */ specOnly ? null : designName,
                // The preset adopts the design's rules for saving tags, even if the specification is searched alone.
                /* profileDesign= */ designName,
                settings.symmetry(),
                settings.depth(),
                settings.maxStates(),
                bugId);
    }

    boolean usesSymmetry() {
        if (!symmetry) {
            return false;
        }

        // A design is safe if its only state is the saved tags of each swap slot, or if its author says so.
        return specOnly || design.addsOnlyTagsPerSlot() || design.declaresSymmetry();
    }
}
