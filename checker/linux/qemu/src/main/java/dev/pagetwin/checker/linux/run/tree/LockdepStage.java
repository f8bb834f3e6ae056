package dev.pagetwin.checker.linux.run.tree;

import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Budget;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.run.Guests;
import dev.pagetwin.checker.linux.run.KernelRun;
import dev.pagetwin.checker.linux.run.OverallProgress;
import dev.pagetwin.checker.linux.run.UserTests;
import dev.pagetwin.checker.linux.series.coverage.ChangedLine.Status;
import dev.pagetwin.checker.linux.series.coverage.CoverageReport;
import dev.pagetwin.checker.linux.series.kbuild.Build;
import dev.pagetwin.checker.linux.series.kbuild.CompileError;
import dev.pagetwin.checker.linux.series.kbuild.KernelBuilder;
import dev.pagetwin.checker.linux.series.patch.Series;
import dev.pagetwin.checker.linux.verdict.SeriesEvidence.LockdepBuildStopped;
import dev.pagetwin.checker.linux.verdict.SeriesEvidence.LockdepCompileError;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Builds and tests both kernels again with lockdep, if the series changes locking. Lockdep makes a kernel several times
 * slower, so the first search runs without it.
 */
final class LockdepStage {
    private static final double BUILD_PROGRESS = 0.5;

    private static final String STAGE_LABEL = "with lockdep";

    private final Session session;

    /** Null if the series changes no locking call, or if the kernel has lockdep anyway. */
    private final @Nullable LockChange lockChange;

    LockdepStage(Session session) {
        this.session = session;
        this.lockChange = session.kernels().hasLockdep()
                ? null
                : LockChange.firstIn(session.series().changes());
    }

    boolean isPlanned() {
        return lockChange != null && session.request().addLockdep();
    }

    void reportSkipped(SeriesResults results, String reason) {
        if (lockChange != null && session.canStillPass(results)) {
            session.summary().note(Topic.SKIPPED, "lockdep, although the series changes " + lockChange + ": " + reason);
            session.summary().addCaveat("lock order was not checked");
        }
    }

    /** Returns {@code earlier} plus new failures and inconclusive results. */
    SeriesResults run(SeriesResults earlier, CoverageReport coverageWithoutLockdep, UserTests tests, Budgets budgets) {
        if (lockChange == null) {
            return earlier;
        }
        if (!session.request().addLockdep()) {
            reportSkipped(earlier, "--no-lockdep was given");
            return earlier;
        }
        if (!session.canStillPass(earlier)) {
            return earlier;
        }
        try {
            return earlier.plusTests(buildAndTest(earlier, coverageWithoutLockdep, tests, budgets));
        } catch (CompileError e) {
            return earlier.plusTests(List.of(VerdictTable.judge(new LockdepCompileError(e.lines()))));
        } catch (Unsupported e) {
            return earlier.plusTests(List.of(VerdictTable.judge(new LockdepBuildStopped(e))));
        }
    }

    /** A broken base gives no results, since the series is not to blame. */
    private List<TestResult> buildAndTest(
            SeriesResults earlier, CoverageReport coverageWithoutLockdep, UserTests tests, Budgets budgets) {
        Budget budget = budgets.forSearchFromKnownCalls(Budgets.Purpose.LOCKDEP, /* searches= */ 1);
        Session buildSession = session.forFurtherSearch(STAGE_LABEL, budget);
        LinuxTarget target = session.kernels().target().withLockdep();
        Series series = session.series();
        try (KernelBuilder builder = target.builder(buildSession.context());
                Guests guests = new Guests()) {
            OverallProgress.beginStage(buildSession.context(), BUILD_PROGRESS);
            Build base;
            try {
                base = builder.build(series, series.base());
            } catch (BadInput e) {
                reportSkipped(
                        earlier, "the base does not build with it, " + e.lines().get(0));
                return List.of();
            }
            Build patched = builder.build(series, series.patched());
            BuiltSeries kernels = new BuiltSeries(target, series, builder, base, patched);

            // This boots only the base.
            KernelPair pair = KernelPair.boot(buildSession.withKernels(kernels), kernels.coverage(), guests);
            if (pair.base() == null) {
                reportSkipped(earlier, "the base does not boot with it");
                return List.of();
            }

            SeriesResults results = test(pair, tests, earlier, budget);
            boolean hasFailedOrStopped = !session.canStillPass(results);
            if (hasFailedOrStopped) {
                session.summary().note(Topic.LOCKDEP, "ran because of " + lockChange);
            } else {
                reportCoverage(pair.coverage().measure(results.ranOnPatched()), coverageWithoutLockdep);
            }
            return results.tests();
        }
    }

    private SeriesResults test(KernelPair pair, UserTests tests, SeriesResults earlier, Budget budget) {
        if (session.context().stop().shouldStop()) {
            return SeriesResults.NONE;
        }
        // The tests do not share the session of the builds, so that they get a fresh progress bar and summary.
        Session testSession = session.forFurtherSearch(STAGE_LABEL, budget)
                .withKernels(pair.session().kernels());
        LockdepTests lockdepTests = new LockdepTests(tests, earlier, session.summary());
        SeriesResults results = pair.runInNewSession(testSession, earlier, lockdepTests::runOn);
        session.summary().addFurtherSearch(testSession.summary(), STAGE_LABEL, /* furtherChanges= */ List.of());
        return results.withTests(results.newFailuresAndInconclusiveTests().stream()
                .map(test -> test.withDetail("with --lockdep\n" + test.detail()))
                .toList());
    }

    private void reportCoverage(CoverageReport withLockdep, CoverageReport without) {
        session.summary().note(Topic.LOCKDEP, "ran because of " + lockChange + "; with it, " + withLockdep.linesRan());
        long uncheckedLines = withLockdep.count(Status.NEVER_RAN) - without.count(Status.NEVER_RAN);
        if (uncheckedLines > 0) {
            session.summary()
                    .addCaveat("lock order was not checked in " + Phrases.count(uncheckedLines, "changed line"));
        }
    }

    /**
     * Runs the user's tests, {@link LockOrder} and a short search on a kernel with lockdep.
     *
     * @param earlier the results of the testing without lockdep
     */
    private record LockdepTests(UserTests userTests, SeriesResults earlier, KernelSummary summary) {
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
}
