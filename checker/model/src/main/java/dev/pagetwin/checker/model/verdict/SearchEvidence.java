package dev.pagetwin.checker.model.verdict;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import java.util.List;

/** What a search over many runs or states has covered. A preset is a machine size with a set of enabled operations. */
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
     * @param gaps the limits that it has met, and what it should have reached and did not
     */
    record Explored(String test, long states, List<String> gaps) implements SearchEvidence {
        @Override
        public String message() {
            return gaps.isEmpty() ? Phrases.count(states, "state") : test + ", " + String.join("; ", gaps);
        }
    }

    /**
     * The exhaustive search of a <em>core</em>, which is a cut-down specification of one subsystem, or the check in one
     * preset that the full model behaves as the core does. {@code replay} knows no core, so a failure has no
     * counterexample file.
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

    /** The search for a seeded bug. */
    record Hunted(String test, boolean found, String message) implements SearchEvidence {}

    /** The searches and calculations that answer questions of a review. */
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
