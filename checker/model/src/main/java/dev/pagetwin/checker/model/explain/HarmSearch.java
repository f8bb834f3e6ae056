package dev.pagetwin.checker.model.explain;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexample.Impact;
import dev.pagetwin.checker.model.cex.Counterexample.Step;
import dev.pagetwin.checker.model.cex.ReplayCost;
import dev.pagetwin.checker.model.cex.shrink.FailureIdentity;
import dev.pagetwin.checker.model.cex.shrink.MinimisedRun;
import dev.pagetwin.checker.model.cex.shrink.Minimiser;
import dev.pagetwin.checker.model.cex.shrink.ShrinkBudget;
import dev.pagetwin.checker.model.harm.RunPastDivergence;
import dev.pagetwin.checker.model.random.Limit;
import dev.pagetwin.checker.model.random.generate.Generator;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.catalog.OpKind;
import dev.pagetwin.spec.op.catalog.Ops;
import dev.pagetwin.spec.preset.Preset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Extends a counterexample with random steps until user space sees harm, such as lost tags: the first wrong state often
 * does none yet. If the limit comes first, it only names the harm that could follow.
 */
final class HarmSearch {
    /** The groups of operations that write a page, swap it out and bring it back. */
    private static final Set<String> SWAP_ROUND_TRIP = Set.of("store", "stg", "fault", "cow", "reclaim", "swap-in");

    private record Continuation(List<Op> ops, boolean harms) {}

    private final Counterexample cex;
    private final Design design;

    private HarmSearch(Counterexample cex, Design design) {
        this.cex = cex;
        this.design = design;
    }

    public static Counterexample withHarm(Counterexample cex, Design design, Preset preset, Limit limit) {
        Impact impact = new HarmSearch(cex, design).search(preset, limit);
        return impact == null ? cex : cex.withImpact(impact);
    }

    private @Nullable Impact search(Preset preset, Limit limit) {
        if (!failingStepHarms() && canContinueAfterFailingStep()) {
            List<Op> harmfulSteps = findHarmfulContinuation(preset, limit);
            if (harmfulSteps != null) {
                return shrink(harmfulSteps, limit);
            }
        }
        return Impact.atFailingStep(cex, design);
    }

    private boolean failingStepHarms() {
        return impactOf(/* continuation= */ List.of()) != null;
    }

    private boolean canContinueAfterFailingStep() {
        return replayCounterexample() != null;
    }

    private @Nullable Impact impactOf(List<Op> continuation) {
        return Impact.afterFurtherSteps(cex, design, continuation);
    }

    private @Nullable List<Op> findHarmfulContinuation(Preset preset, Limit limit) {
        // The attempts alternate between a few promising operations and all operations of the preset.
        List<Generator> generators = List.of(new Generator(focusedPreset(preset)), new Generator(preset));
        long stepsSpent = 0;
        for (int attempt = 0; !limit.isReached(stepsSpent); attempt++) {
            Generator generator = generators.get(attempt % generators.size());
            Continuation continuation = continueAtRandom(generator.randomRun(/* seed= */ attempt));
            if (continuation.harms()) {
                return continuation.ops();
            }
            stepsSpent += cex.steps().size() + continuation.ops().size();
        }
        return null;
    }

    /** Null if the run cannot go on from the wrong state, as after a crash. */
    private @Nullable RunPastDivergence replayCounterexample() {
        return RunPastDivergence.replayUntilHarm(cex.bounds(), design, cex.compare(), cex.ops());
    }

    /** Few operations make random steps more likely to touch the damaged page. */
    private Preset focusedPreset(Preset preset) {
        Set<String> groups =
                cex.ops().stream().map(op -> Ops.kindOf(op).codePath()).collect(Collectors.toSet());
        groups.addAll(SWAP_ROUND_TRIP);
        Set<String> disabled = Ops.KINDS.stream()
                .filter(kind -> !groups.contains(kind.codePath()))
                .map(OpKind::name)
                .collect(Collectors.toSet());
        return new Preset(preset.name(), preset.description(), cex.bounds(), Preset.OPTIONAL_PATHS, disabled);
    }

    private Continuation continueAtRandom(Generator.RandomRun randomSteps) {
        List<Op> ops = new ArrayList<>();
        RunPastDivergence run = replayCounterexample();
        if (run == null) {
            return new Continuation(ops, /* harms= */ false);
        }
        while (run.harm() == null && ops.size() < randomSteps.stepsFromBoot()) {
            Op op = run.chooseStep(state -> randomSteps.next(state));
            // Give up if the state has become too corrupt to choose a step, or to tell whether the step does harm.
            if (op == null || run.step(op) == null) {
                return new Continuation(ops, /* harms= */ false);
            }
            ops.add(op);
        }
        return new Continuation(ops, /* harms= */ run.harm() != null);
    }

    private Impact shrink(List<Op> ops, Limit limit) {
        Divergence harm = runForShrinker(ops).divergence();
        if (harm == null) {
            throw design.exceptionForUnrepeatedFailure();
        }
        FailureIdentity sameHarm = FailureIdentity.of(harm);
        int totalSteps = cex.steps().size() + ops.size();
        ShrinkBudget budget = ReplayCost.shrinkBudget(cex.bounds(), totalSteps).withStop(limit.stop());
        MinimisedRun shrunk = Minimiser.minimise(cex.bounds(), ops, sameHarm, this::runForShrinker, budget);
        Impact impact = impactOf(shrunk.run().ops());
        if (impact == null) {
            throw design.exceptionForUnrepeatedFailure();
        }
        return impact;
    }

    /** The shrinker keeps only runs that fail, so a run counts as failing if it does harm. */
    private Run runForShrinker(List<Op> ops) {
        Impact impact = impactOf(ops);
        return impact == null ? asPassingRun(ops) : asFailingRun(impact);
    }

    private static Run asPassingRun(List<Op> ops) {
        List<Result> placeholderResults = Collections.nCopies(ops.size(), Result.OK);
        return new Run(ops, placeholderResults, /* divergence= */ null);
    }

    private static Run asFailingRun(Impact impact) {
        List<Op> taken = impact.steps().stream().map(Step::op).toList();
        Divergence harm = new Divergence(
                FailureClass.INVARIANT,
                /* step= */ taken.size(),
                /* differences= */ List.of(),
                /* broken= */ List.of(impact.harm().property()));
        return new Run(taken, impact.steps().stream().map(Step::result).toList(), harm);
    }
}
