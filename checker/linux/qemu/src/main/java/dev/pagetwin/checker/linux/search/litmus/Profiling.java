package dev.pagetwin.checker.linux.search.litmus;

import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.PreemptionPoints;
import dev.pagetwin.checker.linux.search.Worker;
import dev.pagetwin.checker.litmus.Variant;

/** Finds where a variant's call can be preempted. The result has no points if the call does not return. */
record Profiling(Variant variant) implements Job {
    @Override
    public void run(Worker worker) {
        Runner runner = worker.tested().forgetPrefixAndGetRunner();
        PreemptionPoints points = PreemptionPointFinder.find(runner, variant.program(), variant.sweptDelayCall());
        if (points != null) {
            worker.result().points().add(points);
        }
        // The calls that measure the latency of interrupts are no part of the test.
        runner.coverage().clear();
    }
}
