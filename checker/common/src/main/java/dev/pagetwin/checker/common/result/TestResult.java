package dev.pagetwin.checker.common.result;

import dev.pagetwin.checker.common.text.Text;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * @param message one line: the failure, or the reason for SKIP or INCONCLUSIVE
 * @param signature one line that identifies a failure across runs, as {@code --baseline} lists it
 * @param title a short name of the failure; the last line of a kernel's report counts equal titles once
 * @param location the line of a file that the SARIF report annotates, or null
 * @param html renders a self-contained HTML report of this test; null if the test has no such report
 * @param outcomes a litmus test's table, which {@code detail} has as text; else null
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

    public enum Excuse {
        NONE,
        /** The failure is expected, and so does not fail the run. */
        KNOWN,
        /** The test is inconclusive only because it asks something that pagetwin's model of Linux cannot answer. */
        BEYOND_MODEL
    }

    /** {@code line} counts from 1, and {@code rule} names the violated property. */
    public record Location(String file, int line, String rule, List<Step> trace) {}

    public record Step(String file, int line, String text) {}

    /** The signature and the title are both "name: message". */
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

    public TestResult asKnown() {
        return excused(Excuse.KNOWN);
    }

    TestResult excused(Excuse excuse) {
        return new TestResult(
                name, verdict, message, signature, title, detail, counterexample, location, html, outcomes, excuse);
    }

    public boolean isKnownFailure() {
        return excuse == Excuse.KNOWN;
    }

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

    public String text() {
        return verdict + (isKnownFailure() ? " (known)" : "") + (message.isEmpty() ? "" : ": " + message);
    }
}
