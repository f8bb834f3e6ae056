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
 * Answers the questions that reviewers asked about a kernel patch series, by checking a model of the series against the
 * specification. A {@link Review} lists the questions, each as a {@link Concern}. A {@link Design} is the model of one
 * version of the series. Each question names a <em>preset</em>, a small machine on which to check it.
 *
 * <p>A question is answered in one of three ways:
 *
 * <ol>
 *   <li>If the question uncovers a known bug (a {@link SeededBug}), the bug's counterexample file in this repository is
 *       replayed.
 *   <li>If that file does not exist, or does not show the bug on this design, the preset is searched for that bug
 *       alone.
 *   <li>If no bug is known, the preset is searched exhaustively for any failure.
 * </ol>
 */
public final class ReviewAnswerer {
    private static final long SEED = 1;

    /** The budget of a random search for one bug. */
    private static final long RANDOM_STEPS = 5_000_000;

    private final Function<ExplorationSettings, ExplorationResult> explorer;
    private final Stop stop;
    /** The cache of {@link #searchForAnyFailure}. */
    private final Map<DesignInPreset, Answer> answersByDesignAndPreset = new HashMap<>();

    private record DesignInPreset(Design design, String preset) {}

    /**
     * @param explorer runs an exhaustive search
     * @param stop interrupts the review. The questions that are still open then get incomplete answers
     */
    public ReviewAnswerer(Function<ExplorationSettings, ExplorationResult> explorer, Stop stop) {
        this.explorer = explorer;
        this.stop = stop;
    }

    /**
     * The result of one question for one design.
     *
     * @param preset the model configuration searched
     * @param explored states visited, or steps taken at random or replayed
     * @param incompleteBecause why the search is no proof, or null if it covered every state
     * @param counterexample the failing trace, or null
     */
    public record Answer(
            Design design,
            Preset preset,
            long explored,
            @Nullable String incompleteBecause,
            @Nullable Counterexample counterexample) {

        /** Whether the search covered every state. */
        public boolean isComplete() {
            return incompleteBecause == null;
        }
    }

    /**
     * Answers each question of a review for one design. The questions that a replay can answer go first, since they
     * need no search.
     *
     * @param listener gets each answer as soon as it is known
     * @return the answers, in the order of the questions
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
                SeededBug bug = bugToFind(review, concern, design);
                if (bug != null) {
                    answer = searchForBug(bug);
                } else {
                    // Some presets reach a known bug of the posted series, and a search would stop at that bug.
                    // For those questions asPosted() is false, and the fixed series is searched instead.
                    Design searched = concern.asPosted() ? design : review.fixedSeries();
                    answer = searchForAnyFailure(searched, concern.preset());
                }
                listener.accept(concern, answer);
            }
            answers.add(answer);
        }
        return answers;
    }

    /**
     * The known bug that a question uncovers, or null if there is none. A bug names the design to check, which is the
     * posted series. To check a proposed fix instead, this method returns a copy of the bug that names the fix.
     */
    private static @Nullable SeededBug bugToFind(Review review, Concern concern, Design design) {
        SeededBug bug = concern.bug();
        return bug == null || design.equals(review.postedSeries()) ? bug : bug.withDesign(design);
    }

    /** Replays the bug's counterexample file, and searches only if the replay does not show the bug. */
    Answer replayOrSearch(SeededBug bug) {
        Answer replayed = replay(bug);
        return replayed == null ? searchForBug(bug) : replayed;
    }

    /**
     * Replays the bug's counterexample file on the design that the bug names. Returns null if there is no such file, or
     * if the replay does not show the bug.
     */
    private @Nullable Answer replay(SeededBug bug) {
        // An interrupted review replays nothing. The search that follows then reports the interruption.
        Counterexample committed = isCancelled() ? null : bug.committedCounterexample();
        if (committed == null) {
            return null;
        }
        Run run = Run.of(committed.bounds(), bug.design(), committed.compare(), committed.ops());
        // The first check that has failed in the run, or null.
        Divergence divergence = run.divergence();
        if (divergence == null || !bug.isShownBy(divergence)) {
            return null;
        }
        Counterexample failure = committed;
        if (!committed.design().equals(bug.design().name())) {
            // The file was recorded on another design, so the run needs a counterexample of its own. On this design
            // fewer steps may be enough, so the new counterexample does not claim to be minimal.
            Minimal unshrunk = new Minimal(run.ops().size(), /* from= */ null, Minimal.Claim.UNFINISHED);
            failure = Counterexample.ofFailingRun(
                    committed.id(),
                    DesignField.of(bug.design()),
                    committed.preset(),
                    committed.bounds(),
                    committed.compare(),
                    run,
                    unshrunk,
                    committed.source());
        }
        return new Answer(bug.design(), Presets.get(bug.preset()), run.ops().size(), "nothing was searched", failure);
    }

    private boolean isCancelled() {
        return stop.shouldStop();
    }

    /** Searches the bug's preset for that bug alone. */
    private Answer searchForBug(SeededBug bug) {
        // Compare.RESULTS means that only a wrong result of a step counts, and not a wrong internal state.
        if (bug.compare() == Compare.RESULTS) {
            return searchAtRandom(bug);
        }
        ExplorationSettings forThisBugOnly = searchSettings(bug.design(), bug.preset())
                .withCompare(bug.compare())
                .onlyMatching(bug::isShownBy);
        return searchExhaustively(forThisBugOnly, bug);
    }

    /**
     * Checks an alternative design once per preset, counting any failure.
     *
     * @param listener gets each answer as soon as it is known
     * @throws IllegalArgumentException if the review names an unknown preset
     */
    public List<Answer> checkAlternative(Review review, Design design, Consumer<Answer> listener) {
        List<Answer> answers = new ArrayList<>();
        for (String preset : review.presets()) {
            Answer answer = searchForAnyFailure(design, preset);
            listener.accept(answer);
            answers.add(answer);
        }
        return answers;
    }

    /** Searches a preset for any failure. Cached, because questions share presets. */
    Answer searchForAnyFailure(Design design, String preset) {
        return answersByDesignAndPreset.computeIfAbsent(
                new DesignInPreset(design, preset),
                key -> searchExhaustively(searchSettings(design, preset), /* bug= */ null));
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
        // The design decides when tags are saved and zeroed, so its options replace the preset's.
        Preset preset = DesignPresets.withProfileOfDesign(Presets.get(presetName), design);
        // With symmetry, the search treats states as equal if they differ only in their numbering. That is valid only
        // if the design keeps no other state than the saved tags of each swap slot.
        return ExplorationSettings.wholePreset(preset, design, /* symmetry= */ design.savesTagsBySlot());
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
        if (isCancelled()) {
            return new Answer(
                    design, preset, /* explored= */ 0, "the review was interrupted", /* counterexample= */ null);
        }
        ExplorationResult explored = explorer.apply(settings);
        // The steps that lead to a failure, or null if the search has found none.
        List<Op> failing = explored.failingSteps();
        Counterexample cex = failing == null
                ? null
                : ExhaustiveTraceSimplifier.toCounterexample(design, explored.compareForReplay(), bug, preset, failing);
        long statesVisited = explored.outcome().distinct();
        return new Answer(design, preset, statesVisited, whyIncomplete(explored), cex);
    }

    /** Why a search proves nothing, or null if it has covered every state. */
    private static @Nullable String whyIncomplete(ExplorationResult explored) {
        if (!explored.isExhausted()) {
            return "the search ended early";
        }
        // A search for one bug ignores other failures, but does not explore the states that come after them.
        if (explored.ignoredFailures() > 0) {
            return "another bug hides some states; explore shows it";
        }
        if (!explored.provesProgress()) {
            return "the search for deadlocks reached its limit";
        }
        // A preset such as swap+fork proves little if no page was both swapped and forked.
        return explored.featuresNeverTogether() ? "the features never acted on the same page" : null;
    }
}
