package dev.pagetwin.checker.reviews;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.explain.ExhaustiveTraceSimplifier;
import dev.pagetwin.checker.model.explain.SeededBugSearch;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.random.Limit;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.reviews.ReviewAnswerer.Answer;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs the searches of a {@link ReviewAnswerer}. */
final class PresetSearcher {
    private static final long SEED = 1;

    /** The budget of a random search for one bug. */
    private static final long RANDOM_STEPS = 5_000_000;

    private final Function<ExplorationSettings, ExplorationResult> explorer;

    private final Stop stop;

    private final Map<DesignInPreset, Answer> answersByDesignAndPreset = new HashMap<>();

    private record DesignInPreset(Design design, String preset) {}

    PresetSearcher(Function<ExplorationSettings, ExplorationResult> explorer, Stop stop) {
        this.explorer = explorer;
        this.stop = stop;
    }

    /** Cached, because questions share presets. */
    Answer searchForAnyFailure(Design design, String preset) {
        return answersByDesignAndPreset.computeIfAbsent(
                new DesignInPreset(design, preset),
                _ -> searchExhaustively(searchSettings(design, preset), /* bug= */ null));
    }

    Answer searchForBug(SeededBug bug) {
        boolean mustShowAsWrongResult = bug.compare() == Compare.RESULTS;
        if (mustShowAsWrongResult) {
            return searchAtRandom(bug);
        }
        ExplorationSettings forThisBugOnly = searchSettings(bug.design(), bug.preset())
                .withCompare(bug.compare())
                .withWantedFailures(bug::isShownBy);
        return searchExhaustively(forThisBugOnly, bug);
    }

    /**
     * For a bug that must show as a wrong result: an exhaustive search would stop at the first wrong internal state.
     */
    private Answer searchAtRandom(SeededBug bug) {
        SeededBugSearch.SearchedBug result = new SeededBugSearch(SEED, stop)
                .findAndShrink(bug, bug.compare(), Limit.ofSteps(RANDOM_STEPS), Progress.NONE);
        return new Answer(
                bug.design(),
                Presets.get(bug.preset()),
                result.stepsSearched(),
                /* incompleteBecause= */ "random steps did not find this bug, and are no proof",
                result.counterexample());
    }

    private static ExplorationSettings searchSettings(Design design, String presetName) {
        // A design may override the preset's profile.
        Preset preset = DesignPresets.withProfileOfDesign(Presets.get(presetName), design);
        // Symmetry is safe if the design keeps no other state than the saved tags of each swap slot.
        return ExplorationSettings.wholePreset(preset, design, /* symmetry= */ design.addsOnlyTagsPerSlot());
    }

    private Answer searchExhaustively(ExplorationSettings settings, @Nullable SeededBug bug) {
        Preset preset = settings.preset();
        Design design = settings.design();
        if (design == null) {
            throw new IllegalArgumentException("a question without a design");
        }
        if (stop.shouldStop()) {
            return new Answer(
                    design, preset, /* explored= */ 0, "the review was interrupted", /* counterexample= */ null);
        }
        ExplorationResult explored = explorer.apply(settings);
        List<Op> failing = explored.failingSteps();
        Counterexample cex = failing == null
                ? null
                : ExhaustiveTraceSimplifier.toCounterexample(design, explored.compareForReplay(), bug, preset, failing);
        long statesVisited = explored.outcome().distinctStates();
        return new Answer(design, preset, statesVisited, whyIncomplete(explored), cex);
    }

    /** Why a search is no proof, or null if it is one. */
    private static @Nullable String whyIncomplete(ExplorationResult explored) {
        if (!explored.isExhausted()) {
            return "the search ended early";
        }
        // A search for one bug ignores other failures, but does not explore the states that come after them.
        if (explored.ignoredFailures() > 0) {
            return "another bug hides some states; explore shows it";
        }
        // The tests above have passed, so progress is unproven only if some state could not be decided.
        if (!explored.provesProgress()) {
            return "the search for deadlocks reached its limit";
        }
        // A preset such as swap+fork proves little if no page was both swapped and forked.
        return explored.featuresNeverTogether() ? "the features never acted on the same page" : null;
    }
}
