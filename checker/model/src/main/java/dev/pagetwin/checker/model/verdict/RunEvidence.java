package dev.pagetwin.checker.model.verdict;

import dev.pagetwin.checker.common.result.TestResult;
import java.util.List;
import java.util.StringJoiner;
import org.checkerframework.checker.nullness.qual.Nullable;

/** What one run of steps has shown. */
public sealed interface RunEvidence extends ModelEvidence {
    /** The code under test has disagreed with the specification, in a step of the run or of its cleanup. */
    record Diverged(String test, String message) implements RunEvidence {}

    /** A failure that the baseline lists, or that also occurs without the patch. The message is its signature. */
    record KnownFailure(String test, String message) implements RunEvidence {
        @Override
        public TestResult addDetails(TestResult result) {
            return result.withSignature(message);
        }
    }

    /**
     * Every step and the cleanup have agreed with the specification. A step file's lines can still have a problem.
     *
     * @param wrongResult a line that has not given its expected result, or null
     * @param withoutEffect the lines that have changed nothing and expect no result
     */
    record Agreed(String test, @Nullable String wrongResult, List<String> withoutEffect, List<String> notes)
            implements RunEvidence {
        /** For steps that state no expected results. */
        public Agreed(String test) {
            this(test, null, List.of(), List.of());
        }

        @Override
        public String message() {
            if (wrongResult != null) {
                return wrongResult;
            }
            if (!withoutEffect.isEmpty()) {
                return String.join("; ", withoutEffect) + "; add '= ok' if you intend that";
            }
            StringJoiner message = new StringJoiner("; ").add("every step agrees with the specification");
            notes.forEach(message::add);
            return message.toString();
        }
    }

    record Inapplicable(String test, String message) implements RunEvidence {}

    /** A file could not be read or written, or its steps are not possible. */
    record UnusableFile(String test, String message) implements RunEvidence {}

    /** A counterexample was replayed on the design that it was recorded with. */
    record RecordedFailure(String test, boolean reproduces, String message) implements RunEvidence {}

    /** {@code finished} is false if the shrinker was interrupted, or has hit a limit. */
    record Shrunk(String test, boolean finished, String message) implements RunEvidence {}
}
