package dev.pagetwin.checker.model.explain;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexample.End;
import dev.pagetwin.checker.model.cex.Counterexample.Step;
import dev.pagetwin.checker.model.cex.ReplayCost;
import dev.pagetwin.checker.model.cex.shrink.FailureIdentity;
import dev.pagetwin.checker.model.cex.shrink.Minimiser;
import dev.pagetwin.checker.model.random.Limit;
import dev.pagetwin.checker.model.random.generate.Generator;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.checker.model.twin.Run;
import dev.pagetwin.checker.model.twin.harm.ImpactRun;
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
 * Extends a counterexample until user space sees an effect, such as lost data or tags. A counterexample ends at the
 * first wrong state, which often does no harm yet.
 *
 * <ol>
 *   <li>If the failing step itself does harm, nothing is added.
 *   <li>Otherwise random steps follow the failure, again and again, until a continuation does harm.
 *   <li>That continuation is shrunk.
 *   <li>If no harmful continuation is found within the limit, the counterexample records only the harm that could
 *       follow from its last state, if any is known.
 * </ol>
 */
final class HarmSearch {
    /** The kernel paths that write a page, swap it out and bring it back. */
    private static final Set<String> SWAP_ROUND_TRIP = Set.of("store", "stg", "fault", "cow", "reclaim", "swap-in");

    private final Counterexample cex;
    private final Design design;

    private HarmSearch(Counterexample cex, Design design) {
        this.cex = cex;
        this.design = design;
    }

    /** Adds the user-visible effect to the counterexample, if one is found within the limit. */
    public static Counterexample withHarm(Counterexample cex, Design design, Preset preset, Limit limit) {
        End end = new HarmSearch(cex, design).search(preset, limit);
        return end == null ? cex : cex.withEnd(end);
    }

    private @Nullable End search(Preset preset, Limit limit) {
        boolean harmsAtOnce = End.afterFurtherSteps(cex, design, List.of()) != null;
        if (harmsAtOnce || !canContinue()) {
            return End.atFailingStep(cex, design);
        }
        List<Generator> generators = List.of(new Generator(focusedPreset(preset)), new Generator(preset));
        long steps = 0;
        for (int seed = 0; !limit.isReached(steps); seed++) {
            Generator generator = generators.get(seed % generators.size());
            List<Op> ops = new ArrayList<>();
            boolean harms = continueAtRandom(generator.randomRun(seed), ops);
            steps += cex.steps().size() + ops.size();
            if (harms) {
                return shrink(ops, limit);
            }
        }
        return End.atFailingStep(cex, design);
    }

    /** Whether the implementation is still in a state from which further steps can be judged. */
    private boolean canContinue() {
        return ImpactRun.of(cex.bounds(), design, cex.compare(), cex.ops()) != null;
    }

    /**
     * Returns a preset that allows only the counterexample's kinds of operation, and swapping a page out and in. With
     * so few operations, random steps are more likely to touch the damaged page.
     */
    private Preset focusedPreset(Preset preset) {
        Set<String> paths = cex.ops().stream().map(op -> Ops.kindOf(op).path()).collect(Collectors.toSet());
        paths.addAll(SWAP_ROUND_TRIP);
        Set<String> disabled = Ops.KINDS.stream()
                .filter(kind -> !paths.contains(kind.path()))
                .map(OpKind::name)
                .collect(Collectors.toSet());
        return new Preset(preset.name(), preset.theme(), cex.bounds(), Preset.MORE, disabled);
    }

    /** Whether a random continuation has a user-visible effect. Appends its steps to {@code ops}. */
    private boolean continueAtRandom(Generator.RandomRun randomRun, List<Op> ops) {
        ImpactRun after = ImpactRun.of(cex.bounds(), design, cex.compare(), cex.ops());
        while (after != null && after.harm() == null && ops.size() < randomRun.length()) {
            Op op = after.next(randomRun::next);
            // Null means that no step is possible, or that the run has become inconclusive.
            if (op == null || after.step(op) == null) {
                return false;
            }
            ops.add(op);
        }
        return after != null && after.harm() != null;
    }

    /** Removes the steps of a harmful continuation that the harm does not need. */
    private End shrink(List<Op> ops, Limit limit) {
        Run run = runForShrinker(ops);
        Divergence harm = run.divergence();
        if (harm == null) {
            throw design.exceptionForUnrepeatedFailure();
        }
        Run shrunk = Minimiser.minimise(
                        cex.bounds(),
                        ops,
                        FailureIdentity.of(harm),
                        this::runForShrinker,
                        ReplayCost.shrinkBudget(cex.bounds(), cex.steps().size() + ops.size())
                                .withStop(limit.stop()))
                .run();
        End end = End.afterFurtherSteps(cex, design, shrunk.ops());
        if (end == null) {
            throw design.exceptionForUnrepeatedFailure();
        }
        return end;
    }

    /** Runs the continuation for the shrinker, reporting a user-visible effect as an invariant violation. */
    private Run runForShrinker(List<Op> ops) {
        End end = End.afterFurtherSteps(cex, design, ops);
        if (end == null) {
            return new Run(ops, Collections.nCopies(ops.size(), Result.OK), /* divergence= */ null);
        }
        List<Op> taken = end.steps().stream().map(Step::op).toList();
        Divergence harm = new Divergence(
                FailureClass.INVARIANT,
                taken.size(),
                List.of(),
                List.of(end.harm().property()));
        return new Run(taken, end.steps().stream().map(Step::result).toList(), harm);
    }
}
