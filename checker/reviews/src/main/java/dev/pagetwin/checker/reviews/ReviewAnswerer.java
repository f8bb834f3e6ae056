package dev.pagetwin.checker.reviews;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.DesignField;
import dev.pagetwin.checker.model.cex.Minimal;
import dev.pagetwin.checker.model.design.DesignPresets;
import dev.pagetwin.checker.model.explain.ExhaustiveTraceSimplifier;
import dev.pagetwin.checker.model.explain.SeededBugSearch;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.random.Limit;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Answers a {@link Review}'s questions. For a known bug it replays the committed counterexample, and if that does not
 * show the bug, searches for it alone. Otherwise it searches the preset exhaustively for any failure.
 */
public final class ReviewAnswerer {
    private static final long SEED = 1;

    /** The budget of a random search for one bug. */
    private static final long RANDOM_STEPS = 5_000_000;

    private final Stop stop;

    private final Function<ExplorationSettings, ExplorationResult> explorer;

    private final Map<DesignInPreset, Answer> answersByDesignAndPreset = new HashMap<>();

    /** @param stop interrupts the review. The questions that are still open then get incomplete answers */
    public ReviewAnswerer(Function<ExplorationSettings, ExplorationResult> explorer, Stop stop) {
        this.explorer = explorer;
        this.stop = stop;
    }

    /**
     * The result of one question for one design.
     *
     * @param explored states visited, or steps taken at random or replayed
     * @param incompleteBecause why the search is no proof, or null if it is one
     */
    public record Answer(
            Design design,
            Preset preset,
            long explored,
            @Nullable String incompleteBecause,
            @Nullable Counterexample counterexample) {

        public boolean isComplete() {
            return incompleteBecause == null;
        }

        public boolean foundBug() {
            return counterexample != null;
        }
    }

    /**
     * Returns the answers in the order of the questions. {@code listener} gets each at once, those from replays first.
     *
     * @throws IllegalArgumentException if the review names an unknown preset
     */
    public List<Answer> answerAll(Review review, Design design, BiConsumer<Concern, Answer> listener) {
        Map<Concern, Answer> replayed = new HashMap<>();
        for (Concern concern : review.concerns()) {
            SeededBug bug = bugToFind(review, concern, design);
            Answer answer = bug == null ? null : replay(bug);
            if (answer != null) {
                replayed.put(concern, answer);
                listener.accept(concern, answer);
            }
        }
        List<Answer> answers = new ArrayList<>();
        for (Concern concern : review.concerns()) {
            Answer answer = replayed.get(concern);
            if (answer == null) {
                answer = answerBySearch(review, concern, design);
                listener.accept(concern, answer);
            }
            answers.add(answer);
        }
        return answers;
    }

    private Answer answerBySearch(Review review, Concern concern, Design design) {
        SeededBug bug = bugToFind(review, concern, design);
        if (bug != null) {
            return searchForBug(bug);
        }
        // asPosted() is false if the preset reaches a known bug, at which a search would stop.
        Design searched = concern.asPosted() ? design : review.fixedSeries();
        return searchForAnyFailure(searched, concern.preset());
    }

    /** Null if the question uncovers no known bug. For a proposed fix, a copy of the bug that names that design. */
    private static @Nullable SeededBug bugToFind(Review review, Concern concern, Design design) {
        SeededBug bug = concern.bug();
        return bug == null || design.equals(review.postedSeries()) ? bug : bug.withDesign(design);
    }

    Answer replayOrSearch(SeededBug bug) {
        Answer replayed = replay(bug);
        return replayed == null ? searchForBug(bug) : replayed;
    }

    /** Null if the bug has no counterexample file, or if the replay does not show the bug. */
    private @Nullable Answer replay(SeededBug bug) {
        // An interrupted review replays nothing. The search that follows reports the interruption.
        Counterexample committed = stop.shouldStop() ? null : bug.committedCounterexample();
        if (committed == null) {
            return null;
        }
        Run run = Run.of(committed.bounds(), bug.design(), committed.compare(), committed.ops());
        Divergence divergence = run.divergence();
        if (divergence == null || !bug.isShownBy(divergence)) {
            return null;
        }
        boolean wasRecordedOnThisDesign = committed.design().equals(bug.design().name());
        Counterexample failure = wasRecordedOnThisDesign ? committed : recordAgain(committed, bug.design(), run);
        return new Answer(
                bug.design(),
                Presets.get(bug.preset()),
                /* explored= */ run.ops().size(),
                /* incompleteBecause= */ "nothing was searched",
                failure);
    }

    private static Counterexample recordAgain(Counterexample committed, Design design, Run run) {
        // On this design fewer steps may be enough, so the new counterexample does not claim to be minimal.
        Minimal unshrunk = new Minimal(run.ops().size(), /* from= */ null, Minimal.Claim.UNFINISHED);
        return Counterexample.ofFailingRun(
                committed.id(),
                DesignField.of(design),
                committed.preset(),
                committed.bounds(),
                committed.compare(),
                run,
                unshrunk,
                committed.source());
    }

    /** @throws IllegalArgumentException if the review names an unknown preset */
    public List<Answer> checkAlternative(Review review, Design design, Consumer<Answer> listener) {
        List<Answer> answers = new ArrayList<>();
        for (String preset : review.presets()) {
            Answer answer = searchForAnyFailure(design, preset);
            listener.accept(answer);
            answers.add(answer);
        }
        return answers;
    }

    // ---- searches

    /** Cached, because questions share presets. */
    Answer searchForAnyFailure(Design design, String preset) {
        return answersByDesignAndPreset.computeIfAbsent(
                new DesignInPreset(design, preset),
                _ -> searchExhaustively(searchSettings(design, preset), /* bug= */ null));
    }

    private Answer searchForBug(SeededBug bug) {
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

    private record DesignInPreset(Design design, String preset) {}
}
