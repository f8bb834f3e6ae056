package dev.pagetwin.checker.linux.verdict;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.ReplayEnd;
import java.nio.file.Path;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Observations of {@code replay} and {@code shrink}. A replay that diverges goes to triage instead. */
public sealed interface ReplayEvidence extends Evidence {
    /** The replay of a counterexample. The message says what was tested, or what stood in the way. */
    record ReplayedFile(String test, ReplayEnd end, String message) implements ReplayEvidence {}

    /**
     * The replay of a file that records a behaviour change: a value that differed between the patched kernel and its
     * base, the kernel without the patch.
     *
     * @param testedValue the value on the kernel under test; null if the program has ended early
     * @param baseValue the value on the base, likewise; equal to {@code now} if there is no base
     * @param noFunctionalChange whether {@code --no-functional-change} is given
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

    /** The input of {@code shrink} shows no failure. */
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

    /** The output of {@code shrink}. */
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
