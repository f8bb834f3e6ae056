package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.input.DesignName;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.design.PresetSelection;
import dev.pagetwin.checker.model.design.PresetVariants;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.explore.PairModelSource;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Works out which searches an {@link ExhaustiveCheck} runs, each of one preset. */
record ExhaustivePlan(ExhaustiveCheck check) {
    List<Preset> selectedPresets() {
        if (!check.presets().isEmpty()) {
            return PresetSelection.expandNames("--preset", check.presets());
        }
        SeededBug wanted = check.wantedBug();
        return wanted == null ? Presets.exhaustible() : List.of(Presets.get(wanted.preset()));
    }

    List<ExplorationSettings> searches() {
        Design design = check.design();
        List<Preset> presets = DesignPresets.supportedBy(selectedPresets(), design);
        boolean looksForAnyBugOfDesign = !check.specOnly() && check.wantedBug() == null;
        if (looksForAnyBugOfDesign) {
            // CPU models treat contpte differently, so a preset with contpte is searched once for each.
            presets = DesignPresets.onEachCpu(presets, design);
        }
        List<ExplorationSettings> searches = new ArrayList<>();
        for (Preset preset : presets) {
            searches.add(settingsFor(preset));
        }
        if (!check.specOnly()) {
            // The search must be able to save and restore the design's state.
            Explorer.requireSnapshots(design, searches.get(0).preset());
        }
        boolean isUnlimited =
                check.depth() == ExplorationSettings.NO_DEPTH_LIMIT && check.maxStates() == Long.MAX_VALUE;
        if (isUnlimited) {
            // This throws if the design has infinitely many states, since the search would never end.
            design.checkFinite();
        }
        return searches;
    }

    private ExplorationSettings settingsFor(Preset preset) {
        Design designToSearch = check.specOnly() ? null : check.design();
        ExplorationSettings settings = ExplorationSettings.wholePreset(
                        adaptedToDesign(preset), designToSearch, usesSymmetry())
                .withCompare(check.compare())
                .withDepthLimit(check.depth())
                .withMaxStates(check.maxStates());
        SeededBug bug = onlyBugToReport();
        return bug == null ? settings : settings.withWantedFailures(bug::isShownBy);
    }

    private Preset adaptedToDesign(Preset preset) {
        return check.wantedBug() == null
                ? PresetVariants.forExhaustiveSearch(preset, check.design())
                : DesignPresets.withProfileOfDesign(preset, check.design());
    }

    /** The bug whose failure alone ends the search, or null if any failure ends it. */
    private @Nullable SeededBug onlyBugToReport() {
        SeededBug wanted = check.wantedBug();
        if (wanted == null) {
            return null;
        }
        // Some bugs are recorded as a wrong result of a step. But the design's state goes wrong at an earlier step,
        // and a search never continues from a wrong state. So for such a bug, any failure counts.
        boolean showsAsWrongResult = wanted.compare() == Compare.RESULTS;
        return showsAsWrongResult ? null : wanted;
    }

    PairModelSource modelSource(ExplorationSettings settings, ClusterAndDesignName remote) {
        SeededBug wanted = check.wantedBug();
        DesignName designName = wanted == null
                ? remote.design()
                : new DesignName(/* bug= */ wanted.id(), /* name= */ "", /* classpath= */ List.of());
        SeededBug bug = onlyBugToReport();
        String bugId = bug == null ? null : bug.id();
        return new PairModelSource(
                settings.preset().name(),
                /* design= */ check.specOnly() ? null : designName,
                // The preset adopts the design's rules for saving tags, even if the specification is searched alone.
                /* profileDesign= */ designName,
                settings.symmetry(),
                settings.depth(),
                settings.maxStates(),
                bugId);
    }

    boolean usesSymmetry() {
        if (!check.symmetry()) {
            return false;
        }
        Design design = check.design();
        // A design is safe if its only state is the saved tags of each swap slot, or if its author says so.
        return check.specOnly() || design.addsOnlyTagsPerSlot() || design.declaresSymmetry();
    }
}
