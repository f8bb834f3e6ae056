package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.model.guard.Watchdog;
import dev.pagetwin.checker.model.random.PlannedRun;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.checker.model.twin.RunObserver;
import dev.pagetwin.spec.op.Op;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;

/**
 * Executes the random search of {@code pagetwin check} as one jqwik test. pagetwin chooses and shrinks the steps
 * itself, and jqwik supplies at most the seed.
 */
record SearchRunExecutor(Predicate<Op> allowed, int maxSteps, Path reports) {
    static final String SEEDS_PROVIDER = "anySeed";

    /** Any seed. jqwik must not shrink it, since each candidate would repeat the whole search. */
    static final Arbitrary<Long> SEEDS = Arbitraries.randomValue(Random::nextLong);

    /**
     * Executes the runs in order, under a watchdog that detects an endless loop in the implementation.
     *
     * @throws DivergenceError for the first run that fails
     */
    void execute(String test, List<PlannedRun> runs) {
        ChainStatistics statistics = ChainStatistics.current();
        Heartbeat progress = Heartbeat.ofTest(test);
        Watchdog.watch(() -> {
            int done = 0;
            for (PlannedRun planned : runs) {
                String activity = "run " + (done + 1) + " of " + runs.size() + ", "
                        + planned.preset().name();
                progress.at(activity, done, runs.size());
                done++;
                executeRun(planned, statistics);
            }
            // The watchdog needs a return value, but nothing uses it.
            return runs;
        });
    }

    private void executeRun(PlannedRun planned, ChainStatistics statistics) {
        RunObserver stepCounter = statistics.recordRunStart(/* word= */ "run", planned.design(), planned.preset());
        LiveRun run = new LiveRun(planned.boot(stepCounter))
                .restrictedTo(allowed)
                .limitedTo(Math.min(maxSteps, planned.maxSteps()));
        RandomSearch.FailingRun failed = planned.execute(run);
        if (failed != null) {
            ChainSetup setup = new ChainSetup(planned.design(), failed.preset(), planned.compare(), allowed, reports);
            throw new DivergenceError(setup, failed.ops(), failed.divergence(), /* actions= */ List.of());
        }
        statistics.recordRunEnd(run.twin());
    }
}
