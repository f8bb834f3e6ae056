package dev.pagetwin.checker.model.verdict;

import dev.pagetwin.checker.common.result.TestResult;
import java.util.List;
import java.util.StringJoiner;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What one run of steps has shown. The steps come from a file, a random search or a JUnit test. {@link ModelVerdicts}
 * turns this evidence into a verdict, such as PASS or FAIL. In each record, {@code test} is the name in reports, and
 * {@code message} says in one line what was observed.
 *
 * <p>The <em>cleanup</em> is the steps that pagetwin adds at the end of a run, to finish all system calls, read every
 * page back and free it.
 */
public sealed interface RunEvidence extends ModelEvidence {
    /** The code under test has disagreed with the specification, in a step of the run or of its cleanup. */
    record Diverged(String test, String message) implements RunEvidence {}

    /**
     * A failure that is already known, and so does not fail the run. Either the user's file of accepted failures
     * ({@code --baseline}) lists it, or it also occurs without the user's patch. The message is the failure's
     * signature, the line of text that identifies it across runs.
     */
    record KnownFailure(String test, String message) implements RunEvidence {
        @Override
        public TestResult addDetails(TestResult result) {
            return result.withSignature(message);
        }
    }

    /**
     * Every step has agreed with the specification, and so has the cleanup. A hand-written file of steps can still have
     * a problem. Each of its lines is a step, and may end in an expected result, such as {@code = ok}.
     *
     * @param wrongResult describes a line that has not given its expected result; null if there is none
     * @param withoutEffect describes each line that has changed nothing and states no expected result
     * @param notes further remarks, for the message of a run without such problems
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

    /** The test was skipped, because it does not apply to the code under test. */
    record Inapplicable(String test, String message) implements RunEvidence {}

    /** A file could not be read or written, or its steps are not possible. */
    record UnusableFile(String test, String message) implements RunEvidence {}

    /**
     * A counterexample file was replayed on the faulty implementation that it was recorded with.
     *
     * @param reproduces whether the recorded failure has occurred again
     */
    record RecordedFailure(String test, boolean reproduces, String message) implements RunEvidence {}

    /**
     * The shrinker has tried to shorten a counterexample.
     *
     * @param finished false if the shrinker was interrupted, or has hit a limit
     */
    record Shrunk(String test, boolean finished, String message) implements RunEvidence {}
}
