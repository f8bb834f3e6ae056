package dev.pagetwin.checker.linux.verdict;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.ReplayEnd;
import java.nio.file.Path;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The kinds of {@link Evidence} from the commands {@code replay} and {@code shrink}, which run a counterexample file on
 * a kernel. A replay in which the kernel fails is not described here, but reported like any other failure.
 *
 * <p>Each record is one observation, to which {@link VerdictTable} gives a verdict such as PASS or FAIL. In the report,
 * {@code test()} is the name of the result, and {@code message()} its one line of text.
 */
public sealed interface ReplayEvidence extends Evidence {
    /** A counterexample was replayed without a failure. The message says what was tested, or why it could not be. */
    record ReplayedFile(String test, ReplayEnd end, String message) implements ReplayEvidence {}

    /**
     * The replay of a file that records a behaviour change: a value that differed between the patched kernel and its
     * base, the kernel without the patch.
     *
     * @param recorded the change as the file describes it
     * @param testedValue the value on the kernel under test; null if the program fails there, or lacks the
     *     recorded call
     * @param baseValue the same for the base. Equal to {@code testedValue} if there is no base
     * @param noFunctionalChange whether the user has passed {@code --no-functional-change}, which forbids any
     *     difference
     */
    record ReplayedChange(
            String test,
            Failure recorded,
            @Nullable String testedValue,
            @Nullable String baseValue,
            boolean hasBase,
            boolean noFunctionalChange)
            implements ReplayEvidence {
        public boolean endedEarly() {
            return testedValue == null || baseValue == null;
        }

        public boolean differs() {
            return !endedEarly() && !Objects.equals(testedValue, baseValue);
        }

        @Override
        public String message() {
            if (endedEarly()) {
                return "the program does not run to its end";
            }
            String value = recorded.subject() + " is " + testedValue;
            if (differs()) {
                return value + ", and " + baseValue + " on the base";
            }
            return value + (hasBase ? " on both kernels" : "") + "; the file says: " + recorded.message();
        }

        @Override
        public TestResult addDetails(TestResult result) {
            return differs() ? result.withSignature(recorded.title()) : result;
        }
    }

    /** {@code shrink} has nothing to do, because its input file does not fail on this kernel. */
    record NothingToShrink(ReplayedFile replay) implements ReplayEvidence {

        @Override
        public String test() {
            return replay.test();
        }

        @Override
        public String message() {
            return "does not reproduce: " + replay.message();
        }
    }

    /**
     * {@code shrink} has reduced a program from {@code callsBefore} calls to {@code calls}.
     *
     * @param written whether the result could be saved in {@code file}
     */
    record ShrunkFile(Path file, int calls, int callsBefore, boolean written) implements ReplayEvidence {

        @Override
        public String test() {
            return file.toString();
        }

        @Override
        public String message() {
            return written ? Phrases.count(calls, "call") + ", was " + callsBefore : "not written";
        }
    }
}
