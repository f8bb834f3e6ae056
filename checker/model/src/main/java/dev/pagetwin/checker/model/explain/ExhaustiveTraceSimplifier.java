package dev.pagetwin.checker.model.explain;

import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexample.Impact;
import dev.pagetwin.checker.model.cex.DesignField;
import dev.pagetwin.checker.model.cex.Minimal;
import dev.pagetwin.checker.model.cex.ReplayCost;
import dev.pagetwin.checker.model.cex.shrink.FailureIdentity;
import dev.pagetwin.checker.model.cex.shrink.MinimisedRun;
import dev.pagetwin.checker.model.cex.shrink.Minimiser;
import dev.pagetwin.checker.model.cex.shrink.NoFailureToShrink;
import dev.pagetwin.checker.model.design.ReferenceBug;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Bulk;
import dev.pagetwin.spec.preset.Preset;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Turns the trace of an exhaustive search into a {@link Counterexample}. The search is breadth first, so the trace is
 * normally the shortest already, and only gets fewer ids and plainer arguments.
 */
public final class ExhaustiveTraceSimplifier {
    private ExhaustiveTraceSimplifier() {}

    /**
     * With {@code PROGRESS}, the trace ends in a deadlock or a leak.
     *
     * @throws RuntimeException if the trace does not fail when it is replayed from boot. For a user's design, the
     *     exception is {@link Unsupported}
     */
    public static Counterexample toCounterexample(
            Design design, Compare compare, @Nullable SeededBug bug, Preset preset, List<Op> ops) {
        ReferenceBug.throwIfReferenceFailsToo(preset.bounds(), design, ops);
        List<String> mustBreak = propertiesToBreak(bug);
        Counterexample draft;
        boolean endsInDeadlockOrLeak = compare == Compare.PROGRESS;
        if (endsInDeadlockOrLeak) {
            draft = draftOfDeadlockOrLeak(design, preset, ops);
        } else {
            Run simplified = simplifyKeepingLength(preset, design, compare, ops, mustBreak);
            Minimal lengthClaim = new Minimal(ops.size(), /* from= */ null, Minimal.Claim.SHORTEST);
            draft = describedDraft(design, compare, preset, simplified, lengthClaim);
        }
        return bug == null ? draft.withIdFromSteps() : CounterexampleDrafts.withNameOfBug(bug, draft);
    }

    private static List<String> propertiesToBreak(@Nullable SeededBug bug) {
        // Compare.RESULTS compares only the results of steps, and checks no properties.
        if (bug == null || bug.compare() == Compare.RESULTS) {
            return List.of();
        }
        return bug.propertiesToBreak();
    }

    /** A trace that ends in a deadlock or leak may get shorter: an earlier state may have the problem already. */
    private static Counterexample draftOfDeadlockOrLeak(Design design, Preset preset, List<Op> ops) {
        Run replay = Run.of(preset.bounds(), design, Compare.PROGRESS, ops);
        Divergence failure = CounterexampleDrafts.requireRepeatedFailure(replay.divergence(), design);
        FailureIdentity identity = FailureIdentity.of(failure);
        MinimisedRun shrunk = minimiseWithinPreset(
                preset, design, Compare.PROGRESS, replay.ops(), identity, /* maxSteps= */ Integer.MAX_VALUE);
        Minimal lengthClaim = CounterexampleDrafts.lengthClaim(shrunk, ops.size());
        return describedDraft(design, Compare.PROGRESS, preset, shrunk.run(), lengthClaim);
    }

    private static Counterexample describedDraft(
            Design design, Compare compare, Preset preset, Run run, Minimal lengthClaim) {
        Counterexample draft = Counterexample.ofFailingRun(
                CounterexampleDrafts.UNNAMED,
                DesignField.of(design),
                CounterexampleDrafts.presetName(preset),
                preset.bounds(),
                compare,
                run,
                lengthClaim,
                "exhaustive search");
        Impact impact = Impact.atFailingStep(draft, design);
        List<String> description = DescriptionDraft.describe(draft.steps(), impact);
        return draft.withImpact(impact).withDescription(description, CounterexampleDrafts.NO_ROOT_CAUSE);
    }

    /**
     * @throws RuntimeException from {@link Design#exceptionForUnrepeatedFailure}, unless the run fails at its last step
     */
    public static Run simplifyKeepingLength(
            Preset preset, Design design, Compare compare, List<Op> ops, List<String> mustBreak) {
        Run replay = Run.of(preset.bounds(), design, compare, ops);
        Divergence failure = replay.divergence();
        boolean tookAllSteps = replay.ops().size() == ops.size();
        if (failure == null || !tookAllSteps) {
            throw design.exceptionForUnrepeatedFailure();
        }
        FailureIdentity identity = FailureIdentity.of(failure).withViolatedProperties(mustBreak);
        MinimisedRun simplified =
                minimiseWithinPreset(preset, design, compare, ops, identity, /* maxSteps= */ ops.size());
        // The exhaustive search has shown that no shorter run has this failure. If the simplified run has another
        // length all the same, keep the original steps.
        return simplified.ops().size() == ops.size() ? simplified.run() : replay;
    }

    /** Shrinks using only the preset's operations, because the kernel that the preset models may lack the others. */
    private static MinimisedRun minimiseWithinPreset(
            Preset preset, Design design, Compare compare, List<Op> ops, FailureIdentity identity, int maxSteps) {
        Set<Op> stepsOfPreset = new HashSet<>();
        preset.alphabet().forEach(stepsOfPreset::addAll);
        // The last step may be one of the bulk calls that the search has tried.
        ops.stream().filter(Bulk.class::isInstance).forEach(stepsOfPreset::add);
        Bounds bounds = preset.bounds();
        try {
            return Minimiser.minimise(
                    bounds,
                    ops,
                    identity,
                    candidate -> Run.of(bounds, design, compare, keepOnly(stepsOfPreset, candidate)),
                    ReplayCost.shrinkBudget(bounds, ops.size()),
                    maxSteps);
        } catch (NoFailureToShrink _) {
            throw design.exceptionForUnrepeatedFailure();
        }
    }

    /** A preset does not list the variants of a step, such as a raced one, so look up the basic form. */
    private static List<Op> keepOnly(Set<Op> stepsOfPreset, List<Op> candidate) {
        return candidate.stream()
                .filter(op -> stepsOfPreset.contains(Preset.basicFormOf(op)))
                .toList();
    }
}
