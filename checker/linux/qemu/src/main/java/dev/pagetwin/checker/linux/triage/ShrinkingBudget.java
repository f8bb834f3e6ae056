package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import java.util.function.Predicate;

/** Limits how long a {@link Shrinker} works on one failure, in the unit of {@link Runner#cost()}. */
final class ShrinkingBudget {
    private static final long BUDGET = 50_000;

    private static final long BUDGET_IF_KNOWN = 2500;

    /** Enough for two runs, each of which lasts until the watchdog ends it. */
    private static final long BUDGET_IF_STALL = 12_000;

    private final Runner runner;
    private final Stop stop;
    private final Predicate<Finding> looksKnown;
    private final long costAtStart;

    ShrinkingBudget(Runner runner, Stop stop, Predicate<Finding> looksKnown) {
        this.runner = runner;
        this.stop = stop;
        this.looksKnown = looksKnown;
        this.costAtStart = runner.cost();
    }

    boolean isSpentFor(Finding finding) {
        long budget = finding.failure().kind() == Failure.Kind.STALL ? BUDGET_IF_STALL : BUDGET;
        return shouldGiveUpOn(finding) || costSoFar() > budget;
    }

    boolean shouldGiveUpOn(Finding finding) {
        return stop.shouldStop() || (costSoFar() > BUDGET_IF_KNOWN && looksKnown.test(finding));
    }

    private long costSoFar() {
        return runner.cost() - costAtStart;
    }
}
