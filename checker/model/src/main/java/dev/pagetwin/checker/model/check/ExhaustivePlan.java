package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.input.DesignName;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.design.PresetSelection;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.explore.PairModelSource;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Works out which searches an {@link ExhaustiveCheck} runs. There is one search for each <em>preset</em> (a small,
 * named machine configuration), and a {@link ExplorationSettings} describes it.
 *
 * <p>The check's <em>wanted</em> bug is the seeded (deliberately planted) bug that it looks for, if there is one.
 */
record ExhaustivePlan(ExhaustiveCheck check) {
    /** The presets that the user has named, or else the default presets. */
    List<Preset> selectedPresets() {
        if (!check.presets().isEmpty()) {
            return PresetSelection.expandNames("--preset", check.presets());
        }
        SeededBug wanted = check.wantedBug();
        return wanted == null ? Presets.exhaustible() : List.of(Presets.get(wanted.preset()));
    }

    /** One search for each selected preset that applies to the design, and for each CPU model that matters to it. */
    List<ExplorationSettings> questions() {
        Design design = check.design();
        List<Preset> presets = DesignPresets.supportedBy(selectedPresets(), design);
        if (!check.specOnly() && check.wantedBug() == null) {
            presets = DesignPresets.onEachCpu(presets, design);
        }
        List<ExplorationSettings> questions = new ArrayList<>();
        for (Preset preset : presets) {
            questions.add(questionFor(preset));
        }
        if (!check.specOnly()) {
            // The search must be able to save and restore the design's state.
            Explorer.requireSnapshots(design, questions.get(0).preset());
        }
        boolean isUnlimited =
                check.depth() == ExplorationSettings.NO_DEPTH_LIMIT && check.maxStates() == Long.MAX_VALUE;
        if (isUnlimited) {
            // This throws if the design has infinitely many states, since the search would never end.
            design.checkFinite();
        }
        return questions;
    }

    private ExplorationSettings questionFor(Preset preset) {
        Design design = check.design();
        // Both variants take over the design's settings for when tags are saved and zeroed. The first variant also
        // changes the values that programs store, so that all four bits of a tag are tested.
        Preset adapted = check.wantedBug() == null
                ? DesignPresets.forExhaustiveSearch(preset, design)
                : DesignPresets.withProfileOfDesign(preset, design);
        // A question without a design searches the specification alone.
        ExplorationSettings question = ExplorationSettings.wholePreset(
                        adapted, check.specOnly() ? null : design, usesSymmetry())
                .withCompare(check.compare())
                .withDepthLimit(check.depth())
                .withMaxStates(check.maxStates());
        SeededBug bug = onlyBugToReport();
        return bug == null ? question : question.onlyMatching(bug::isShownBy);
    }

    /**
     * Returns the seeded bug if the search should stop only at that bug's failure. Returns null if it should stop at
     * any failure.
     *
     * <p>A search for a seeded bug normally ignores other failures. The exception is a bug whose expected failure is a
     * wrong result of a step ({@link Compare#RESULTS}). The design's state differs from the specification's before that
     * step. A search never continues from a state that differs, so it would never reach the expected failure.
     */
    private @Nullable SeededBug onlyBugToReport() {
        SeededBug wanted = check.wantedBug();
        return wanted == null || wanted.compare() == Compare.RESULTS ? null : wanted;
    }

    /** A serializable description of the search, for cluster workers. */
    PairModelSource modelSource(ExplorationSettings question, ClusterAndDesignName remote) {
        SeededBug wanted = check.wantedBug();
        DesignName name = wanted == null ? remote.design() : new DesignName(wanted.id(), "", List.of());
        SeededBug bug = onlyBugToReport();
        String bugId = bug == null ? null : bug.id();
        return new PairModelSource(
                question.preset().name(),
                /* design= */ check.specOnly() ? null : name,
                // The preset takes over this design's settings, even if the specification is searched alone.
                name,
                question.symmetry(),
                question.depth(),
                question.maxStates(),
                bugId);
    }

    /**
     * Whether to treat states as one if they differ only in the numbering of processes, pages or slots. The user must
     * have asked for that, and the design must be known not to depend on the numbering.
     */
    boolean usesSymmetry() {
        if (!check.symmetry()) {
            return false;
        }
        Design design = check.design();
        return check.specOnly() || design.savesTagsBySlot() || design.declaresSymmetry();
    }
}
