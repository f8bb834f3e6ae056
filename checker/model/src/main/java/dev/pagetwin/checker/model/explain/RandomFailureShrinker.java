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
 * Turns a failing random run into a short {@link Counterexample}: shrinks the machine and the steps, checks that the
 * reference passes them, searches for the harm, and drafts a description.
 */
public final class RandomFailureShrinker {
    /** A shrunk run that is longer than this is hard to read, so a shorter failure is worth a search. */
    private static final int READABLE_STEPS = 40;

    /** A few seconds' worth. A slow design gets fewer steps. */
    private static final long STEPS_FOR_SHORTER_FAILURE = 120_000;

    private final long seed;
    private final Stop stop;

    public RandomFailureShrinker(long seed, Stop stop) {
        this.seed = seed;
        this.stop = stop;
    }

    /** @throws ReferenceBug if the reference implementation fails the same steps */
    public Counterexample shrink(Design design, Compare compare, RandomSearch.FailingRun found) {
        return shrinkAndDescribe(design, compare, found, /* allowed= */ _ -> true)
                .withSource("seed " + seed);
    }

    /**
     * If the shrunk run is still long, also searches at random for a shorter run that fails in the same way.
     *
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
     * This object must have been created with the jqwik test's seed.
     *
     * @throws ReferenceBug if the reference implementation fails the same steps
     */
    public Counterexample shrinkJqwikFailure(
            Design design, Compare compare, RandomSearch.FailingRun found, Predicate<Op> allowed) {
        return shrinkAndDescribe(design, compare, found, allowed).withSource("jqwik, seed " + seed);
    }

    /**
     * For hand-written steps and litmus tests: with other kinds of operation, it could end at a different bug.
     *
     * @throws ReferenceBug if the reference implementation fails the same steps
     */
    public Counterexample shrinkWithSameOperationKinds(Design design, Compare compare, RandomSearch.FailingRun found) {
        Set<OpKind> kinds = found.ops().stream().map(op -> Ops.kindOf(op)).collect(Collectors.toSet());
        return shrinkJqwikFailure(design, compare, found, op -> kinds.contains(Ops.kindOf(op)));
    }

    private Counterexample shrinkAndDescribe(
            Design design, Compare compare, RandomSearch.FailingRun found, Predicate<Op> allowed) {
        RandomSearch.FailingRun smaller = onSmallerMachine(design, compare, found, allowed, stop);
        Preset preset = smaller.preset();
        Bounds bounds = preset.bounds();
        MinimisedRun minimised =
                newSizeShrinker(design, compare, smaller, allowed, stop).minimiseSteps();

        ReferenceBug.throwIfReferenceFailsToo(bounds, design, minimised.ops());

        Counterexample unnamed = CounterexampleDrafts.draftOf(
                CounterexampleDrafts.UNNAMED, DesignField.of(design), preset, compare, minimised, "random search");
        // Report the length from before the machine was shrunk.
        int originalLength = found.ops().size();
        Counterexample draft = unnamed.withMinimal(CounterexampleDrafts.lengthClaim(minimised, originalLength))
                .withIdFromSteps();

        // On a large machine, random steps would rarely touch the failing page. For a long run, the search is skipped
        // because each attempt replays all of it.
        boolean searchesHarm = !ModelSize.isLarge(bounds) && draft.steps().size() <= SizeShrinker.LONG_RUN;
        long stepsForHarm = searchesHarm ? CounterexampleDrafts.USUAL_STEPS_FOR_HARM : 0;
        return CounterexampleDrafts.withHarmAndDescription(draft, design, preset, stepsForHarm, stop);
    }

    /**
     * Returns {@code found} itself if it is small already, or if the smaller run passes or fails without the patch too.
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
        // A run that fails on the unpatched code too shows an older bug, for which the patch is not to blame.
        if (divergence == null || design.failsWithoutPatch(smaller.bounds(), compare, replay)) {
            return found;
        }
        return new RandomSearch.FailingRun(found.preset().withBounds(smaller.bounds()), replay.ops(), divergence);
    }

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
