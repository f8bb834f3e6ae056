package dev.pagetwin.checker.common.report;

import dev.pagetwin.checker.common.result.OutcomeRows;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import java.nio.file.Path;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Builds the report that {@code --json} prints. */
final class RunJson {
    private RunJson() {}

    static Record of(String command, RunResult result) {
        Record extraMembers = result.json();
        return new Document(
                command,
                Output.lowerCaseName(result.verdict()),
                result.lastLine(),
                result.tests().stream().map(TestJson::of).toList(),
                extraMembers == null ? result.summary() : null,
                extraMembers);
    }

    /** {@code because} is the last line of the text report. {@code summary} is null if {@code target} is present. */
    private record Document(
            String command,
            String verdict,
            String because,
            List<TestJson> tests,
            @Json.OmitNull @Nullable List<String> summary,
            @Json.Inline @Nullable Record target) {}

    private record TestJson(
            String name,
            String verdict,
            String message,
            @Json.OmitNull @Nullable OutcomeRows outcomes,
            @Json.OmitNull @Nullable String detail,
            @Json.Inline @Nullable FailureJson failure) {
        static TestJson of(TestResult test) {
            // For a failure, FailureJson holds the detail instead.
            boolean includesDetail =
                    test.verdict() != Verdict.FAIL && !test.detail().isEmpty();
            return new TestJson(
                    test.name(),
                    Output.lowerCaseName(test.verdict()),
                    test.message(),
                    test.outcomes(),
                    includesDetail ? test.detail() : null,
                    test.verdict() == Verdict.FAIL ? FailureJson.of(test) : null);
        }
    }

    /** The members that only a failed test has. {@code counterexample} is null if no file was written. */
    private record FailureJson(
            String signature,
            boolean known,
            String detail,
            @Nullable String counterexample) {
        static FailureJson of(TestResult test) {
            Path file = test.counterexample();
            return new FailureJson(
                    test.signature(),
                    test.isKnownFailure(),
                    test.detail(),
                    file == null ? null : String.valueOf(file.getFileName()));
        }
    }
}
