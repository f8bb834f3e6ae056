package dev.pagetwin.checker.litmus.verdict;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.litmus.JointTable;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.function.Predicate;

/** The evidence from one litmus test on several designs or kernels, side by side. */
public record JointOutcomes(JointTable table, List<ColumnResult> columns) implements LitmusEvidence {
    List<TestResult> results() {
        return columns.stream().map(ColumnResult::result).toList();
    }

    @Override
    public String test() {
        return "outcomes of " + table.test().name();
    }

    @Override
    public String message() {
        StringJoiner message = new StringJoiner("; ");
        if (firstFailure().isEmpty()) {
            inconclusiveResult().ifPresent(inconclusive -> message.add(inconclusive.message()));
        }
        message.add(table.summary());
        headingsWhere(TestResult::isNewFailure).ifPresent(names -> message.add("it fails on " + names));
        headingsWhere(TestResult::isSkipped).ifPresent(names -> message.add("it is skipped on " + names));
        return message.toString();
    }

    private Optional<String> headingsWhere(Predicate<TestResult> verdict) {
        return columns.stream()
                .filter(column -> column.isOfTest(table.test().name()) && verdict.test(column.result()))
                .map(ColumnResult::heading)
                .distinct()
                .reduce((first, second) -> first + ", " + second);
    }

    @Override
    public TestResult addDetails(TestResult result) {
        TestResult detailed =
                result.withDetail(String.join("\n", table.lines())).withOutcomes(table.forReports());
        return firstFailure()
                .map(column -> detailed.withSignature(column.signature()))
                .orElse(detailed);
    }

    /** The result of an inconclusive column, preferably one whose reason is not just a limit of the model. */
    Optional<TestResult> inconclusiveResult() {
        return results().stream()
                .filter(TestResult::isInconclusive)
                // False sorts before true.
                .min(Comparator.comparing(TestResult::isBeyondModel));
    }

    Optional<TestResult> firstFailure() {
        return results().stream().filter(TestResult::isNewFailure).findFirst();
    }
}
