package dev.pagetwin.checker.linux.verdict;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.CounterGroup;
import dev.pagetwin.checker.linux.search.Scheduler;
import dev.pagetwin.checker.linux.search.Statistics;
import dev.pagetwin.checker.linux.search.Strategy;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.series.coverage.CoverageAdvice;
import dev.pagetwin.checker.linux.series.coverage.CoverageGate;
import dev.pagetwin.checker.linux.series.coverage.CoverageReport;
import java.util.List;

/** The {@link Evidence} on how much a run has tested. A run without failures passes only if that is enough. */
public sealed interface ExtentEvidence extends Evidence {
    /**
     * The counts of a search that has found no new failure.
     *
     * @param judgedTests the tests that ran to a verdict
     * @param abandonedPrograms how many programs have ended early, without a verdict
     * @param onlyReplays whether the search only replayed counterexamples, of which there may be few
     */
    record SearchExtent(long judgedTests, long programs, long abandonedPrograms, boolean onlyReplays)
            implements ExtentEvidence {
        static final int MIN_TESTS = 100;

        public static SearchExtent of(Corpus corpus, List<Scheduler.Row> strategyRows) {
            Statistics counts = corpus.total().statistics();
            List<Transition> transitions = corpus.transitions();
            long abandonedTransitions = transitions.stream()
                    .filter(transition -> transition.result() == Transition.Result.ABANDONED)
                    .count();
            long testsRun = strategyRows.stream().mapToLong(Scheduler.Row::run).sum();
            long programs = transitions.size() + counts.get(Counter.RANDOM_PROGRAMS);
            long abandonedPrograms = abandonedTransitions + counts.sum(CounterGroup.ABANDONED);
            boolean onlyReplays = strategyRows.stream().allMatch(row -> row.strategy() == Strategy.REPLAY);
            return new SearchExtent(testsRun - abandonedTransitions, programs, abandonedPrograms, onlyReplays);
        }

        boolean hasTooFewTests() {
            return judgedTests < (onlyReplays ? 1 : MIN_TESTS);
        }

        boolean isMostlyAbandoned() {
            return 2 * abandonedPrograms > programs;
        }

        @Override
        public String test() {
            return "search";
        }

        @Override
        public String message() {
            return (hasTooFewTests() || isMostlyAbandoned() ? "only " : "") + judgedTests + " tests judged, "
                    + abandonedPrograms + " of " + programs + " programs abandoned";
        }
    }

    /** Every test of a session was skipped. */
    record OnlySkips() implements ExtentEvidence {

        @Override
        public String test() {
            return "run";
        }

        @Override
        public String message() {
            return "no test ran";
        }
    }

    /** The changed lines that have run, and the share that the user requires. */
    record LineCoverage(CoverageGate gate, CoverageReport report) implements ExtentEvidence {
        boolean fallsShort() {
            return gate.whyTooLow(report) != null;
        }

        @Override
        public String test() {
            return "patch coverage";
        }

        @Override
        public String message() {
            String shortfall = gate.whyTooLow(report);
            if (shortfall != null) {
                return shortfall;
            }
            return (gate.failUnder() == 0 ? "not required, since --fail-under is 0; " : "") + report.linesRan();
        }

        @Override
        public TestResult addDetails(TestResult result) {
            return fallsShort() ? result.withDetail(CoverageAdvice.explain(report)) : result;
        }
    }
}
