package dev.pagetwin.checker.model.explain;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.DesignField;
import dev.pagetwin.checker.model.cex.shrink.FailureIdentity;
import dev.pagetwin.checker.model.cex.shrink.MinimisedRun;
import dev.pagetwin.checker.model.cex.shrink.SizeShrinker;
import dev.pagetwin.checker.model.cex.shrink.SizedRun;
import dev.pagetwin.checker.model.design.ReferenceBug;
import dev.pagetwin.checker.model.random.Limit;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.random.RunSchedule;
import dev.pagetwin.checker.model.random.ShorterFailure;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.ModelSize;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Preset;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Turns a failing run of a random test into a short {@link Counterexample} that a person can read. The run has tested a
 * <em>design</em>: the reference implementation, usually with some of its code replaced. The stages are:
 *
 * <ol>
 *   <li>Shrink the machine, and then the steps, as long as the run still fails in the same way. A
 *       {@link FailureIdentity} defines "the same way".
 *   <li>Run the same steps on the unchanged reference implementation. If that fails too, the bug is not in the design.
 *   <li>Search for the <em>harm</em>: further steps after which user space sees an effect, such as lost tags. See
 *       {@link HarmSearch}.
 *   <li>Draft a description; see {@link DescriptionDraft}.
 * </ol>
 *
 * <p>The input is a {@link RandomSearch.FailingRun}. It holds the preset (the machine's size and the enabled
 * operations), the steps, and the {@link Divergence} (mismatch) at the last step. A {@link Compare} says how strictly
 * the design is compared with the specification.
 */
public final class RandomFailureShrinker {
    /** A shrunk run that is longer than this is hard to read, so a shorter failure is worth a search. */
    private static final int READABLE_STEPS = 40;

    /** The step budget of the search for a shorter failure: a few seconds' worth. A slow design gets fewer steps. */
    private static final long STEPS_FOR_SHORTER_FAILURE = 120_000;

    private final long seed;
    private final Stop stop;

    /**
     * The {@code seed} drives the search for a shorter failure, and is recorded in the counterexample's source. The
     * {@code stop} signal cancels both searching and shrinking.
     */
    public RandomFailureShrinker(long seed, Stop stop) {
        this.seed = seed;
        this.stop = stop;
    }

    /**
     * Shrinks a run in which a design diverges from the specification, then extends it until user space sees an effect.
     *
     * @throws ReferenceBug if the reference implementation fails the same steps
     */
    public Counterexample shrink(Design design, Compare compare, RandomSearch.FailingRun found) {
        return shrinkAndDescribe(design, compare, found, /* allowed= */ _ -> true)
                .withSource("seed " + seed);
    }

    /**
     * Like {@link #shrink}, but if the shrunk run is still long, searches at random for a shorter run that fails in the
     * same way. Shrinks that run too, and returns the shorter of the two counterexamples.
     *
     * @param schedule the configuration of the random search that has found the failure
     * @param wanted selects the failures that may be reported
     * @throws ReferenceBug if the reference implementation fails the same steps
     */
    public Counterexample shrinkOrFindShorter(
            RunSchedule schedule,
            RandomSearch.FailingRun found,
            Predicate<RandomSearch.FailingRun> wanted,
            Progress progress) {
        Design design = schedule.design();
        Counterexample first = shrink(design, schedule.compare(), found);
        if (first.steps().size() <= READABLE_STEPS) {
            return first;
        }
        // This only shows the text. The search does not report how far it has got.
        String activity =
                "searching for a failure of fewer than " + first.steps().size() + " steps";
        progress.at(activity, /* steps= */ 0, /* max= */ 0);
        FailureIdentity identity = FailureIdentity.of(found.divergence());
        Predicate<RandomSearch.FailingRun> isSameFailure =
                other -> identity.matches(other.divergence()) && wanted.test(other);
        Limit budget =
                Limit.ofSteps(STEPS_FOR_SHORTER_FAILURE / design.stepCost()).withStopSignal(stop);
        RandomSearch.FailingRun shorter =
                ShorterFailure.search(schedule, seed, found.ops().size(), isSameFailure, budget);
        if (shorter == null) {
            return first;
        }
        Counterexample second = shrink(design, schedule.compare(), shorter);
        return second.steps().size() < first.steps().size() ? second : first;
    }

    /**
     * Like {@link #shrink}, for a failure of a jqwik test. This object must have been created with the test's seed.
     *
     * @param allowed the operations that the shrunk run may use, up to its failing step
     * @throws ReferenceBug if the reference implementation fails the same steps
     */
    public Counterexample shrinkJqwikFailure(
            Design design, Compare compare, RandomSearch.FailingRun found, Predicate<Op> allowed) {
        return shrinkAndDescribe(design, compare, found, allowed).withSource("jqwik, seed " + seed);
    }

    /**
     * Like {@link #shrinkJqwikFailure}, for hand-written steps or a litmus test. The shrunk run may use only the kinds
     * of operation that occur in the failing run. If the shrinker brought in other kinds, it could end at a different
     * bug.
     *
     * @throws ReferenceBug if the reference implementation fails the same steps
     */
    public Counterexample shrinkWithSameOperationKinds(Design design, Compare compare, RandomSearch.FailingRun found) {
        Set<OpKind> kinds = found.ops().stream().map(op -> Ops.kindOf(op)).collect(Collectors.toSet());
        return shrinkJqwikFailure(design, compare, found, op -> kinds.contains(Ops.kindOf(op)));
    }

    /** Runs all four stages of the class comment. The shrinker may use only the {@code allowed} operations. */
    private Counterexample shrinkAndDescribe(
            Design design, Compare compare, RandomSearch.FailingRun found, Predicate<Op> allowed) {
        // Stage 1: shrink the machine, and then the steps.
        RandomSearch.FailingRun smaller = onSmallerMachine(design, compare, found, allowed, stop);
        Preset preset = smaller.preset();
        Bounds bounds = preset.bounds();
        MinimisedRun minimised =
                newSizeShrinker(design, compare, smaller, allowed, stop).minimiseSteps();

        // Stage 2: throw if the reference implementation fails the same steps.
        ReferenceBug.throwIfReferenceFailsToo(bounds, design, minimised.ops());

        // Build the counterexample, with an id that is derived from its steps.
        Counterexample unnamed = CounterexampleDrafts.draftOf(
                CounterexampleDrafts.UNNAMED, DesignField.of(design), preset, compare, minimised, "random search");
        // The draft knows only its length after the machine was shrunk. It should report the length before that.
        int originalLength = found.ops().size();
        Counterexample draft = unnamed.withMinimal(CounterexampleDrafts.lengthClaim(minimised, originalLength))
                .withIdFromSteps();

        // Stages 3 and 4. The search for harm is skipped on a large machine, where its random steps would rarely touch
        // the failing page. It is also skipped for a long run, because each attempt replays the whole run.
        boolean searchesHarm = !ModelSize.isLarge(bounds) && draft.steps().size() <= SizeShrinker.LONG_RUN;
        long stepsForHarm = searchesHarm ? CounterexampleDrafts.USUAL_STEPS_FOR_HARM : 0;
        return CounterexampleDrafts.withHarmAndDescription(draft, design, preset, stepsForHarm, stop);
    }

    /**
     * Shrinks the machine on which the run fails. Returns {@code found} itself if the run is small already, or if the
     * smaller run does not fail, or fails without the design's patch too.
     */
    private static RandomSearch.FailingRun onSmallerMachine(
            Design design, Compare compare, RandomSearch.FailingRun found, Predicate<Op> allowed, Stop stop) {
        Bounds bounds = found.preset().bounds();
        if (!SizeShrinker.appliesTo(bounds, found.ops().size())) {
            return found;
        }
        SizedRun smaller =
                newSizeShrinker(design, compare, found, allowed, stop).shrinkMachine();
        Run replay = Run.of(smaller.bounds(), design, compare, smaller.ops());
        Divergence divergence = replay.divergence();
        // If the design is a patch to existing code, the smaller run must not fail on the unpatched code too. It would
        // then show an older bug, for which the patch is not to blame.
        if (divergence == null || design.failsWithoutPatch(smaller.bounds(), compare, replay)) {
            return found;
        }
        return new RandomSearch.FailingRun(found.preset().withBounds(smaller.bounds()), replay.ops(), divergence);
    }

    /** Creates a shrinker for the run, which accepts only runs that fail in the same way. */
    private static SizeShrinker newSizeShrinker(
            Design design, Compare compare, RandomSearch.FailingRun found, Predicate<Op> allowed, Stop stop) {
        return new SizeShrinker(
                new SizedRun(found.preset().bounds(), found.ops()),
                design,
                compare,
                FailureIdentity.of(found.divergence()),
                allowed,
                stop);
    }
}
