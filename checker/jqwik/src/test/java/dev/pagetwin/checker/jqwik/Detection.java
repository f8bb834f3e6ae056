package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.common.result.Progress;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.search.Limit;
import dev.pagetwin.checker.model.search.RandomSearch;
import dev.pagetwin.checker.model.twin.Twin;
import dev.pagetwin.spec.preset.Presets;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import net.jqwik.api.RandomGenerator;
import net.jqwik.api.state.ActionChain;

/** The steps that each generator takes to find a seeded bug in its preset. Rejected steps count too. */
final class Detection {
    static final long BUDGET = 30_000;

    private Detection() {}

    static OptionalLong byChains(SeededBug bug, long seed) {
        RandomGenerator<ActionChain<Twin>> chains = LockstepChains.of(bug.design(), List.of(Presets.get(bug.preset())))
                .comparing(bug.compare())
                .generator(1);
        Random random = new Random(seed);
        long steps = 0;
        while (steps < BUDGET) {
            ActionChain<Twin> chain = chains.next(random).value();
            try {
                chain.run();
                steps += chain.transformations().size();
            } catch (DivergenceError e) {
                steps += e.ops.size();
                if (bug.shownBy(e.divergence) && steps <= BUDGET) {
                    return OptionalLong.of(steps);
                }
            }
        }
        return OptionalLong.empty();
    }

    static OptionalLong byCommandLine(SeededBug bug, long seed) {
        RandomSearch search = new RandomSearch(Presets.get(bug.preset()), bug.design(), bug.compare());
        return search.run(seed, Limit.ofSteps(BUDGET), Progress.NONE, run -> bug.shownBy(run.divergence())) == null
                ? OptionalLong.empty()
                : OptionalLong.of(search.coverage().steps());
    }
}
