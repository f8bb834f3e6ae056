package dev.pagetwin.checker.model.verdict;

import dev.pagetwin.checker.common.result.TestResult;
import java.util.List;
import java.util.StringJoiner;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * What one run of steps has shown, whether they come from a file, a random search or a JUnit test. The <em>cleanup</em>
 * is the steps that the checker adds at the end of a run, to finish all calls, read every page back and free it.
 */
public sealed interface RunEvidence extends ModelEvidence {
    /** A step has failed. It may be one of the cleanup. */
    record Diverged(String test, String message) implements RunEvidence {}

    /** A failure that a baseline or the unpatched code has too, and past which the search has gone on. */
    record KnownFailure(String test, String message) implements RunEvidence {
        @Override
        public TestResult addDetails(TestResult result) {
            return result.withSignature(message);
        }
    }

    /**
     * Every step has passed, and so has the cleanup.
     *
     * @param wrongResult describes a line of a step file that has not given its expected result, or is null
     * @param withoutEffect describes each line that the kernel has passed over
     */
    record Agreed(String test, @Nullable String wrongResult, List<String> withoutEffect, List<String> notes)
            implements RunEvidence {
        /** Steps that come without expectations of their own. */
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

    /** The steps or calls do not test this design. */
    record Inapplicable(String test, String message) implements RunEvidence {}

    /** A file could not be read or written, or its steps are not possible. */
    record UnusableFile(String test, String message) implements RunEvidence {}

    /** A counterexample has run on the bug that it was recorded with. */
    record RecordedFailure(String test, boolean reproduces, String message) implements RunEvidence {}

    /** Shrinking has ended, at its goal or before. */
    record Shrunk(String test, boolean finished, String message) implements RunEvidence {}
}
