package dev.pagetwin.checker.model.explain;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.CexTextRules;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexample.Impact;
import dev.pagetwin.checker.model.cex.DesignField;
import dev.pagetwin.checker.model.cex.Minimal;
import dev.pagetwin.checker.model.cex.ReplayCost;
import dev.pagetwin.checker.model.cex.shrink.FailureIdentity;
import dev.pagetwin.checker.model.cex.shrink.MinimisedRun;
import dev.pagetwin.checker.model.cex.shrink.Minimiser;
import dev.pagetwin.checker.model.cex.shrink.NoFailureToShrink;
import dev.pagetwin.checker.model.cex.shrink.ShrinkBudget;
import dev.pagetwin.checker.model.design.ReferenceBug;
import dev.pagetwin.checker.model.random.Limit;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Helper methods that turn a failing run of a <em>design</em> (the implementation under test) into a
 * {@link Counterexample}. For example, {@link SeededBugSearch} uses them in this order:
 *
 * <ol>
 *   <li>{@link #minimise} shrinks the steps.
 *   <li>{@link #draftOf} makes a <em>draft</em> of them: a counterexample in which some fields are still to be filled.
 *   <li>{@link #withHarmAndDescription} adds the <em>harm</em>, which is the effect that user space sees, such as lost
 *       tags. The harm may show only after further steps. An {@link Impact} is those steps together with the harm.
 *   <li>{@link #withNameOfBug} names the counterexample, if the bug is a <em>seeded</em> one, which we keep as a test.
 * </ol>
 */
public final class CounterexampleDrafts {
    /** Maximum length of a preset's name in a counterexample file. */
    private static final int MAX_PRESET_NAME = 60;

    /** A drafted description leaves the counterexample's root cause empty. */
    static final String NO_ROOT_CAUSE = "";

    /** The id of a draft. It is later replaced by an id that is derived from the steps, or by a seeded bug's id. */
    static final String UNNAMED = "unnamed";

    /** The usual step budget of the search for the harm, which takes one or two seconds. A caller may allow more. */
    static final long USUAL_STEPS_FOR_HARM = 20_000;

    private CounterexampleDrafts() {}

    /**
     * Shrinks the steps, and keeps the machine's size. The shrinker may replace a step by a step of any other kind. If
     * the given steps do not fail again, the design is not deterministic, and this method throws.
     *
     * @param identity the failure that the shrunk steps must still have
     */
    static MinimisedRun minimise(
            Bounds bounds, Design design, Compare compare, List<Op> ops, FailureIdentity identity, Stop stop) {
        ShrinkBudget budget = ReplayCost.shrinkBudget(bounds, ops.size()).withStop(stop);
        try {
            return Minimiser.minimise(
                    bounds, ops, identity, candidate -> Run.of(bounds, design, compare, candidate), budget);
        } catch (NoFailureToShrink _) {
            throw design.exceptionForUnrepeatedFailure();
        }
    }

    /**
     * A counterexample of the shrunk run, still without harm and description.
     *
     * @param preset the machine size and the set of operations with which the failure was found
     * @param source says how the failure was found, such as "random search"
     */
    static Counterexample draftOf(
            String id, String designName, Preset preset, Compare compare, MinimisedRun minimised, String source) {
        Minimal lengthClaim = lengthClaim(minimised, minimised.originalSteps());
        return Counterexample.ofFailingRun(
                id, designName, presetName(preset), preset.bounds(), compare, minimised.run(), lengthClaim, source);
    }

    /**
     * What a counterexample says about its own length, such as "5 of 80 steps". It also says that no single
     * step can be dropped ({@code ONE_MINIMAL}), or else that shrinking ran out of budget ({@code UNFINISHED}).
     */
    static Minimal lengthClaim(MinimisedRun minimised, int lengthBefore) {
        Minimal.Claim claim = minimised.ranOutOfBudget() ? Minimal.Claim.UNFINISHED : Minimal.Claim.ONE_MINIMAL;
        int length = minimised.ops().size();
        // Shrinking can make a run longer. It prefers a common call, such as munmap, to one that few programs make,
        // even if the common call takes more steps.
        Integer shrunkFrom = length > lengthBefore ? null : lengthBefore;
        return new Minimal(length, shrunkFrom, claim);
    }

    /**
     * The name of a preset in a counterexample file. If the preset is generated from features, its name is cut off at
     * the first {@code @}: {@code swap+fork@...} becomes {@code swap+fork}. Any other name, or a name that is too long,
     * is put in kebab case and truncated.
     */
    static String presetName(Preset preset) {
        String withoutSuffixes = preset.name().replaceFirst("@.*", "");
        boolean combinesFeatures = !preset.features().isEmpty();
        if (combinesFeatures && withoutSuffixes.length() <= MAX_PRESET_NAME) {
            return withoutSuffixes;
        }
        return CexTextRules.toKebabCase(preset.name(), MAX_PRESET_NAME);
    }

    /** Searches for the harm, within a budget of steps, and drafts the description. */
    static Counterexample withHarmAndDescription(
            Counterexample draft, Design design, Preset preset, long stepBudget, Stop stop) {
        Limit limit = Limit.ofSteps(stepBudget).withStopSignal(stop);
        Counterexample withHarm = HarmSearch.withHarm(draft, design, preset, limit);
        return withHarm.withDescription(DescriptionDraft.describe(withHarm.steps(), withHarm.impact()), NO_ROOT_CAUSE);
    }

    /** Gives a counterexample the id and the title of its seeded bug. */
    static Counterexample withNameOfBug(SeededBug bug, Counterexample draft) {
        // If a file has the field "bug", pagetwin replay looks that bug up in the catalogue of seeded bugs. So the
        // field is set only for a bug that is listed there.
        boolean isInCatalogue = SeededBugs.named(bug.id()) != null;
        Counterexample withBugField = isInCatalogue ? draft.withBug(bug.id()) : draft;
        return withBugField.withIdAndTitle(bug.id(), bug.title());
    }

    /**
     * Makes a complete counterexample of a failing run whose steps the user has chosen. The run is not shrunk.
     *
     * @param bugId the id of the seeded bug that the design has, or null
     * @throws ReferenceBug if pagetwin's own implementation fails the same steps
     */
    public static Counterexample ofHandChosenSteps(
            Design design, Compare compare, @Nullable String bugId, Bounds bounds, Run run) {
        ReferenceBug.throwIfReferenceFailsToo(bounds, design, run.ops());
        Minimal lengthClaim = new Minimal(run.ops().size(), /* from= */ null, Minimal.Claim.BY_HAND);
        Counterexample draft = Counterexample.ofFailingRun(
                /* id= */ UNNAMED,
                DesignField.of(design),
                /* preset= */ "by-hand",
                bounds,
                compare,
                run,
                lengthClaim,
                /* source= */ "pagetwin show --serve");
        Impact impact = Impact.atFailingStep(draft, design);
        SeededBug bug = bugId == null ? null : SeededBugs.named(bugId);
        String title = bug == null ? draft.title() : bug.title();
        return draft.withIdAndTitle(draft.id(), title)
                .withIdFromSteps()
                .withBug(bugId)
                .withImpact(impact)
                .withDescription(DescriptionDraft.describe(draft.steps(), impact), NO_ROOT_CAUSE);
    }

    /**
     * Checks that failing steps have failed again in a replay, and returns that failure. If they have not, the design
     * is not deterministic, and this method throws.
     */
    static Divergence requireRepeatedFailure(@Nullable Divergence failureOfReplay, Design design) {
        if (failureOfReplay == null) {
            throw design.exceptionForUnrepeatedFailure();
        }
        return failureOfReplay;
    }
}
