package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.Observer;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.op.Op;
import java.util.List;
import java.util.function.IntPredicate;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The steps of a candidate that shrinking has made. */
record FixedSteps(Scenario scenario, List<Op> ops) implements TwinChain.Steps {
    @Override
    public Twin boot() {
        return new Twin(scenario.preset().bounds(), scenario.design(), scenario.compare(), Observer.NONE);
    }

    @Override
    public @Nullable DivergenceError take(Twin twin, IntPredicate afterEachStep) {
        LiveRun run = new LiveRun(twin).replaying(ops.size());
        for (int number = 1; number <= ops.size(); number++) {
            run.take(ops.get(number - 1));
            Divergence divergence = run.divergence();
            if (divergence != null) {
                return new DivergenceError(scenario, ops.subList(0, number), divergence);
            }
            if (!afterEachStep.test(number)) {
                break;
            }
        }
        return null;
    }

    @Override
    public boolean isShrunk() {
        return true;
    }
}
