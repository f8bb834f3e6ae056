package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import java.util.function.Predicate;

/**
 * Limits how long a {@link Shrinker} works on one failure. The limits are in the unit of {@link Runner#cost()}, the
 * cost of an average call.
 */
final class ShrinkingBudget {
    /** The budget for an ordinary failure. */
    private static final long BUDGET = 50_000;

    /** The budget for a failure that looks like a known bug. */
    private static final long BUDGET_IF_KNOWN = 2500;

    /**
     * The budget for a failure in which the kernel hangs. Each run then lasts until the watchdog ends it, which is
     * slow. The budget is enough for two runs.
     */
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

    /** Whether a failure has used up the budget for its kind, or shrinking is interrupted. */
    boolean isSpentFor(Finding finding) {
        long budget = finding.failure().kind() == Failure.Kind.STALL ? BUDGET_IF_STALL : BUDGET;
        return shouldGiveUpOn(finding) || costSoFar() > budget;
    }

    /** Whether shrinking is interrupted, or the failure looks like a known bug and has used up its small budget. */
    boolean shouldGiveUpOn(Finding finding) {
        return stop.shouldStop() || (costSoFar() > BUDGET_IF_KNOWN && looksKnown.test(finding));
    }

    /** The cost of all runs since shrinking began. */
    private long costSoFar() {
        return runner.cost() - costAtStart;
    }
}
