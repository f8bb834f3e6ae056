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

/** Turns a failing run into a {@link Counterexample}. A draft is one in which some fields are still to be filled. */
public final class CounterexampleDrafts {
    private static final int MAX_PRESET_NAME = 60;

    static final String NO_ROOT_CAUSE = "";

    static final String UNNAMED = "unnamed";

    /** The search for the harm takes one or two seconds with this budget. */
    static final long USUAL_STEPS_FOR_HARM = 20_000;

    private CounterexampleDrafts() {}

    /** Keeps the machine's size, but may bring in steps of any kind. Throws if the steps do not fail again. */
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

    static Counterexample draftOf(
            String id, String designName, Preset preset, Compare compare, MinimisedRun minimised, String source) {
        Minimal lengthClaim = lengthClaim(minimised, minimised.originalSteps());
        return Counterexample.ofFailingRun(
                id, designName, presetName(preset), preset.bounds(), compare, minimised.run(), lengthClaim, source);
    }

    static Minimal lengthClaim(MinimisedRun minimised, int lengthBefore) {
        Minimal.Claim claim = minimised.ranOutOfBudget() ? Minimal.Claim.UNFINISHED : Minimal.Claim.ONE_MINIMAL;
        int length = minimised.ops().size();
        // Shrinking can make a run longer, since it prefers a common call to a rare one.
        Integer shrunkFrom = length > lengthBefore ? null : lengthBefore;
        return new Minimal(length, shrunkFrom, claim);
    }

    /**
     * {@code swap+fork@...} becomes {@code swap+fork}. Any other or overlong name is put in kebab case and truncated.
     */
    static String presetName(Preset preset) {
        String withoutSuffixes = preset.name().replaceFirst("@.*", "");
        boolean combinesFeatures = !preset.features().isEmpty();
        if (combinesFeatures && withoutSuffixes.length() <= MAX_PRESET_NAME) {
            return withoutSuffixes;
        }
        return CexTextRules.toKebabCase(preset.name(), MAX_PRESET_NAME);
    }

    static Preset presetWithAllOperations(Counterexample cex) {
        return Preset.withAllOperations(cex.preset(), "counterexample bounds", cex.bounds());
    }

    static Counterexample withHarmAndDescription(
            Counterexample draft, Design design, Preset preset, long stepBudget, Stop stop) {
        Limit limit = Limit.ofSteps(stepBudget).withStopSignal(stop);
        Counterexample withHarm = HarmSearch.withHarm(draft, design, preset, limit);
        return withHarm.withDescription(DescriptionDraft.describe(withHarm.steps(), withHarm.impact()), NO_ROOT_CAUSE);
    }

    static Counterexample withNameOfBug(SeededBug bug, Counterexample draft) {
        // replay looks the field "bug" up in the catalogue, so it is set only for a bug that is listed there.
        boolean isInCatalogue = SeededBugs.named(bug.id()) != null;
        Counterexample withBugField = isInCatalogue ? draft.withBug(bug.id()) : draft;
        return withBugField.withIdAndTitle(bug.id(), bug.title());
    }

    /**
     * The run is not shrunk.
     *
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
     * For the command {@code shrink}. Returns the same object if nothing changes. Otherwise call
     * {@link #withRecomputedHarm}, because the file's harm belongs to the old steps.
     */
    public static Counterexample shrinkFile(Counterexample cex, Design design, Stop stop) {
        // Take the failure from a replay: an older pagetwin may have missed some broken properties in the file.
        Run replay = Run.of(cex.bounds(), design, cex.compare(), cex.ops());
        FailureIdentity identity = FailureIdentity.of(requireRepeatedFailure(replay.divergence(), design));
        MinimisedRun minimised = minimise(cex.bounds(), design, cex.compare(), cex.ops(), identity, stop);
        if (minimised.ops().equals(cex.ops())) {
            return cex;
        }
        // If the counterexample was shrunk before, keep its first length.
        Integer recordedLength = cex.minimal().from();
        int originalLength = recordedLength == null ? minimised.originalSteps() : recordedLength;
        return cex.withRun(minimised.run(), lengthClaim(minimised, originalLength));
    }

    /** First tries the further steps that led to the harm before the change. */
    public static Counterexample withRecomputedHarm(
            Counterexample changed, Counterexample before, Design design, Stop stop) {
        Impact oldImpact = before.impact();
        List<Op> oldStepsToHarm = oldImpact == null
                ? List.of()
                : oldImpact.steps().stream().map(Counterexample.Step::op).toList();
        Impact impact = Impact.afterFurtherSteps(changed, design, oldStepsToHarm);
        if (impact != null) {
            return changed.withImpact(impact);
        }
        // The old steps no longer lead to any harm, so search for new steps.
        return HarmSearch.withHarm(
                changed,
                design,
                presetWithAllOperations(changed),
                Limit.ofSteps(USUAL_STEPS_FOR_HARM).withStopSignal(stop));
    }

    static Divergence requireRepeatedFailure(@Nullable Divergence failureOfReplay, Design design) {
        if (failureOfReplay == null) {
            throw design.exceptionForUnrepeatedFailure();
        }
        return failureOfReplay;
    }
}
