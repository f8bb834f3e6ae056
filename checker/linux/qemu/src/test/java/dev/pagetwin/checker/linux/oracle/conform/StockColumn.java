package dev.pagetwin.checker.linux.oracle.conform;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.SnapshotTest;
import dev.pagetwin.checker.linux.guest.vm.VmPool;
import dev.pagetwin.checker.linux.oracle.FeatureProbe;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.Engine;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Kernels;
import dev.pagetwin.checker.linux.search.Patch;
import dev.pagetwin.checker.linux.search.litmus.Sweep;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.OutcomeTable;
import dev.pagetwin.checker.litmus.RunOutcome;
import java.util.ArrayList;
import java.util.List;

/** A stock kernel that answers litmus tests as {@code pagetwin linux run} does, but without the leak check. */
final class StockColumn implements Sweep.Listener, AutoCloseable {
    private final VmPool guests;
    private final Capabilities features;
    private final Engine engine;
    private final List<Finding> failures = new ArrayList<>();

    StockColumn(String release) {
        guests = new VmPool(SnapshotTest.stock(release));
        try (Runner runner = new Runner(guests)) {
            features = FeatureProbe.features(runner);
        }
        engine = new Engine.Threads(new Kernels(features, Patch.NONE, guests, null), 1, Stop.NEVER);
    }

    /** The outcome of a test with one case; none if the kernel fails a check. */
    List<RunOutcome> outcomes(Litmus test) {
        return table(test).tested().runsOf(test.cases().get(0)).outcomes();
    }

    OutcomeTable<Sweep> table(Litmus test) {
        failures.clear();
        try (Runner runner = new Runner(guests)) {
            Sweep sweep = new Sweep(runner, features, engine, this, /* checksLeaks= */ false);
            sweep.run(test.cases(), /* exhaustive= */ false);
            return new OutcomeTable<>(test, sweep, null);
        }
    }

    /** The checks that the last test has failed. */
    List<Finding> failures() {
        return failures;
    }

    @Override
    public void take(JobResult result) {
        for (JobResult.Failed failed : result.failures()) {
            failed.ours().forEach(failure -> failures.add(new Finding(failed.program(), failure)));
        }
    }

    @Override
    public void at(String activity, long done, long total) {}

    @Override
    public boolean shouldStop() {
        return false;
    }

    @Override
    public void close() {
        engine.close();
        guests.close();
    }
}
