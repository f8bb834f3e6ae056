package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.run.KernelRun;
import dev.pagetwin.checker.linux.run.UserTests;
import java.util.List;

/**
 * Runs the user's tests, {@link LockOrder} and a short search on a kernel with lockdep.
 *
 * @param earlier the results of the testing without lockdep
 */
record LockdepTests(UserTests userTests, SeriesResults earlier, KernelSummary summary) {
    void runOn(KernelPair pair, KernelRun run) {
        userTests.runThenSearch(run, pair.treeContext(run), () -> checkLockOrderAndSearch(pair, run));
    }

    private void checkLockOrderAndSearch(KernelPair pair, KernelRun run) {
        new LockOrder(run).check(earlier.callsReachingPatch());
        if (run.regressions().isEmpty()) {
            pair.search(run, /* index= */ null, /* earlier= */ SeriesResults.NONE, earlier.callsReachingPatch());
        }
        reportCrashesOfBase(run);
    }

    private void reportCrashesOfBase(KernelRun run) {
        // A known bug is not blamed on the series, usually because the base has it too.
        List<String> reportsOfBase = run.reportedBugs().stream()
                .filter(bug -> bug.isKnown() && bug.finding().failure().includesCrashOrBreach())
                .map(bug -> bug.finding().failure().title())
                .distinct()
                .toList();
        if (!reportsOfBase.isEmpty()) {
            summary.note(Topic.LOCKDEP, "the base reports " + String.join("; ", reportsOfBase));
            // Lockdep turns itself off at its first warning, and pagetwin ends a program at any kernel warning.
            summary.addCaveat("lock order was not checked in programs on which the base warns or crashes");
        }
    }
}
