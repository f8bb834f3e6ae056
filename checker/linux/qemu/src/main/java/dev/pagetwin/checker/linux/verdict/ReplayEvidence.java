package dev.pagetwin.checker.linux.verdict;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.ReplayEnd;
import java.nio.file.Path;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The {@link Evidence} from {@code replay} and {@code shrink}. A replay in which the kernel fails is reported like any
 * other failure.
 */
public sealed interface ReplayEvidence extends Evidence {
    /** No failure has shown. The message says what was tested, or why it could not be. */
    record ReplayedFile(String test, ReplayEnd end, String message) implements ReplayEvidence {}

    /**
     * The replay of a behaviour change. A value is null if the program fails on that kernel, or lacks the recorded
     * call. Without a base, both values are equal.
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
