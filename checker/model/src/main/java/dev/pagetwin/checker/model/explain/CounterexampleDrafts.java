package dev.pagetwin.checker.model.explain;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.CexTextRules;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexample.End;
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
 * Helper methods that turn a failing run into a {@link Counterexample}. A <em>draft</em> is a counterexample that has
 * its steps, but still lacks its final name, its description or its harm. The <em>harm</em> is the effect that user
 * space sees, such as lost tags. {@link End} holds the harm and the further steps that lead to it.
 *
 * <p>The <em>design</em> is the implementation under test, and a <em>preset</em> is a machine size with a set of
 * allowed operations.
 */
public final class CounterexampleDrafts {
    /** Maximum length of a preset's name in a counterexample file. */
    private static final int MAX_PRESET_NAME = 60;

    /** A drafted description leaves the counterexample's root cause empty. */
    static final String NO_ROOT_CAUSE = "";

    /** The id of a draft. It is later replaced by an id that is derived from the steps, or by a seeded bug's id. */
    static final String UNNAMED = "unnamed";

    /** The search for the harm may always try at least this many steps, which take one or two seconds. */
    static final long MIN_STEPS_FOR_HARM = 20_000;

    private CounterexampleDrafts() {}

    /**
     * Makes a counterexample of a failing run whose steps the user has chosen. The run is not shrunk.
     *
     * @param bug the id of the seeded (deliberately planted) bug that the design has, or null
     * @throws ReferenceBug if pagetwin's own implementation fails the same steps
     */
    public static Counterexample ofHandChosenSteps(
            Design design, Compare compare, @Nullable String bug, Bounds bounds, Run run) {
        ReferenceBug.throwIfReferenceFailsToo(bounds, design, run.ops());
        Minimal minimal = new Minimal(run.ops().size(), /* from= */ null, Minimal.Claim.BY_HAND);
        Counterexample draft = Counterexample.ofFailingRun(
                /* id= */ UNNAMED,
                DesignField.of(design),
                /* preset= */ "by-hand",
                bounds,
                compare,
                run,
                minimal,
                /* source= */ "pagetwin show --serve");
        End end = End.atFailingStep(draft, design);
        SeededBug seeded = bug == null ? null : SeededBugs.named(bug);
        String title = seeded == null ? draft.title() : seeded.title();
        return draft.withIdAndTitle(UNNAMED, title)
                .withIdFromSteps()
                .withBug(bug)
                .withEnd(end)
                .withDescription(DescriptionDraft.describe(draft.steps(), end), NO_ROOT_CAUSE);
    }

    /** A counterexample of the shrunk run, still without harm and description. {@code source} says how it was found. */
    static Counterexample draftOf(
            String id, String design, Preset preset, Compare compare, MinimisedRun minimised, String source) {
        Minimal minimal = lengthClaim(minimised, minimised.originalSteps());
        return Counterexample.ofFailingRun(
                id, design, presetName(preset), preset.bounds(), compare, minimised.run(), minimal, source);
    }

    /** Searches for the harm, within a budget of {@code steps}, and drafts the description. */
    static Counterexample withHarmAndDescription(
            Counterexample draft, Design design, Preset preset, long steps, Stop stop) {
        Counterexample withHarm =
                HarmSearch.withHarm(draft, design, preset, Limit.ofSteps(steps).withStopSignal(stop));
        return withHarm.withDescription(DescriptionDraft.describe(withHarm.steps(), withHarm.end()), NO_ROOT_CAUSE);
    }

    /** Gives a counterexample the id and the title of its seeded bug. */
    static Counterexample withNameOfBug(SeededBug bug, Counterexample draft) {
        // The command replay looks up a file's bug in the catalogue of seeded bugs. So name the bug only if it is
        // listed there. A file that names no bug is replayed on the design that it names.
        boolean isInCatalogue = SeededBugs.named(bug.id()) != null;
        Counterexample linked = isInCatalogue ? draft.withBug(bug.id()) : draft;
        return linked.withIdAndTitle(bug.id(), bug.title());
    }

    /**
     * The name of a preset in a counterexample file. If the preset combines features, only its suffixes are removed:
     * {@code swap+fork@...} becomes {@code swap+fork}. Any other name, or a name that is too long, is put in kebab case
     * and truncated.
     */
    static String presetName(Preset preset) {
        String withoutSuffixes = preset.name().replaceFirst("@.*", "");
        boolean combinesFeatures = !preset.features().isEmpty();
        if (combinesFeatures && withoutSuffixes.length() <= MAX_PRESET_NAME) {
            return withoutSuffixes;
        }
        return CexTextRules.toKebabCase(preset.name(), MAX_PRESET_NAME);
    }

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
            return Minimiser.minimise(bounds, ops, identity, list -> Run.of(bounds, design, compare, list), budget);
        } catch (NoFailureToShrink e) {
            throw design.exceptionForUnrepeatedFailure();
        }
    }

    /**
     * Builds the counterexample's statement about its own length: either no single step can be dropped
     * ({@code ONE_MINIMAL}), or shrinking ran out of budget ({@code UNFINISHED}).
     */
    static Minimal lengthClaim(MinimisedRun minimised, int lengthBefore) {
        Minimal.Claim claim = minimised.ranOutOfBudget() ? Minimal.Claim.UNFINISHED : Minimal.Claim.ONE_MINIMAL;
        int steps = minimised.ops().size();
        // Shrinking can make a run longer, because it may replace a rare call by several steps of munmap or exit. The
        // counterexample then does not record its original length.
        return new Minimal(steps, lengthBefore < steps ? null : lengthBefore, claim);
    }

    /**
     * Returns {@code replayed}, the failure that was found when failing steps were run again. If that is null, the
     * design is not deterministic, and this method throws.
     */
    static Divergence requireFailure(@Nullable Divergence replayed, Design design) {
        if (replayed == null) {
            throw design.exceptionForUnrepeatedFailure();
        }
        return replayed;
    }
}
