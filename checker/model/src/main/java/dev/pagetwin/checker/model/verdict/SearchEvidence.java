package dev.pagetwin.checker.model.verdict;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import java.util.List;

/**
 * What a search over many runs or states has covered. {@link ModelVerdicts} turns this evidence into a verdict, such as
 * PASS or FAIL. In each record, {@code test} is the name in reports, and {@code message} says in one line what was
 * observed. A <em>preset</em> is a machine size with a set of enabled operations.
 */
public sealed interface SearchEvidence extends ModelEvidence {
    /** The random runs in one preset. */
    record RandomRuns(String test, long steps) implements SearchEvidence {
        @Override
        public String message() {
            return steps > 0 ? Phrases.count(steps, "random step") : "the run ended before this preset";
        }
    }

    /**
     * The exhaustive search of one preset.
     *
     * @param gaps why the search is incomplete: each limit that it has hit, and each situation that it has failed to
     *     reach. Empty if the search is complete
     */
    record Explored(String test, long states, List<String> gaps) implements SearchEvidence {
        @Override
        public String message() {
            return gaps.isEmpty() ? Phrases.count(states, "state") : test + ", " + String.join("; ", gaps);
        }
    }

    /**
     * A check of a <em>core</em>, which is a small specification of one subsystem. The check either searches all states
     * of the core, or verifies in one preset that the full specification behaves as the core does.
     *
     * <p>The command {@code replay} cannot run a core. So a failure gets no counterexample file, and its steps are
     * printed with the result instead.
     *
     * @param trace the steps of a failure; empty if there is none
     * @param exhausted whether every state was visited
     */
    record CoreSearch(String test, String message, List<String> trace, boolean exhausted) implements SearchEvidence {
        @Override
        public TestResult addDetails(TestResult result) {
            return trace.isEmpty() ? result : result.withDetail(String.join("\n", trace));
        }
    }

    /** What a check as a whole has left untested. */
    record Gaps(String test, List<String> gaps) implements SearchEvidence {
        public Gaps(String test, String gap) {
            this(test, List.of(gap));
        }

        @Override
        public String message() {
            return String.join("; ", gaps);
        }
    }

    /** The search for a bug that is kept on purpose, to test that pagetwin finds it. */
    record Hunted(String test, boolean found, String message) implements SearchEvidence {}

    /**
     * The searches and calculations that answer the questions from the review of a kernel patch.
     *
     * @param complete whether every search has run to its end, without hitting a limit
     */
    record Reviewed(boolean foundBug, boolean complete) implements SearchEvidence {
        @Override
        public String test() {
            return "review";
        }

        @Override
        public String message() {
            return "";
        }
    }
}
