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
 *   <li>Shrink the machine, and then the steps, as long as the run still fails in the same way. A
 *       {@link FailureIdentity} defines "the same way".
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
 * allowed operations. A {@link Compare} says how strictly the design is compared with the specification, and a
 * {@link Divergence} is the mismatch that makes a run fail. The <em>harm</em> of a failure is its effect on user space,
 * such as lost tags. A counterexample's {@link End} holds that harm, and the further steps that lead to it.
 */
public final class Hunt {
    /** Maximum length of a preset's name in a counterexample file. */
    private static final int MAX_PRESET_NAME = 60;

    /** A drafted description leaves the counterexample's root cause empty. */
    private static final String NO_ROOT_CAUSE = "";

    /** The id of a counterexample until {@code namedBySteps()} derives an id from its steps, or it gets a bug's id. */
    private static final String UNNAMED = "unnamed";

    /** Minimum step budget for finding a user-visible effect: one or two seconds. */
    private static final long MIN_STEPS_FOR_HARM = 20_000;

    /** A shrunk run of more steps is hard to read, so a shorter failure is worth a search. */
    private static final int READABLE_STEPS = 40;

    /** The budget of the search for a shorter failure: a few seconds. A design whose steps cost more gets fewer. */
    private static final long STEPS_FOR_SHORTER_FAILURE = 120_000;

    private final long seed;
    private final Stop stop;

    /** The {@code seed} drives the random searches. The {@code stop} signal cancels both searching and shrinking. */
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
        Counterexample draft = draftOf(bug.id(), bug.design().name(), preset, compare, minimised, "seed " + seed);
        // The search for harm may take as many steps as the search for the bug has taken.
        long stepsForHarm = Math.max(MIN_STEPS_FOR_HARM, steps);
        Counterexample described = withHarmAndDescription(draft, bug.design(), preset, stepsForHarm);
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
        // This throws if the reference implementation fails the same steps.
        ReferenceBug.throwIfReferenceFailsToo(preset.bounds(), design, ops);
        // The simplified run must still violate the seeded bug's property. That cannot be asked of a bug that is
        // compared by results alone, because that comparison checks no properties.
        List<String> mustBreak = bug != null && bug.compare() != Compare.RESULTS ? bug.mustBreak() : List.of();
        Counterexample draft = fromExhaustiveTrace(design, compare, preset, ops, mustBreak);
        return bug == null ? draft.withIdFromSteps() : namedAfter(bug, draft);
    }

    /** Simplifies and describes a trace of the exhaustive search, which must keep breaking {@code mustBreak}. */
    private static Counterexample fromExhaustiveTrace(
            Design design, Compare compare, Preset preset, List<Op> ops, List<String> mustBreak) {
        Run run;
        Minimal minimal;
        if (compare == Compare.PROGRESS) {
            // In this mode the search reports a deadlocked state. An earlier state may already be deadlocked, so the
            // trace need not be the shortest, and is shrunk.
            Run stalled = Run.of(preset.bounds(), design, compare, ops);
            FailureIdentity identity = FailureIdentity.of(requireFailure(stalled.divergence(), design));
            MinimisedRun shrunk = minimiseWithinPreset(
                    preset, design, compare, stalled.ops(), identity, /* maxSteps= */ Integer.MAX_VALUE);
            run = shrunk.run();
            minimal = lengthClaim(shrunk, ops.size());
        } else {
            // plain() simplifies the steps and keeps their number, so the run remains a shortest one.
            run = plain(preset, design, compare, ops, mustBreak);
            minimal = new Minimal(ops.size(), /* from= */ null, Minimal.Claim.SHORTEST);
        }
        Counterexample draft = Counterexample.ofFailingRun(
                UNNAMED,
                DesignField.of(design),
                presetName(preset),
                preset.bounds(),
                compare,
                run,
                minimal,
                "exhaustive search");
        End end = End.atFailingStep(draft, design);
        return draft.withEnd(end).withDescription(DescriptionDraft.of(draft.steps(), end), NO_ROOT_CAUSE);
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
        // A replay that fails too early has not repeated the failure, and counts as no failure.
        Divergence divergence = requireFailure(tookAllSteps ? found.divergence() : null, design);
        FailureIdentity identity = FailureIdentity.of(divergence).withViolatedProperties(mustBreak);
        MinimisedRun simplified = minimiseWithinPreset(preset, design, compare, ops, identity, ops.size());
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
        return shrunkAndDescribed(design, compare, found, /* allowed= */ op -> true)
                .withSource("seed " + seed);
    }

    /**
     * Like {@link #design}, for a failure of the random search that {@code schedule} has planned. If the shrunk run is
     * long, searches for a shorter failure with the same identity, shrinks that failure too, and returns the shorter of
     * the two counterexamples.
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
        progress.at(
                "searching for a failure of fewer than " + first.steps().size() + " steps",
                /* steps= */ 0,
                /* max= */ 0);
        FailureIdentity identity = FailureIdentity.of(found.divergence());
        Predicate<RandomSearch.Found> isSameFailure = other -> identity.matches(other.divergence()) && wanted.test(other);
        Limit budget =
                Limit.ofSteps(STEPS_FOR_SHORTER_FAILURE / design.stepCost()).or(stop);
        RandomSearch.Found shorter =
                ShorterFailure.search(schedule, seed, found.ops().size(), isSameFailure, budget);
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
        ReferenceBug.throwIfReferenceFailsToo(bounds, design, minimised.ops());
        Counterexample draft = draftOf(UNNAMED, DesignField.of(design), preset, compare, minimised, "random search")
                .withMinimal(lengthClaim(minimised, found.ops().size()))
                .withIdFromSteps();
        // The harm search takes random steps. It is skipped for a large machine, where those steps would rarely touch
        // the failing page, and for a long run, because each attempt replays the whole run.
        boolean searchesHarm = !ModelSize.isLarge(bounds) && draft.steps().size() <= SizeShrinker.LONG_RUN;
        return withHarmAndDescription(draft, design, preset, searchesHarm ? MIN_STEPS_FOR_HARM : 0);
    }

    /**
     * Shrinks the machine on which the run fails. Returns {@code found} itself if the run is small already, or if the
     * failure does not repeat on the smaller machine.
     */
    private static RandomSearch.Found withSmallerSizes(
            Design design, Compare compare, RandomSearch.Found found, Predicate<Op> allowed, Stop stop) {
        Bounds bounds = found.preset().bounds();
        if (!SizeShrinker.appliesTo(bounds, found.ops().size())) {
            return found;
        }
        SizedRun smaller = shrinker(design, compare, found, allowed, stop).shrink();
        Run replay = Run.of(smaller.bounds(), design, compare, smaller.ops());
        Divergence divergence = replay.divergence();
        // The design may be a patch to existing code. If the smaller run also fails without the patch, then shrinking
        // has slipped to a bug for which the patch is not to blame.
        if (divergence == null || design.failsWithoutPatch(smaller.bounds(), compare, replay)) {
            return found;
        }
        return new RandomSearch.Found(found.preset().withBounds(smaller.bounds()), replay.ops(), divergence);
    }

    /** Creates a shrinker. Its {@code shrink()} reduces the machine, and its {@code minimise()} reduces the steps. */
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
        ReferenceBug.throwIfReferenceFailsToo(bounds, design, run.ops());
        Minimal minimal = new Minimal(run.ops().size(), /* from= */ null, Minimal.Claim.BY_HAND);
        Counterexample draft = Counterexample.ofFailingRun(
                UNNAMED, DesignField.of(design), "by-hand", bounds, compare, run, minimal, "pagetwin show --serve");
        End end = End.atFailingStep(draft, design);
        SeededBug seeded = bug == null ? null : SeededBugs.named(bug);
        String title = seeded == null ? draft.title() : seeded.title();
        return draft.withIdAndTitle(UNNAMED, title)
                .withIdFromSteps()
                .withBug(bug)
                .withEnd(end)
                .withDescription(DescriptionDraft.of(draft.steps(), end), NO_ROOT_CAUSE);
    }

    /** Shrinks a counterexample until done or cancelled. Returns the same object if nothing changes. */
    public static Counterexample shrunk(Counterexample cex, Design design, Stop stop) {
        // Take the failure's identity from a replay and not from the file. An earlier version of the checker may have
        // written the file, without all properties that its steps break now.
        Run replay = Run.of(cex.bounds(), design, cex.compare(), cex.ops());
        FailureIdentity identity = FailureIdentity.of(requireFailure(replay.divergence(), design));
        MinimisedRun minimised = minimise(cex.bounds(), design, cex.compare(), cex.ops(), identity, stop);
        if (minimised.ops().equals(cex.ops())) {
            return cex;
        }
        // A counterexample records its length before shrinking. If it was shrunk before, keep that first length.
        Integer recordedLength = cex.minimal().from();
        int originalLength = recordedLength == null ? minimised.originalSteps() : recordedLength;
        return cex.withRun(minimised.run(), lengthClaim(minimised, originalLength));
    }

    /**
     * Recomputes the user-visible effect of a counterexample whose steps have changed. First tries the steps that led
     * to the effect in {@code before}, the counterexample as it was before the change.
     */
    public static Counterexample withRecomputedHarm(
            Counterexample changed, Counterexample before, Design design, Stop stop) {
        End old = before.end();
        List<Op> oldStepsToHarm = old == null
                ? List.of()
                : old.steps().stream().map(Counterexample.Step::op).toList();
        // This is null if the old steps no longer lead to any harm.
        End end = End.afterFurtherSteps(changed, design, oldStepsToHarm);
        // Preset.MORE lists all optional groups of operations, and the empty set disables none of them.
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
        return linked.withIdAndTitle(bug.id(), bug.title());
    }

    /**
     * The name of a preset in a counterexample file. A preset that combines features, such as {@code swap+fork}, keeps
     * its name without the suffixes that begin with {@code @}. Any other name, or a name that is too long, is put in
     * kebab case and cut.
     */
    private static String presetName(Preset preset) {
        String withoutSuffixes = preset.name().replaceFirst("@.*", "");
        return preset.features().isEmpty() || withoutSuffixes.length() > MAX_PRESET_NAME
                ? Texts.toKebabCase(preset.name(), MAX_PRESET_NAME)
                : withoutSuffixes;
    }

    /**
     * Shrinks the steps, and keeps the machine's size. The shrinker may substitute any operation. If the given steps do
     * not fail again, this throws, because the design is then not deterministic.
     */
    private static MinimisedRun minimise(
            Bounds bounds, Design design, Compare compare, List<Op> ops, FailureIdentity identity, Stop stop) {
        ShrinkBudget budget = ReplayCost.shrinkBudget(bounds, ops.size()).withStop(stop);
        try {
            return Minimiser.minimise(bounds, ops, identity, list -> Run.of(bounds, design, compare, list), budget);
        } catch (NoFailureToShrink e) {
            throw design.notRepeated();
        }
    }

    /** Shrinks using only the preset's operations, because the kernel that the preset models may lack the others. */
    private static MinimisedRun minimiseWithinPreset(
            Preset preset, Design design, Compare compare, List<Op> ops, FailureIdentity identity, int maxSteps) {
        // The alphabet of a preset is the list of all steps that it allows, and a letter is one entry of that list. A
        // candidate of the shrinker is replayed without the steps that are not in the alphabet.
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
                    ReplayCost.shrinkBudget(bounds, ops.size()),
                    maxSteps);
        } catch (NoFailureToShrink e) {
            throw design.notRepeated();
        }
    }

    /** A counterexample of the shrunk run, still without harm and description. {@code source} says how it was found. */
    private static Counterexample draftOf(
            String id, String design, Preset preset, Compare compare, MinimisedRun minimised, String source) {
        Minimal minimal = lengthClaim(minimised, minimised.originalSteps());
        return Counterexample.ofFailingRun(
                id, design, presetName(preset), preset.bounds(), compare, minimised.run(), minimal, source);
    }

    /** Searches for the harm, within a budget of {@code steps}, and drafts the description. */
    private Counterexample withHarmAndDescription(Counterexample draft, Design design, Preset preset, long steps) {
        Counterexample withHarm =
                HarmSearch.withHarm(draft, design, preset, Limit.ofSteps(steps).or(stop));
        return withHarm.withDescription(DescriptionDraft.of(withHarm.steps(), withHarm.end()), NO_ROOT_CAUSE);
    }

    /**
     * Builds the counterexample's statement about its own length: either no single step can be dropped
     * ({@code ONE_MINIMAL}), or shrinking ran out of budget ({@code UNFINISHED}).
     */
    private static Minimal lengthClaim(MinimisedRun minimised, int lengthBefore) {
        Minimal.Claim claim = minimised.ranOutOfBudget() ? Minimal.Claim.UNFINISHED : Minimal.Claim.ONE_MINIMAL;
        int steps = minimised.ops().size();
        // A run can grow, because the shrinker may replace a rare call by several steps of munmap or exit. In that case
        // the original length is left out.
        return new Minimal(steps, lengthBefore < steps ? null : lengthBefore, claim);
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
