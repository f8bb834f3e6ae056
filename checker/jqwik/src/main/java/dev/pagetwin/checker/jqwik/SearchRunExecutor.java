package dev.pagetwin.checker.jqwik;

import dev.pagetwin.checker.model.guard.Watchdog;
import dev.pagetwin.checker.model.random.PlannedRun;
import dev.pagetwin.checker.model.random.RandomSearch;
import dev.pagetwin.checker.model.twin.LiveRun;
import dev.pagetwin.spec.op.Op;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;

/**
 * Executes a list of runs as one test. The runs are planned by pagetwin's own engine, the random search of
 * {@code pagetwin check}. Unlike in a chain, jqwik neither chooses nor shrinks their steps: it supplies at most a seed.
 *
 * @param allowed the user's restriction of the operations
 * @param maxSteps the steps after which a run is cut off
 * @param reports the directory for a counterexample
 */
record SearchRunExecutor(Predicate<Op> allowed, int maxSteps, Path reports) {
    /** The name of the method that provides {@link #SEEDS}. */
    static final String SEEDS_PROVIDER = "anySeed";

    /** Any seed. jqwik must not shrink it, since each candidate would repeat the whole search. */
    static final Arbitrary<Long> SEEDS = Arbitraries.randomValue(Random::nextLong);

    /**
     * Executes the runs in order, under the watchdog that detects a hanging design.
     *
     * @param test the test's name, for its progress line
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
            return runs;
        });
    }

    /** Executes one run, and counts its steps in the statistics. Throws a {@link DivergenceError} if the run fails. */
    private void executeRun(PlannedRun planned, ChainStatistics statistics) {
        LiveRun run = new LiveRun(planned.boot(statistics.recordRunStart("run", planned.design(), planned.preset())))
                .restrictedTo(allowed)
                .limitedTo(Math.min(maxSteps, planned.maxSteps()));
        RandomSearch.FailingRun found = planned.execute(run);
        if (found != null) {
            ChainSetup setup = new ChainSetup(planned.design(), found.preset(), planned.compare(), allowed, reports);
            throw new DivergenceError(setup, found.ops(), found.divergence(), List.of());
        }
        statistics.recordRunEnd(run.twin());
    }
}
