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
 * Extends a counterexample until user space sees <em>harm</em>, such as lost data or tags. A counterexample ends at the
 * first wrong state of the design (the implementation under test), and that state often does no harm yet.
 *
 * <ol>
 *   <li>If the failing step itself does harm, no steps are added.
 *   <li>Otherwise the search tries random <em>continuations</em>: further steps after the failing step.
 *   <li>The first continuation that does harm is shrunk, and added to the counterexample.
 *   <li>If the search reaches its limit first, no steps are added. The counterexample then only names the harm that
 *       its wrong state could lead to, if such a risk is known.
 * </ol>
 */
final class HarmSearch {
    /** The groups of operations that write a page, swap it out and bring it back; see {@link #focusedPreset}. */
    private static final Set<String> SWAP_ROUND_TRIP = Set.of("store", "stg", "fault", "cow", "reclaim", "swap-in");

    private final Counterexample cex;
    private final Design design;

    private HarmSearch(Counterexample cex, Design design) {
        this.cex = cex;
        this.design = design;
    }

    /**
     * Adds the harm to the counterexample, if harm is found within the limit.
     *
     * @param preset the configuration from which random steps are drawn: a machine size and the enabled operations
     */
    public static Counterexample withHarm(Counterexample cex, Design design, Preset preset, Limit limit) {
        End end = new HarmSearch(cex, design).search(preset, limit);
        return end == null ? cex : cex.withEnd(end);
    }

    /** Returns the {@link End} for the counterexample: the further steps and their harm. Null if no harm is known. */
    private @Nullable End search(Preset preset, Limit limit) {
        boolean harmsAtOnce = End.afterFurtherSteps(cex, design, /* ops= */ List.of()) != null;
        if (harmsAtOnce || !canContinue()) {
            return End.atFailingStep(cex, design);
        }
        // The attempts alternate between a few promising operations and all operations of the preset.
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

    /**
     * Whether further steps can follow the failure. {@link ImpactRun#of} replays the counterexample, and returns a run
     * that can go on from the wrong state. It returns null if there is no such run, for example after a crash.
     */
    private boolean canContinue() {
        return ImpactRun.of(cex.bounds(), design, cex.compare(), cex.ops()) != null;
    }

    /**
     * Returns a preset with few operations, so that random steps are more likely to touch the damaged page. Operations
     * are grouped by kernel <em>path</em>: {@code reclaim.unmap} belongs to the path {@code reclaim}. The preset allows
     * only the paths that the counterexample uses, and those of {@link #SWAP_ROUND_TRIP}.
     */
    private Preset focusedPreset(Preset preset) {
        Set<String> paths = cex.ops().stream().map(op -> Ops.kindOf(op).path()).collect(Collectors.toSet());
        paths.addAll(SWAP_ROUND_TRIP);
        Set<String> disabled = Ops.KINDS.stream()
                .filter(kind -> !paths.contains(kind.path()))
                .map(OpKind::name)
                .collect(Collectors.toSet());
        // Preset.MORE switches on all optional paths. The disabled operations are then taken out again.
        return new Preset(preset.name(), preset.theme(), cex.bounds(), Preset.MORE, disabled);
    }

    /** Tries one random continuation, and returns whether it does harm. Appends its steps to {@code ops}. */
    private boolean continueAtRandom(Generator.RandomRun randomRun, List<Op> ops) {
        ImpactRun continuation = ImpactRun.of(cex.bounds(), design, cex.compare(), cex.ops());
        while (continuation != null && continuation.harm() == null && ops.size() < randomRun.length()) {
            Op op = continuation.next(randomRun::next);
            if (op == null) {
                return false;
            }
            Result result = continuation.step(op);
            if (result == null) {
                // The run can no longer tell what user space expects to read, so it cannot recognise harm.
                return false;
            }
            ops.add(op);
        }
        return continuation != null && continuation.harm() != null;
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

    /**
     * Runs a continuation for the shrinker. The shrinker keeps only runs that fail, so harm is reported as a failure: a
     * {@link Divergence} that says that an invariant is broken.
     */
    private Run runForShrinker(List<Op> ops) {
        End end = End.afterFurtherSteps(cex, design, ops);
        if (end == null) {
            return new Run(ops, Collections.nCopies(ops.size(), Result.OK), /* divergence= */ null);
        }
        List<Op> taken = end.steps().stream().map(Step::op).toList();
        Divergence harm = new Divergence(
                FailureClass.INVARIANT,
                /* step= */ taken.size(),
                /* differences= */ List.of(),
                /* broken= */ List.of(end.harm().property()));
        return new Run(taken, end.steps().stream().map(Step::result).toList(), harm);
    }
}
