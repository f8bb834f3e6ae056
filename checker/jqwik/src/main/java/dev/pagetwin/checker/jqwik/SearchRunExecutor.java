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
 * Executes the random search of {@code pagetwin check} as one jqwik test. The search is a list of runs, and a run is a
 * sequence of kernel steps in which an implementation is compared with the specification. pagetwin chooses and shrinks
 * these steps itself. jqwik supplies at most the random seed.
 *
 * @param allowed the steps that the user allows
 * @param maxSteps the number of steps after which a run is cut off
 * @param reports the directory to which a counterexample is written
 */
record SearchRunExecutor(Predicate<Op> allowed, int maxSteps, Path reports) {
    /** The name of the method that provides {@link #SEEDS}. */
    static final String SEEDS_PROVIDER = "anySeed";

    /** Any seed. jqwik must not shrink it, since each candidate would repeat the whole search. */
    static final Arbitrary<Long> SEEDS = Arbitraries.randomValue(Random::nextLong);

    /**
     * Executes the runs in order, under a watchdog that detects an endless loop in the implementation.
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
            // The watchdog needs a return value, but nothing uses it.
            return runs;
        });
    }

    /** Executes one run, and counts its steps in the statistics. Throws a {@link DivergenceError} if the run fails. */
    private void executeRun(PlannedRun planned, ChainStatistics statistics) {
        RunObserver stepCounter = statistics.recordRunStart(/* word= */ "run", planned.design(), planned.preset());
        LiveRun run = new LiveRun(planned.boot(stepCounter))
                .restrictedTo(allowed)
                .limitedTo(Math.min(maxSteps, planned.maxSteps()));
        RandomSearch.FailingRun failed = planned.execute(run);
        if (failed != null) {
            // Report the failure with the same error as for a chain of actions that jqwik has generated.
            ChainSetup setup = new ChainSetup(planned.design(), failed.preset(), planned.compare(), allowed, reports);
            throw new DivergenceError(setup, failed.ops(), failed.divergence(), /* actions= */ List.of());
        }
        statistics.recordRunEnd(run.twin());
    }
}
