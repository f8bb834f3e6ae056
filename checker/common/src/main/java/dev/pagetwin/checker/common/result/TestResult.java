package dev.pagetwin.checker.common.result;

import dev.pagetwin.checker.common.text.Text;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The result of one test, such as the replay of a counterexample, or a random search.
 *
 * @param message one line: the failure, or the reason for SKIP or INCONCLUSIVE
 * @param signature one line that identifies a failure across runs. The file of known failures ({@code --baseline})
 *     lists such lines
 * @param title a short name of the failure. The last line of a kernel's report names the failures by their titles,
 *     and counts equal titles once
 * @param detail further text, possibly empty
 * @param counterexample the file written for this failure, or null
 * @param location the line of a file that the SARIF report annotates, or null
 * @param html renders a self-contained HTML report of this test; null if the test has no such report
 * @param outcomes for a litmus test (a short program that is run many times), the table of the values that its runs
 *     observed; else null. {@code detail} has the same table as text
 * @param excuse why a FAIL or an INCONCLUSIVE does not count against the code under test; usually {@code NONE}
 */
public record TestResult(
        String name,
        Verdict verdict,
        String message,
        String signature,
        String title,
        String detail,
        @Nullable Path counterexample,
        @Nullable Location location,
        @Nullable Supplier<String> html,
        @Nullable OutcomeRows outcomes,
        Excuse excuse) {
    /** A design or a kernel can put any character into these texts, and every report prints them. */
    public TestResult {
        name = Text.escapeWithinLines(name);
        message = Text.escapeWithinLines(message);
        title = Text.escapeWithinLines(title);
        detail = Text.escapeWithinLines(detail);
    }

    /** Why a FAIL or an INCONCLUSIVE does not count against the code under test. */
    public enum Excuse {
        NONE,
        /** The failure is expected, and so does not fail the run. */
        KNOWN,
        /** The test is inconclusive only because it asks something that pagetwin's model of Linux cannot answer. */
        BEYOND_MODEL
    }

    /**
     * Where a failure is reported.
     *
     * @param line counted from 1
     * @param rule the name of the violated property
     * @param trace the steps that lead to the failure; may be empty
     */
    public record Location(String file, int line, String rule, List<Step> trace) {}

    /** One step of a {@link Location}'s trace, and the line that holds it. */
    public record Step(String file, int line, String text) {}

    /** A result whose signature and title are both "name: message", and which has none of the optional parts. */
    public static TestResult of(String name, Verdict verdict, String message) {
        String signature = name + ": " + message;
        return new TestResult(
                name,
                verdict,
                message,
                signature,
                /* title= */ signature,
                /* detail= */ "",
                /* counterexample= */ null,
                /* location= */ null,
                /* html= */ null,
                /* outcomes= */ null,
                Excuse.NONE);
    }

    public TestResult withName(String name) {
        return new TestResult(
                name, verdict, message, signature, title, detail, counterexample, location, html, outcomes, excuse);
    }

    /** Sets both the signature and the title to this text. */
    public TestResult withSignature(String signature) {
        return withSignature(signature, signature);
    }

    public TestResult withSignature(String signature, String title) {
        return new TestResult(
                name, verdict, message, signature, title, detail, counterexample, location, html, outcomes, excuse);
    }

    public TestResult withDetail(String detail) {
        return new TestResult(
                name, verdict, message, signature, title, detail, counterexample, location, html, outcomes, excuse);
    }

    public TestResult withCounterexample(Path counterexample) {
        return new TestResult(
                name, verdict, message, signature, title, detail, counterexample, location, html, outcomes, excuse);
    }

    public TestResult withLocation(Location location) {
        return new TestResult(
                name, verdict, message, signature, title, detail, counterexample, location, html, outcomes, excuse);
    }

    public TestResult withHtml(Supplier<String> html) {
        return new TestResult(
                name, verdict, message, signature, title, detail, counterexample, location, html, outcomes, excuse);
    }

    public TestResult withOutcomes(OutcomeRows outcomes) {
        return new TestResult(
                name, verdict, message, signature, title, detail, counterexample, location, html, outcomes, excuse);
    }

    /** Marks this failure as expected. */
    public TestResult asKnown() {
        return excused(Excuse.KNOWN);
    }

    TestResult excused(Excuse excuse) {
        return new TestResult(
                name, verdict, message, signature, title, detail, counterexample, location, html, outcomes, excuse);
    }

    /** Whether this failure is expected, and so does not fail the run. */
    public boolean isKnownFailure() {
        return excuse == Excuse.KNOWN;
    }

    /** Whether the test is inconclusive only because pagetwin's model of Linux cannot answer its question. */
    public boolean isBeyondModel() {
        return excuse == Excuse.BEYOND_MODEL;
    }

    public boolean isSkipped() {
        return verdict == Verdict.SKIP;
    }

    public boolean isNewFailure() {
        return verdict == Verdict.FAIL && !isKnownFailure();
    }

    public boolean isInconclusive() {
        return verdict == Verdict.INCONCLUSIVE;
    }

    /** The verdict and the message, as in "FAIL (known): message". */
    public String text() {
        return verdict + (isKnownFailure() ? " (known)" : "") + (message.isEmpty() ? "" : ": " + message);
    }
}
