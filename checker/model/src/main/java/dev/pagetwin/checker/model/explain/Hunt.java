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
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Turns a failing run into a {@link Counterexample} that a person can read. The usual stages are:
 *
 * <ol>
 *   <li>Shrink the machine, and then the steps, while the failure keeps its {@link FailureIdentity}.
 *   <li>Run the same steps on the reference implementation. If that fails too, the bug is not in the design.
 *   <li>Search for further steps after which user space sees an effect; see {@link HarmSearch}.
 *   <li>Draft a description; see {@link DescriptionDraft}.
 * </ol>
 *
 * <p>There is an entry point for each source of a failure, and each runs the stages that apply:
 *
 * <ul>
 *   <li>{@link #bug} searches for a seeded (deliberately planted) bug itself;
 *   <li>{@link #design} and {@link #searchingAgainIfLong} take a failure of the random search;
 *   <li>{@link #chain} and {@link #chainOfOwnOps} take a failure of a jqwik test (jqwik calls its steps an action
 *       chain);
 *   <li>{@link #shortest} takes a failure of the exhaustive search;
 *   <li>{@link #byHand} takes steps that the user has chosen;
 *   <li>{@link #shrunk} takes an existing counterexample.
 * </ul>
 *
 * <p>The <em>design</em> is the implementation under test, and a <em>preset</em> is a machine size with a set of
 * allowed operations. The <em>harm</em> of a failure is its effect on user space, such as lost tags. A counterexample's
 * {@link End} holds that harm, and the further steps that lead to it.
 */
public final class Hunt {
    /** Maximum length of a preset's name in a file. */
    private static final int MAX_PRESET_NAME = 60;

    /** The id of a counterexample until its steps are known. */
    private static final String UNNAMED = "unnamed";

    /** Minimum step budget for finding a user-visible effect: one or two seconds. */
    private static final long MIN_STEPS_FOR_HARM = 20_000;

    /** A shrunk run of more steps is hard to read, so a shorter failure is worth a search. */
    private static final int READABLE_STEPS = 40;

    /** The budget of the search for a shorter failure: a few seconds. A design whose steps cost more gets fewer. */
    private static final long STEPS_FOR_SHORTER_FAILURE = 120_000;

    private final long seed;
    private final Stop stop;

    /** Creates a cancellable search. Cancellation also ends shrinking. */
    public Hunt(long seed, Stop stop) {
        this.seed = seed;
        this.stop = stop;
    }

    // ---- seeded bugs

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
            return new Detected(bug, steps, /* counterexample= */ null, /* found= */ List.of());
        }
        FailureIdentity identity = new FailureIdentity(found.divergence().failure(), bug.mustBreak());
        MinimisedRun minimised = minimise(preset.bounds(), bug.design(), compare, found.ops(), identity, stop);
        Counterexample draft =
                counterexample(bug.id(), bug.design().name(), preset, compare, minimised, "seed " + seed);
        Counterexample described =
                withHarmAndDescription(draft, bug.design(), preset, Math.max(MIN_STEPS_FOR_HARM, steps));
        return new Detected(bug, steps, namedAfter(bug, described), found.ops());
    }

    // ---- failures of the exhaustive search

    /**
     * Builds a simplified counterexample from a shortest trace of the exhaustive search. {@code bug} is null unless the
     * bug is seeded.
     *
     * @throws Unsupported if the trace does not fail when it is replayed from boot
     */
    public static Counterexample shortest(
            Design design, Compare compare, @Nullable SeededBug bug, Preset preset, List<Op> ops) {
        ReferenceBug.ruleOut(preset.bounds(), design, ops);
        // These are the properties that the simplified run must still violate.
        List<String> mustBreak = bug != null && bug.compare() != Compare.RESULTS ? bug.mustBreak() : List.of();
        Counterexample draft = fromExhaustiveTrace(design, compare, preset, ops, mustBreak);
        return bug == null ? draft.namedBySteps() : namedAfter(bug, draft);
    }

    /** Simplifies and describes a trace of the exhaustive search, which must keep breaking {@code mustBreak}. */
    private static Counterexample fromExhaustiveTrace(
            Design design, Compare compare, Preset preset, List<Op> ops, List<String> mustBreak) {
        Run run;
        Minimal minimal;
        if (compare == Compare.PROGRESS) {
            // The search reports a state that cannot make progress. An earlier state may already be stuck, so a shorter
            // failing run may exist.
            Run stalled = Run.of(preset.bounds(), design, compare, ops);
            FailureIdentity identity = FailureIdentity.of(requireFailure(stalled.divergence(), design));
            MinimisedRun shrunk = minimiseWithin(preset, design, compare, stalled.ops(), identity, Integer.MAX_VALUE);
            run = shrunk.run();
            minimal = lengthClaim(shrunk, ops.size());
        } else {
            run = plain(preset, design, compare, ops, mustBreak);
            minimal = new Minimal(ops.size(), /* from= */ null, Minimal.Claim.SHORTEST);
        }
        Counterexample draft = Counterexample.found(
                UNNAMED,
                DesignField.of(design),
                presetName(preset),
                preset.bounds(),
                compare,
                run,
                minimal,
                "exhaustive search");
        End end = End.of(draft, design);
        return draft.withEnd(end).withDescription(DescriptionDraft.of(draft.steps(), end), "");
    }

    /**
     * Simplifies a shortest run without changing its length. The result has the same failure, uses only the preset's
     * operations, and breaks the given properties.
     *
     * @throws Unsupported if the run does not fail at its last operation
     */
    public static Run plain(Preset preset, Design design, Compare compare, List<Op> ops, List<String> mustBreak) {
        Run found = Run.of(preset.bounds(), design, compare, ops);
        boolean tookAllSteps = found.ops().size() == ops.size();
        Divergence divergence = requireFailure(tookAllSteps ? found.divergence() : null, design);
        FailureIdentity identity = FailureIdentity.of(divergence).breaking(mustBreak);
        MinimisedRun simplified = minimiseWithin(preset, design, compare, ops, identity, ops.size());
        // The exhaustive search has shown that no shorter run has the wanted failure. So a simplified run of another
        // length is discarded.
        return simplified.ops().size() == ops.size() ? simplified.run() : found;
    }

    // ---- failures of random tests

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
     * failure with the same identity, shrinks that failure too, and returns the shorter of the two counterexamples.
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
     * Like {@link #design}, for a failure of a jqwik test. This object must have been created with the test's seed.
     *
     * @param allowed the operations that the run may use up to its divergence
     * @throws ReferenceBug if the reference implementation fails the same steps
     */
    public Counterexample chain(Design design, Compare compare, RandomSearch.Found found, Predicate<Op> allowed) {
        return shrunkAndDescribed(design, compare, found, allowed).withSource("jqwik, seed " + seed);
    }

    /**
     * Shrinks a failure of the user's own test, using only the kinds of operation in the failing run. With other
     * operations, shrinking could end at a different bug.
     *
     * @throws ReferenceBug if the reference implementation fails the same steps
     */
    public Counterexample chainOfOwnOps(Design design, Compare compare, RandomSearch.Found found) {
        Set<OpKind> kinds = found.ops().stream().map(op -> Ops.kindOf(op)).collect(Collectors.toSet());
        return chain(design, compare, found, op -> kinds.contains(Ops.kindOf(op)));
    }

    /** Runs all four stages of the class comment. The shrinker may use only the {@code allowed} operations. */
    private Counterexample shrunkAndDescribed(
            Design design, Compare compare, RandomSearch.Found found, Predicate<Op> allowed) {
        RandomSearch.Found smaller = withSmallerSizes(design, compare, found, allowed, stop);
        Preset preset = smaller.preset();
        Bounds bounds = preset.bounds();
        MinimisedRun minimised =
                shrinker(design, compare, smaller, allowed, stop).minimise();
        ReferenceBug.ruleOut(bounds, design, minimised.ops());
        Counterexample draft = counterexample(
                        UNNAMED, DesignField.of(design), preset, compare, minimised, "random search")
                .withMinimal(lengthClaim(minimised, found.ops().size()))
                .namedBySteps();
        // The harm search takes random steps. It is skipped for a large machine, where those steps would rarely touch
        // the failing page, and for a long run, because each attempt replays the whole run.
        boolean searchesHarm = !ModelSize.isLarge(bounds) && draft.steps().size() <= SizeShrinker.LONG_RUN;
        return withHarmAndDescription(draft, design, preset, searchesHarm ? MIN_STEPS_FOR_HARM : 0);
    }

    /** The same failure on a machine that is no larger than it needs; the original if it cannot be reproduced there. */
    private static RandomSearch.Found withSmallerSizes(
            Design design, Compare compare, RandomSearch.Found found, Predicate<Op> allowed, Stop stop) {
        Bounds bounds = found.preset().bounds();
        if (!SizeShrinker.appliesTo(bounds, found.ops().size())) {
            return found;
        }
        SizedRun smaller = shrinker(design, compare, found, allowed, stop).shrink();
        Run replay = Run.of(smaller.bounds(), design, compare, smaller.ops());
        Divergence divergence = replay.divergence();
        // For a design that is a patch, a failure that also occurs without the patch is another bug.
        if (divergence == null || design.failsWithoutPatch(smaller.bounds(), compare, replay)) {
            return found;
        }
        return new RandomSearch.Found(found.preset().withBounds(smaller.bounds()), replay.ops(), divergence);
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

    // ---- given steps, and existing counterexamples

    /**
     * Describes a failing run whose steps the user has chosen, and keeps them all. {@code bug} is null unless the bug
     * is seeded.
     *
     * @throws ReferenceBug if the reference implementation fails the same steps
     */
    public static Counterexample byHand(Design design, Compare compare, @Nullable String bug, Bounds bounds, Run run) {
        ReferenceBug.ruleOut(bounds, design, run.ops());
        Minimal minimal = new Minimal(run.ops().size(), /* from= */ null, Minimal.Claim.BY_HAND);
        Counterexample draft = Counterexample.found(
                UNNAMED, DesignField.of(design), "by-hand", bounds, compare, run, minimal, "pagetwin show --serve");
        End end = End.of(draft, design);
        SeededBug seeded = bug == null ? null : SeededBugs.named(bug);
        return draft.named(UNNAMED, seeded == null ? draft.title() : seeded.title())
                .namedBySteps()
                .withBug(bug)
                .withEnd(end)
                .withDescription(DescriptionDraft.of(draft.steps(), end), "");
    }

    /** Shrinks a counterexample until done or cancelled. Returns the same object if nothing changes. */
    public static Counterexample shrunk(Counterexample cex, Design design, Stop stop) {
        // A file of an earlier version may not name all properties that its steps break now.
        Run replay = Run.of(cex.bounds(), design, cex.compare(), cex.ops());
        FailureIdentity identity = FailureIdentity.of(requireFailure(replay.divergence(), design));
        MinimisedRun minimised = minimise(cex.bounds(), design, cex.compare(), cex.ops(), identity, stop);
        if (minimised.ops().equals(cex.ops())) {
            return cex;
        }
        // If the file was shrunk before, it keeps the length that it had at first.
        Integer recordedLength = cex.minimal().from();
        int originalLength = recordedLength == null ? minimised.from() : recordedLength;
        return cex.withRun(minimised.run(), lengthClaim(minimised, originalLength));
    }

    /**
     * Recomputes the user-visible effect of a counterexample whose steps have changed. First tries the steps that led
     * to the effect in {@code before}, the counterexample as it was before the change.
     */
    public static Counterexample withRecomputedHarm(
            Counterexample changed, Counterexample before, Design design, Stop stop) {
        End old = before.end();
        List<Op> ops = old == null
                ? List.of()
                : old.steps().stream().map(Counterexample.Step::op).toList();
        End end = End.of(changed, design, ops);
        Preset withAllOperations =
                new Preset(changed.preset(), "counterexample bounds", changed.bounds(), Preset.MORE, Set.of());
        if (end != null) {
            return changed.withEnd(end);
        }
        // The old steps show no harm any more, so search for new ones.
        return HarmSearch.withHarm(
                changed,
                design,
                withAllOperations,
                Limit.ofSteps(MIN_STEPS_FOR_HARM).or(stop));
    }

    // ---- shared stages

    /** Gives a counterexample the id and the title of its seeded bug. */
    private static Counterexample namedAfter(SeededBug bug, Counterexample draft) {
        // Replay looks the bug up by id. A bug outside the catalogue is replayed on its design alone.
        boolean isInCatalogue = SeededBugs.named(bug.id()) != null;
        Counterexample linked = isInCatalogue ? draft.withBug(bug.id()) : draft;
        return linked.named(bug.id(), bug.title());
    }

    /**
     * The name of a preset in a counterexample file. A combination of features, such as {@code swap+fork}, keeps its
     * name up to the first {@code @}. Any other name is put in kebab case.
     */
    private static String presetName(Preset preset) {
        String withoutSuffixes = preset.name().replaceFirst("@.*", "");
        return preset.features().isEmpty() || withoutSuffixes.length() > MAX_PRESET_NAME
                ? Texts.kebab(preset.name(), MAX_PRESET_NAME)
                : withoutSuffixes;
    }

    /** Shrinks the steps with any operations, on a machine of unchanged size. */
    private static MinimisedRun minimise(
            Bounds bounds, Design design, Compare compare, List<Op> ops, FailureIdentity identity, Stop stop) {
        ShrinkBudget budget = ReplayCost.shrinking(bounds, ops.size()).or(stop);
        try {
            return Minimiser.minimise(bounds, ops, identity, list -> Run.of(bounds, design, compare, list), budget);
        } catch (NoFailureToShrink e) {
            throw design.notRepeated();
        }
    }

    /** Shrinks using only the preset's operations, because the kernel that the preset models may lack the others. */
    private static MinimisedRun minimiseWithin(
            Preset preset, Design design, Compare compare, List<Op> ops, FailureIdentity identity, int maxSteps) {
        // alphabet() lists the steps that the preset allows. letterOf() converts a step to the form used in that list.
        Set<Op> enabled = new HashSet<>();
        preset.alphabet().forEach(enabled::addAll);
        Bounds bounds = preset.bounds();
        UnaryOperator<List<Op>> onlyEnabled = candidate -> candidate.stream()
                .filter(op -> enabled.contains(Preset.letterOf(op)))
                .toList();
        try {
            return Minimiser.minimise(
                    bounds,
                    ops,
                    identity,
                    candidate -> Run.of(bounds, design, compare, onlyEnabled.apply(candidate)),
                    ReplayCost.shrinking(bounds, ops.size()),
                    maxSteps);
        } catch (NoFailureToShrink e) {
            throw design.notRepeated();
        }
    }

    /** A counterexample of the shrunk run, still without harm and description. {@code source} says how it was found. */
    private static Counterexample counterexample(
            String id, String design, Preset preset, Compare compare, MinimisedRun minimised, String source) {
        Minimal minimal = lengthClaim(minimised, minimised.from());
        return Counterexample.found(
                id, design, presetName(preset), preset.bounds(), compare, minimised.run(), minimal, source);
    }

    /** Searches for the harm, within a budget of {@code steps}, and drafts the description. */
    private Counterexample withHarmAndDescription(Counterexample draft, Design design, Preset preset, long steps) {
        Counterexample harm =
                HarmSearch.withHarm(draft, design, preset, Limit.ofSteps(steps).or(stop));
        return harm.withDescription(DescriptionDraft.of(harm.steps(), harm.end()), "");
    }

    /** Records whether shrinking finished or ran out of budget. {@code from} is the length before shrinking. */
    private static Minimal lengthClaim(MinimisedRun minimised, int from) {
        Minimal.Claim claim = minimised.exhausted() ? Minimal.Claim.UNFINISHED : Minimal.Claim.ONE_MINIMAL;
        int steps = minimised.ops().size();
        // A run can grow, because the shrinker may replace a rare call by several steps of munmap or exit. In that case
        // the original length is left out.
        return new Minimal(steps, from < steps ? null : from, claim);
    }

    /**
     * Returns the failure of a replay. If there is none, the design does not behave the same way twice, and this
     * throws.
     */
    private static Divergence requireFailure(@Nullable Divergence replayed, Design design) {
        if (replayed == null) {
            throw design.notRepeated();
        }
        return replayed;
    }
}
