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
import dev.pagetwin.checker.model.twin.harm.ImpactRun;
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

/** Extends a counterexample past the divergence until user space sees an effect, such as lost data or tags. */
final class HarmSearch {
    private static final Set<String> ROUND = Set.of("store", "stg", "fault", "cow", "reclaim", "swap-in");

    private final Counterexample cex;
    private final Design design;

    private HarmSearch(Counterexample cex, Design design) {
        this.cex = cex;
        this.design = design;
    }

    /** Adds the user-visible effect to the counterexample, if one is found within the limit. */
    public static Counterexample withHarm(Counterexample cex, Design design, Preset preset, Limit limit) {
        End end = new HarmSearch(cex, design).end(preset, limit);
        return end == null ? cex : cex.withEnd(end);
    }

    private @Nullable End end(Preset preset, Limit limit) {
        End at = End.of(cex, design, List.of());
        if (at != null || ImpactRun.of(cex.bounds(), design, cex.compare(), cex.ops()) == null) {
            return End.of(cex, design);
        }
        List<Generator> generators = List.of(new Generator(near(preset)), new Generator(preset));
        long steps = 0;
        for (int randomRun = 0; !limit.reached(steps); randomRun++) {
            List<Op> ops = new ArrayList<>();
            boolean harms = harms(generators.get(randomRun % generators.size()).randomRun(randomRun), ops);
            steps += cex.steps().size() + ops.size();
            if (harms) {
                return shortest(ops, limit);
            }
        }
        return End.of(cex, design);
    }

    /** A preset limited to the counterexample's code paths plus a swap round trip, so that steps interact often. */
    private Preset near(Preset preset) {
        Set<String> paths = cex.ops().stream().map(op -> Ops.kindOf(op).path()).collect(Collectors.toSet());
        paths.addAll(ROUND);
        Set<String> frozen = Ops.KINDS.stream()
                .filter(kind -> !paths.contains(kind.path()))
                .map(OpKind::name)
                .collect(Collectors.toSet());
        return new Preset(preset.name(), preset.theme(), cex.bounds(), Preset.MORE, frozen);
    }

    /** Whether a random continuation has a user-visible effect. Appends its steps to {@code ops}. */
    private boolean harms(Generator.RandomRun randomRun, List<Op> ops) {
        ImpactRun after = ImpactRun.of(cex.bounds(), design, cex.compare(), cex.ops());
        while (after != null && after.harm() == null && ops.size() < randomRun.length()) {
            Op op = after.next(randomRun::next);
            if (op == null || after.step(op) == null) {
                return false;
            }
            ops.add(op);
        }
        return after != null && after.harm() != null;
    }

    private End shortest(List<Op> ops, Limit limit) {
        Run run = run(ops);
        Divergence harm = run.divergence();
        if (harm == null) {
            throw design.notRepeated();
        }
        Run min = Minimiser.minimise(
                        cex.bounds(),
                        ops,
                        FailureIdentity.of(harm),
                        this::run,
                        ReplayCost.shrinking(cex.bounds(), cex.steps().size() + ops.size())
                                .or(limit.stop()))
                .run();
        End end = End.of(cex, design, min.ops());
        if (end == null) {
            throw design.notRepeated();
        }
        return end;
    }

    /** Runs the continuation for the shrinker, reporting a user-visible effect as an invariant violation. */
    private Run run(List<Op> ops) {
        End end = End.of(cex, design, ops);
        if (end == null) {
            return new Run(ops, Collections.nCopies(ops.size(), Result.OK), null);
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
