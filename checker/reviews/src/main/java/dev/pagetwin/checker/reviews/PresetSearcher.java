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

/**
 * Runs the searches of a {@link ReviewAnswerer}. A search checks a {@link Design}, the model of one version of a patch
 * series, against the specification. It does so in a <em>preset</em>, which is a small machine. It looks either for one
 * known bug (a {@link SeededBug}), or for any failure.
 */
final class PresetSearcher {
    private static final long SEED = 1;

    /** The budget of a random search for one bug. */
    private static final long RANDOM_STEPS = 5_000_000;

    /** Runs an exhaustive search. */
    private final Function<ExplorationSettings, ExplorationResult> explorer;

    /** Tells when the review is interrupted. */
    private final Stop stop;

    /** The cache of {@link #searchForAnyFailure}. */
    private final Map<DesignInPreset, Answer> answersByDesignAndPreset = new HashMap<>();

    private record DesignInPreset(Design design, String preset) {}

    PresetSearcher(Function<ExplorationSettings, ExplorationResult> explorer, Stop stop) {
        this.explorer = explorer;
        this.stop = stop;
    }

    /** Searches a preset for any failure. Cached, because questions share presets. */
    Answer searchForAnyFailure(Design design, String preset) {
        return answersByDesignAndPreset.computeIfAbsent(
                new DesignInPreset(design, preset),
                _ -> searchExhaustively(searchSettings(design, preset), /* bug= */ null));
    }

    /** Searches the bug's preset for that bug alone. */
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
     * Searches at random for a bug that must show as a wrong result of a step. An exhaustive search would stop before
     * that result, at the first wrong internal state.
     */
    private Answer searchAtRandom(SeededBug bug) {
        // The search takes random steps until the bug shows, or the budget is used up.
        SeededBugSearch.SearchedBug result = new SeededBugSearch(SEED, stop)
                .findAndShrink(bug, bug.compare(), Limit.ofSteps(RANDOM_STEPS), Progress.NONE);
        return new Answer(
                bug.design(),
                Presets.get(bug.preset()),
                result.stepsSearched(),
                /* incompleteBecause= */ "random steps did not find this bug, and are no proof",
                result.counterexample());
    }

    /** The settings for an exhaustive search of a design in a preset. */
    private static ExplorationSettings searchSettings(Design design, String presetName) {
        // A "profile" says when tags are saved and zeroed. A design may override the preset's profile.
        Preset preset = DesignPresets.withProfileOfDesign(Presets.get(presetName), design);
        // With symmetry, the search treats states as equal if they differ only in their numbering. That is safe
        // if the design keeps no other state than the saved tags of each swap slot.
        return ExplorationSettings.wholePreset(preset, design, /* symmetry= */ design.addsOnlyTagsPerSlot());
    }

    /**
     * Runs a search, and turns its failure, if any, into a counterexample.
     *
     * @param bug the known bug that the search looks for, or null if it looks for any failure
     */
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
        // The steps that lead to a failure, or null if the search has found none.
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
