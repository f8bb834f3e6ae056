package dev.pagetwin.checker.common.result;

import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The result of one test, such as a replayed file or a random search.
 *
 * @param message one line: the failure, or the reason for SKIP or INCONCLUSIVE
 * @param signature one line that identifies a failure across runs, for the baseline
 * @param title a short name of the failure for the run's last line, where failures with the same title count as one
 * @param detail further text, possibly empty
 * @param counterexample the file written for this failure
 * @param location where the SARIF report points
 * @param html renders a self-contained HTML report of this test
 * @param outcomes for a litmus test, the table of observed outcomes; {@code detail} has the same table as text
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
    /** Why a FAIL or an INCONCLUSIVE does not count against the code under test. */
    public enum Excuse {
        NONE,
        /** The failure is expected, and so does not fail the run. */
        KNOWN,
        /** The test is inconclusive only because the model cannot answer it. */
        BEYOND_MODEL
    }

    /** A line of a file, counted from 1, with the rule violated there and the steps that lead to it. */
    public record Location(String file, int line, String rule, List<Step> trace) {}

    /** A step on a line of the location's file. */
    public record Step(int line, String text) {}

    /** A result whose signature is its name and message. */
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

    /** Sets a signature that is also the title. */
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

    /** Whether the test is inconclusive only because the model cannot answer it. */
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

    /** The result word and the message. */
    public String text() {
        return verdict + (isKnownFailure() ? " (known)" : "") + (message.isEmpty() ? "" : ": " + message);
    }
}
