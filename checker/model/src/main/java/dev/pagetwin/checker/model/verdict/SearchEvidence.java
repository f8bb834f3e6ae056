package dev.pagetwin.checker.model.verdict;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import java.util.List;

/** What a search over many runs or states has covered. */
public sealed interface SearchEvidence extends ModelEvidence {
    /** The random runs in one preset. */
    record RandomRuns(String test, long steps) implements SearchEvidence {
        @Override
        public String message() {
            return steps > 0 ? Phrases.count(steps, "random step") : "the run ended before this preset";
        }
    }

    /**
     * The exhaustive search of one preset. Its {@code gaps} are the limits that it hit and the situations that it
     * missed.
     */
    record Explored(String test, long states, List<String> gaps) implements SearchEvidence {
        @Override
        public String message() {
            return gaps.isEmpty() ? Phrases.count(states, "state") : test + ", " + String.join("; ", gaps);
        }
    }

    /**
     * The search of a core, or of its tie. {@code replay} cannot run a core, so a failure's {@code trace} is printed
     * instead.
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

    /** The searches and calculations that answer the questions from the review of a kernel patch. */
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
