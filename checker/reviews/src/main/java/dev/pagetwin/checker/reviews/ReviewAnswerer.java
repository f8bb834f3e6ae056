package dev.pagetwin.checker.reviews;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.DesignField;
import dev.pagetwin.checker.model.cex.Minimal;
import dev.pagetwin.checker.model.explore.ExplorationResult;
import dev.pagetwin.checker.model.explore.ExplorationSettings;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Run;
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
    private final PresetSearcher searcher;
    private final Stop stop;

    /**
     * @param explorer runs an exhaustive search
     * @param stop interrupts the review. The questions that are still open then get incomplete answers
     */
    public ReviewAnswerer(Function<ExplorationSettings, ExplorationResult> explorer, Stop stop) {
        this.searcher = new PresetSearcher(explorer, stop);
        this.stop = stop;
    }

    /**
     * The result of one question for one design.
     *
     * @param preset the model configuration searched
     * @param explored states visited, or steps taken at random or replayed
     * @param incompleteBecause why the search is no proof, or null if it is one
     * @param counterexample the failing trace, or null
     */
    public record Answer(
            Design design,
            Preset preset,
            long explored,
            @Nullable String incompleteBecause,
            @Nullable Counterexample counterexample) {

        /** Whether the search has covered every state, and has no other gap. */
        public boolean isComplete() {
            return incompleteBecause == null;
        }

        /** Whether there is a counterexample. */
        public boolean foundBug() {
            return counterexample != null;
        }
    }

    /**
     * Answers each question of a review for one design. A question that can pass only once the known bugs are fixed is
     * checked on the fixed series instead. The questions that a replay can answer go first, since they need no search.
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
            return searcher.searchForBug(bug);
        }
        // If the preset reaches a known bug of the posted series, a search would stop there. Then asPosted() is false.
        Design searched = concern.asPosted() ? design : review.fixedSeries();
        return searchForAnyFailure(searched, concern.preset());
    }

    /**
     * The known bug that a question uncovers, or null if there is none. A bug names the design to check: the posted
     * series, or a variant of it. To check a proposed fix instead, this method returns a copy of the bug that names the
     * fix.
     */
    private static @Nullable SeededBug bugToFind(Review review, Concern concern, Design design) {
        SeededBug bug = concern.bug();
        return bug == null || design.equals(review.postedSeries()) ? bug : bug.withDesign(design);
    }

    /** Replays the bug's counterexample file, and searches only if the replay does not show the bug. */
    Answer replayOrSearch(SeededBug bug) {
        Answer replayed = replay(bug);
        return replayed == null ? searcher.searchForBug(bug) : replayed;
    }

    /**
     * Replays the bug's counterexample file on the design that the bug names. Returns null if there is no such file, or
     * if the replay does not show the bug.
     */
    private @Nullable Answer replay(SeededBug bug) {
        // An interrupted review replays nothing. The search that follows then reports the interruption.
        Counterexample committed = stop.shouldStop() ? null : bug.committedCounterexample();
        if (committed == null) {
            return null;
        }
        Run run = Run.of(committed.bounds(), bug.design(), committed.compare(), committed.ops());
        // The first check that has failed in the run, or null.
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

    /** Makes a counterexample from {@code run}, which has replayed {@code committed} on another design. */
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

    Answer searchForAnyFailure(Design design, String preset) {
        return searcher.searchForAnyFailure(design, preset);
    }
}
