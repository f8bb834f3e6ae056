package dev.pagetwin.checker.model.explain;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexample.End;
import dev.pagetwin.checker.model.cex.DesignField;
import dev.pagetwin.checker.model.cex.Minimal;
import dev.pagetwin.checker.model.cex.ReplayCost;
import dev.pagetwin.checker.model.cex.Texts;
import dev.pagetwin.checker.model.cex.shrink.FailureIdentity;
import dev.pagetwin.checker.model.cex.shrink.MinimisedRun;
import dev.pagetwin.checker.model.cex.shrink.Minimiser;
import dev.pagetwin.checker.model.cex.shrink.NoFailureToShrink;
import dev.pagetwin.checker.model.cex.shrink.ShrinkBudget;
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
import dev.pagetwin.spec.preset.Presets;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Produces a counterexample: finds a failing run, shrinks it and describes it. */
public final class Hunt {
    /** Maximum length of a preset's name in a file. */
    private static final int LONGEST = 60;

    /** The id of a counterexample until its steps are known. */
    private static final String UNNAMED = "unnamed";

    /** Minimum step budget for finding a user-visible effect: one or two seconds. */
    private static final long MIN = 20_000;

    /** A shrunk run of more steps is hard to read, so a shorter failure is worth a search. */
    private static final int READABLE_STEPS = 40;

    /** The budget of that search, in steps of Java: a few seconds. */
    private static final long STEPS_FOR_SHORTER_FAILURE = 120_000;

    private final long seed;
    private final Stop stop;

    /** Creates a cancellable search. Cancellation also ends shrinking. */
    public Hunt(long seed, Stop stop) {
        this.seed = seed;
        this.stop = stop;
    }

    /**
     * The result of searching for a seeded bug.
     *
     * @param bug the seeded bug
     * @param steps the number of steps executed
     * @param counterexample the shrunk run, or null if the bug was not reproduced within the limit
     * @param found the run before shrinking; empty if there is none
     */
    public record Detected(
            SeededBug bug, long steps, @Nullable Counterexample counterexample, List<Op> found) {}

    /** Runs random tests in the seeded bug's preset until one reproduces it, then shrinks that run. */
    public Detected bug(SeededBug bug, Compare compare, Limit limit, Progress progress) {
        Preset preset = Presets.get(bug.preset());
        RandomSearch search = new RandomSearch(preset, bug.design(), compare);
        RandomSearch.Found found = search.run(seed, limit.or(stop), progress, run -> bug.shownBy(run.divergence()));
        long steps = search.coverage().steps();
        if (found == null) {
            return new Detected(bug, steps, null, List.of());
        }
        FailureIdentity keep = new FailureIdentity(found.divergence().failure(), bug.mustBreak());
        MinimisedRun minimised = minimised(preset.bounds(), bug.design(), compare, found.ops(), keep, stop);
        Counterexample raw = counterexample(bug.id(), bug.design().name(), preset, compare, minimised, "seed " + seed);
        return new Detected(
                bug, steps, about(bug, described(raw, bug.design(), preset, Math.max(MIN, steps))), found.ops());
    }

    private static Counterexample about(SeededBug bug, Counterexample raw) {
        // Replay looks the bug up by id. A bug outside the catalogue is replayed on its design alone.
        return (SeededBugs.named(bug.id()) == null ? raw : raw.withBug(bug.id())).named(bug.id(), bug.title());
    }

    /**
     * Builds a simplified counterexample from a shortest trace of the exhaustive search. {@code bug} is null unless the
     * bug is seeded.
     *
     * @throws Unsupported if the trace does not fail when it is replayed from boot
     */
    public static Counterexample shortest(
            Design design, Compare compare, @Nullable SeededBug bug, Preset preset, List<Op> ops) {
        ReferenceBug.ruleOut(preset.bounds(), design, ops);
        boolean shows = bug != null && bug.compare() != Compare.RESULTS;
        Counterexample raw = proven(design, compare, preset, ops, bug == null || !shows ? List.of() : bug.mustBreak());
        return bug == null ? raw.namedBySteps() : about(bug, raw);
    }

    /**
     * Describes a failing run whose steps the user has chosen, and keeps them all. {@code bug} is null unless the bug
     * is seeded.
     *
     * @throws ReferenceBug if the reference implementation fails the same steps
     */
    public static Counterexample byHand(Design design, Compare compare, @Nullable String bug, Bounds bounds, Run run) {
        ReferenceBug.ruleOut(bounds, design, run.ops());
        Minimal minimal = new Minimal(run.ops().size(), null, Minimal.Claim.BY_HAND);
        Counterexample raw = Counterexample.found(
                UNNAMED, DesignField.of(design), "by-hand", bounds, compare, run, minimal, "pagetwin show --serve");
        End end = End.of(raw, design);
        SeededBug seeded = bug == null ? null : SeededBugs.named(bug);
        return raw.named(UNNAMED, seeded == null ? raw.title() : seeded.title())
                .namedBySteps()
                .withBug(bug)
                .withEnd(end)
                .withDescription(DescriptionDraft.of(raw.steps(), end), "");
    }

    private static Counterexample proven(
            Design design, Compare compare, Preset preset, List<Op> ops, List<String> mustBreak) {
        Run run;
        Minimal minimal;
        if (compare == Compare.PROGRESS) {
            // The search reports the state that is stuck. An earlier one may already have no way out.
            Run stalled = Run.of(preset.bounds(), design, compare, ops);
            FailureIdentity keep = FailureIdentity.of(reproduced(stalled.divergence(), design));
            MinimisedRun shrunk = minimisedWithin(preset, design, compare, stalled.ops(), keep, Integer.MAX_VALUE);
            run = shrunk.run();
            minimal = claim(shrunk, ops.size());
        } else {
            run = plain(preset, design, compare, ops, mustBreak);
            minimal = new Minimal(ops.size(), null, Minimal.Claim.SHORTEST);
        }
        Counterexample raw = Counterexample.found(
                UNNAMED,
                DesignField.of(design),
                name(preset),
                preset.bounds(),
                compare,
                run,
                minimal,
                "exhaustive search");
        End end = End.of(raw, design);
        return raw.withEnd(end).withDescription(DescriptionDraft.of(raw.steps(), end), "");
    }

    /**
     * The preset's simplest run of the same length that has the same failure and violates the given properties.
     *
     * @throws Unsupported if the run does not fail at its last operation
     */
    public static Run plain(Preset preset, Design design, Compare compare, List<Op> ops, List<String> mustBreak) {
        Run found = Run.of(preset.bounds(), design, compare, ops);
        Divergence divergence = reproduced(found.ops().size() == ops.size() ? found.divergence() : null, design);
        FailureIdentity keep = FailureIdentity.of(divergence).breaking(mustBreak);
        MinimisedRun plain = minimisedWithin(preset, design, compare, ops, keep, ops.size());
        // The search has ruled out every shorter run with the wanted failure.
        return plain.ops().size() == ops.size() ? plain.run() : found;
    }

    /**
     * Shrinks a run in which a design diverges from the specification, then extends it until user space sees an effect.
     *
     * @throws ReferenceBug if the reference implementation fails the same steps
     */
    public Counterexample design(Design design, Compare compare, RandomSearch.Found found) {
        return shrunkAndDescribed(design, compare, found, op -> true).withSource("seed " + seed);
    }

    /**
     * Like {@link #design}, for a failure in a run of this schedule. If the shrunk run is long, searches for a shorter
     * failure with the same identity, and returns the one that shrinks further.
     *
     * @param wanted selects the failures that may be reported
     * @throws ReferenceBug if the reference implementation fails the same steps
     */
    public Counterexample searchingAgainIfLong(
            RunSchedule schedule, RandomSearch.Found found, Predicate<RandomSearch.Found> wanted, Progress progress) {
        Design design = schedule.design();
        Counterexample first = design(design, schedule.compare(), found);
        if (first.steps().size() <= READABLE_STEPS) {
            return first;
        }
        progress.at("searching for a failure of fewer than " + first.steps().size() + " steps", 0, 0);
        FailureIdentity identity = FailureIdentity.of(found.divergence());
        RandomSearch.Found shorter = ShorterFailure.search(
                schedule,
                seed,
                found.ops().size(),
                other -> identity.keeps(other.divergence()) && wanted.test(other),
                Limit.ofSteps(STEPS_FOR_SHORTER_FAILURE / design.stepCost()).or(stop));
        if (shorter == null) {
            return first;
        }
        Counterexample second = design(design, schedule.compare(), shorter);
        return second.steps().size() < first.steps().size() ? second : first;
    }

    /**
     * Like {@link #design}, for a failure of a jqwik test, whose seed this search has.
     *
     * @param allowed the operations that the run may use up to its divergence
     * @throws ReferenceBug if the reference implementation fails the same steps
     */
    public Counterexample chain(Design design, Compare compare, RandomSearch.Found found, Predicate<Op> allowed) {
        return shrunkAndDescribed(design, compare, found, allowed).withSource("jqwik, seed " + seed);
    }

    private Counterexample shrunkAndDescribed(
            Design design, Compare compare, RandomSearch.Found found, Predicate<Op> allowed) {
        RandomSearch.Found smaller = withSmallerSizes(design, compare, found, allowed, stop);
        Preset preset = smaller.preset();
        Bounds bounds = preset.bounds();
        MinimisedRun minimised =
                shrinker(design, compare, smaller, allowed, stop).minimise();
        ReferenceBug.ruleOut(bounds, design, minimised.ops());
        Counterexample raw = counterexample(
                        UNNAMED, DesignField.of(design), preset, compare, minimised, "random search")
                .withMinimal(claim(minimised, found.ops().size()))
                .namedBySteps();
        // Random steps would not come near the failure in a large machine, and each try replays the whole run.
        boolean searchesHarm = !ModelSize.isLarge(bounds) && raw.steps().size() <= SizeShrinker.LONG_RUN;
        return described(raw, design, preset, searchesHarm ? MIN : 0);
    }

    /** The failure in bounds that are no larger than it needs, and without the pages that take no part. */
    private static RandomSearch.Found withSmallerSizes(
            Design design, Compare compare, RandomSearch.Found found, Predicate<Op> allowed, Stop stop) {
        Bounds bounds = found.preset().bounds();
        if (!SizeShrinker.appliesTo(bounds, found.ops().size())) {
            return found;
        }
        SizedRun smaller = shrinker(design, compare, found, allowed, stop).shrink();
        Run replay = Run.of(smaller.bounds(), design, compare, smaller.ops());
        Divergence divergence = replay.divergence();
        return divergence == null || design.failsWithoutPatch(smaller.bounds(), compare, replay)
                ? found
                : new RandomSearch.Found(found.preset().withBounds(smaller.bounds()), replay.ops(), divergence);
    }

    private static SizeShrinker shrinker(
            Design design, Compare compare, RandomSearch.Found found, Predicate<Op> allowed, Stop stop) {
        return new SizeShrinker(
                new SizedRun(found.preset().bounds(), found.ops()),
                design,
                compare,
                FailureIdentity.of(found.divergence()),
                allowed,
                stop);
    }

    /** The name of a preset in a counterexample file. */
    private static String name(Preset preset) {
        String withoutSuffixes = preset.name().replaceFirst("@.*", "");
        return preset.features().isEmpty() || withoutSuffixes.length() > LONGEST
                ? Texts.kebab(preset.name(), LONGEST)
                : withoutSuffixes;
    }

    private static MinimisedRun minimised(
            Bounds bounds, Design design, Compare compare, List<Op> ops, FailureIdentity keep, Stop stop) {
        ShrinkBudget budget = ReplayCost.shrinking(bounds, ops.size()).or(stop);
        try {
            return Minimiser.minimise(bounds, ops, keep, list -> Run.of(bounds, design, compare, list), budget);
        } catch (NoFailureToShrink e) {
            throw design.notRepeated();
        }
    }

    /** Shrinks with the preset's operations alone: the kernel that it stands for may lack the others. */
    private static MinimisedRun minimisedWithin(
            Preset preset, Design design, Compare compare, List<Op> ops, FailureIdentity keep, int maxSteps) {
        Set<Op> enabled = new HashSet<>();
        preset.alphabet().forEach(enabled::addAll);
        Bounds bounds = preset.bounds();
        try {
            return Minimiser.minimise(
                    bounds,
                    ops,
                    keep,
                    list -> Run.of(
                            bounds,
                            design,
                            compare,
                            list.stream()
                                    .filter(op -> enabled.contains(Preset.letterOf(op)))
                                    .toList()),
                    ReplayCost.shrinking(bounds, ops.size()),
                    maxSteps);
        } catch (NoFailureToShrink e) {
            throw design.notRepeated();
        }
    }

    private static Counterexample counterexample(
            String id, String design, Preset preset, Compare compare, MinimisedRun minimised, String source) {
        Minimal minimal = claim(minimised, minimised.from());
        return Counterexample.found(
                id, design, name(preset), preset.bounds(), compare, minimised.run(), minimal, source);
    }

    private Counterexample described(Counterexample raw, Design design, Preset preset, long steps) {
        Counterexample harm =
                HarmSearch.withHarm(raw, design, preset, Limit.ofSteps(steps).or(stop));
        return harm.withDescription(DescriptionDraft.of(harm.steps(), harm.end()), "");
    }

    /** Shrinks a counterexample until done or cancelled. Returns the same object if nothing changes. */
    public static Counterexample shrunk(Counterexample cex, Design design, Stop stop) {
        // A file of an earlier version may not name all properties that its steps break now.
        Run replay = Run.of(cex.bounds(), design, cex.compare(), cex.ops());
        FailureIdentity keep = FailureIdentity.of(reproduced(replay.divergence(), design));
        MinimisedRun minimised = minimised(cex.bounds(), design, cex.compare(), cex.ops(), keep, stop);
        if (minimised.ops().equals(cex.ops())) {
            return cex;
        }
        Integer from = cex.minimal().from();
        return cex.withRun(minimised.run(), claim(minimised, from == null ? minimised.from() : from));
    }

    /** Recomputes the user-visible effect of a counterexample whose steps have changed. */
    public static Counterexample withRecomputedHarm(
            Counterexample changed, Counterexample before, Design design, Stop stop) {
        End old = before.end();
        List<Op> ops = old == null
                ? List.of()
                : old.steps().stream().map(Counterexample.Step::op).toList();
        End end = End.of(changed, design, ops);
        Preset widened = new Preset(changed.preset(), "counterexample bounds", changed.bounds(), Preset.MORE, Set.of());
        return end == null
                ? HarmSearch.withHarm(
                        changed, design, widened, Limit.ofSteps(MIN).or(stop))
                : changed.withEnd(end);
    }

    private static Minimal claim(MinimisedRun minimised, int from) {
        Minimal.Claim claim = minimised.exhausted() ? Minimal.Claim.UNFINISHED : Minimal.Claim.ONE_MINIMAL;
        int steps = minimised.ops().size();
        // A run that has taken munmap or exit for a rarer call may have grown.
        return new Minimal(steps, from < steps ? null : from, claim);
    }

    private static Divergence reproduced(@Nullable Divergence replayed, Design design) {
        if (replayed == null) {
            throw design.notRepeated();
        }
        return replayed;
    }

    /**
     * Shrinks a failure of the user's own test. With operations that the test does not use, shrinking could end at
     * another bug.
     *
     * @throws ReferenceBug if the reference implementation fails the same steps
     */
    public Counterexample chainOfOwnOps(Design design, Compare compare, RandomSearch.Found found) {
        Set<OpKind> kinds = found.ops().stream().map(op -> Ops.kindOf(op)).collect(Collectors.toSet());
        return chain(design, compare, found, op -> kinds.contains(Ops.kindOf(op)));
    }
}
