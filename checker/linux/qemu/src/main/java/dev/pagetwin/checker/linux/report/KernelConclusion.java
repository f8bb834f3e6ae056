package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.series.coverage.CoverageReport;
import java.util.ArrayList;
import java.util.List;

/**
 * Words the last line of a {@link KernelReport} after its verdict, such as {@code no new failure in 900 transitions}.
 */
final class KernelConclusion {
    private static final int FAILURES_NAMED = 2;

    private KernelConclusion() {}

    static String of(KernelReport report) {
        boolean hasPassed = report.verdict() == Verdict.PASS;
        List<String> parts = new ArrayList<>(List.of(reasonForVerdict(report)));
        CoverageReport coverage = report.coverage();
        if (hasPassed && coverage != null && !coverage.lines().isEmpty()) {
            parts.add(coverage.linesRan());
        }
        List<TestResult> changes = report.behaviourChanges();
        if (changes != null && !changes.isEmpty()) {
            parts.add(Phrases.count(changes.size(), "behaviour change"));
        } else if (changes != null && hasPassed) {
            parts.add("no behaviour change");
        }
        parts.addAll(report.caveats());
        return String.join("; ", parts);
    }

    private static String reasonForVerdict(KernelReport report) {
        List<String> titles = report.tests().stream()
                .filter(TestResult::isNewFailure)
                .map(TestResult::title)
                .distinct()
                .toList();
        if (!titles.isEmpty()) {
            String firstTitles = Phrases.first(FAILURES_NAMED, titles);
            return "found " + Phrases.count(titles.size(), "new failure") + ": " + firstTitles;
        }
        if (report.verdict() == Verdict.PASS) {
            return report.passMessage();
        }
        return report.tests().stream()
                .filter(TestResult::isInconclusive)
                .map(TestResult::message)
                .findFirst()
                .orElse("no test ran");
    }
}
