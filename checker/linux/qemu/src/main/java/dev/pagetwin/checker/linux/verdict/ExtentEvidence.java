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

/**
 * The kinds of {@link Evidence} that say how much of a kernel was tested. A run that finds no failure passes only if it
 * has tested enough.
 *
 * <p>Each record is one observation, to which {@link VerdictTable} gives a verdict such as PASS or FAIL. In the report,
 * {@code test()} is the name of the result, and {@code message()} its one line of text.
 */
public sealed interface ExtentEvidence extends Evidence {
    /**
     * How much a search has tested, if it has found no new failure. A search generates test programs, and runs them on
     * the kernel. A program is <i>abandoned</i> if it ends early, so that it neither passes nor fails.
     *
     * @param judgedTests the number of tests that the search has run to a verdict
     * @param programs the number of transitions and random programs that were run, including abandoned ones
     * @param onlyReplays whether the search has only replayed saved counterexamples. There may be few such files, so a
     *     single test is then enough
     */
    record SearchExtent(long judgedTests, long programs, long abandonedPrograms, boolean onlyReplays)
            implements ExtentEvidence {
        static final int MIN_TESTS = 100;

        /**
         * Adds up the counts of a finished search.
         *
         * @param corpus the record of what the search has run
         * @param strategyRows the statistics of each strategy, which is one way of generating tests
         */
        public static SearchExtent of(Corpus corpus, List<Scheduler.StrategyTotals> strategyRows) {
            // Two kinds of program count here: random programs and transitions. A transition's program leads to a known
            // state, and tries one more call there.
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

    /**
     * How well the tests have covered the lines that the patch changes.
     *
     * @param gate the coverage that the user requires, as a percentage given with {@code --fail-under}
     * @param report which of the changed lines have run
     */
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
