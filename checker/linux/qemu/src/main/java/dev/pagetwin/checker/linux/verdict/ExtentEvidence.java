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

/** The {@link Evidence} on how much was tested. A run that finds no failure passes only if it has tested enough. */
public sealed interface ExtentEvidence extends Evidence {
    /**
     * How much a search without a new failure has tested. An <i>abandoned</i> program has ended early, and neither
     * passes nor fails.
     *
     * @param programs transitions and random programs, including abandoned ones
     * @param onlyReplays if so, a single test is enough, since there may be few saved files
     */
    record SearchExtent(long judgedTests, long programs, long abandonedPrograms, boolean onlyReplays)
            implements ExtentEvidence {
        static final int MIN_TESTS = 100;

        public static SearchExtent of(Corpus corpus, List<Scheduler.StrategyTotals> strategyRows) {
            Statistics counts = corpus.total().statistics();
            List<Transition> transitions = corpus.transitions();
            long abandonedTransitions = transitions.stream()
                    .filter(transition -> transition.result() == Transition.Result.ABANDONED)
                    .count();
            long testsRun = strategyRows.stream()
                    .mapToLong(Scheduler.StrategyTotals::testsRun)
                    .sum();
            long programs = transitions.size() + counts.get(Counter.RANDOM_PROGRAMS);
            long abandonedRandomPrograms = counts.sum(CounterGroup.ABANDONED);
            long abandonedPrograms = abandonedTransitions + abandonedRandomPrograms;
            boolean onlyReplays = strategyRows.stream().allMatch(row -> row.strategy() == Strategy.REPLAY);
            long judgedTests = testsRun - abandonedTransitions;
            return new SearchExtent(judgedTests, programs, abandonedPrograms, onlyReplays);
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

    /** Every test of the run was skipped. */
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
