package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.model.coverage.ThresholdReach;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * What a check has found out about the manager and the thresholds.
 *
 * @param managerFailures those that the baseline lists, and then the new one if {@code hasFailed}
 * @param sidesNeverReached empty with a budget below the default, which need not reach all
 */
public record OptimisedCodeReport(
        int managerChains,
        List<TestResult> managerFailures,
        boolean hasFailed,
        List<ThresholdReach.Count> reach,
        List<String> sidesNeverReached) {
    public static final OptimisedCodeReport NONE =
            new OptimisedCodeReport(0, List.of(), /* hasFailed= */ false, List.of(), List.of());

    String describeFailure() {
        return "in the manager, " + managerFailures.getLast().message();
    }

    String describeReach() {
        return reach.stream()
                .map(count -> String.format(Locale.ROOT, "%s %,d/%,d", count.threshold(), count.below(), count.above()))
                .collect(Collectors.joining(", ", "times below/above: ", ""));
    }
}
