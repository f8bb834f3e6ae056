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
 * Answers the questions that reviewers asked about a kernel patch series, by checking its model. A {@link Review} lists
 * the questions ({@link Concern}s), and a {@link Design} is the model of one version of the series. A question is
 * answered in one of three ways:
 *
 * <ol>
 *   <li>If it is known to uncover a bug, the counterexample that is committed in this repository is replayed.
 *   <li>If there is no such counterexample, or it does not show the bug on this design, the model is searched for that
 *       bug alone.
 *   <li>If no bug is known, the question's preset (a small machine configuration) is searched exhaustively for any
 *       failure.
 * </ol>
 *
 * <p>A {@link SeededBug} describes a known bug: the design that has it, the preset in which it shows, and how to
 * recognise it. A <em>counterexample</em> is a sequence of steps that ends in a <em>divergence</em>, a failed check of
 * the design against the specification.
 */
public final class ReviewAnswerer {
    private static final long SEED = 1;

    /** The budget of a random search for one bug. */
    private static final long RANDOM_STEPS = 5_000_000;

    private final Function<ExplorationSettings, ExplorationResult> explorer;
    private final Stop stop;
    private final Map<DesignInPreset, Answer> answersByDesignAndPreset = new HashMap<>();

    private record DesignInPreset(Design design, String preset) {}

    /**
     * @param explorer runs an exhaustive search
     * @param stop cancels random searches; the remaining answers are inconclusive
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
     * Answers each question for a design, counting only failures relevant to that question. The questions that a
     * committed counterexample answers go first, since they need no search.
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
                    // A search stops at the first bug. So if a known bug would get in the way, search the fixed series.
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
     * The bug that a question uncovers, or null if it uncovers no bug. If the design is a proposed fix of the series,
     * returns a copy of the bug that names this design.
     */
    private static @Nullable SeededBug bugToFind(Review review, Concern concern, Design design) {
        SeededBug bug = concern.bug();
        return bug == null || design.equals(review.postedSeries()) ? bug : bug.withDesign(design);
    }

    /** Replays the bug's committed counterexample, and searches only if that does not show it. */
    Answer replayOrSearch(SeededBug bug) {
        Answer replayed = replay(bug);
        return replayed == null ? searchForBug(bug) : replayed;
    }

    /**
     * Replays the bug's committed counterexample on its design. Returns null if there is none, or it does not show the
     * bug.
     */
    private @Nullable Answer replay(SeededBug bug) {
        // An interrupted review replays nothing. The search that follows then reports the interruption.
        Counterexample committed = isCancelled() ? null : bug.committedCounterexample();
        if (committed == null) {
            return null;
        }
        Run run = Run.of(committed.bounds(), bug.design(), committed.compare(), committed.ops());
        Divergence divergence = run.divergence();
        if (divergence == null || !bug.isShownBy(divergence)) {
            return null;
        }
        Counterexample failure = committed;
        if (!committed.design().equals(bug.design().name())) {
            // The steps are minimal for the posted series, but perhaps not for this proposed fix of it.
            // So the new counterexample does not claim to be minimal.
            Minimal unshrunk = new Minimal(run.ops().size(), null, Minimal.Claim.UNFINISHED);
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
        ExplorationSettings forThisBugOnly = searchParameters(bug.design(), bug.preset())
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
                key -> searchExhaustively(searchParameters(design, preset), /* bug= */ null));
    }

    /**
     * Searches at random for a bug whose harm must be visible to a program. An exhaustive search cannot show that harm,
     * because it stops at the first difference in internal state.
     */
    private Answer searchAtRandom(SeededBug bug) {
        // The search takes random steps until the bug shows, or the budget is used up.
        SeededBugSearch.SearchedBug caught = new SeededBugSearch(SEED, stop)
                .findAndShrink(bug, bug.compare(), Limit.ofSteps(RANDOM_STEPS), Progress.NONE);
        return new Answer(
                bug.design(),
                Presets.get(bug.preset()),
                caught.stepsSearched(),
                "random steps did not find this bug, and are no proof",
                caught.counterexample());
    }

    /** The parameters of an exhaustive search of a design in the preset of this name. */
    private static ExplorationSettings searchParameters(Design design, String name) {
        // fitting() adapts the preset to the design. The last argument lets the search treat states as equal if they
        // differ only in their numbering (symmetry reduction). That is valid if the design saves tags by swap slot.
        return ExplorationSettings.wholePreset(
                DesignPresets.withProfileOfDesign(Presets.get(name), design), design, design.savesTagsBySlot());
    }

    /** Runs a search, and turns its failure, if any, into a counterexample for the given bug. */
    private Answer searchExhaustively(ExplorationSettings question, @Nullable SeededBug bug) {
        Preset preset = question.preset();
        Design design = question.design();
        if (design == null) {
            throw new IllegalArgumentException("a question without a design");
        }
        if (isCancelled()) {
            return new Answer(
                    design, preset, /* explored= */ 0, "the review was interrupted", /* counterexample= */ null);
        }
        ExplorationResult explored = explorer.apply(question);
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
        // unwanted() counts the failures that the search has met but was not looking for.
        if (explored.ignoredFailures() > 0) {
            return "another bug hides some states; explore shows it";
        }
        if (!explored.provesProgress()) {
            return "the search for deadlocks reached its limit";
        }
        // A preset that combines features proves little if no page has met them together.
        return explored.featuresNeverTogether() ? "the features never acted on the same page" : null;
    }
}
