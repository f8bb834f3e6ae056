package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.run.KernelRun;
import dev.pagetwin.checker.linux.run.UserTests;
import java.util.List;

/**
 * The testing that {@link LockdepStage} does on a kernel with lockdep. In this order, it runs:
 *
 * <ol>
 *   <li>the user's tests;
 *   <li>{@link LockOrder}, which runs many programs in one boot to find lock inversions between them;
 *   <li>unless a new bug has shown, a short search that starts from the system calls known to reach the patch.
 * </ol>
 *
 * @param earlier the results of the testing without lockdep
 * @param summary receives the notes for the report
 */
record LockdepTests(UserTests userTests, SeriesResults earlier, KernelSummary summary) {
    /** Tests the patched kernel of a pair. The base, which is the kernel without the patches, tells old bugs apart. */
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

    /** If the base warns or crashes in some programs too, says that their lock order was not checked. */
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
