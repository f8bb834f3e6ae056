package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.model.report.ScopeSummary;
import dev.pagetwin.checker.model.report.ScopeSummary.Heading;
import dev.pagetwin.checker.model.twin.Design;
import java.util.ArrayList;
import java.util.List;

/** Sums up the results of running the user's files as tests. */
public final class FileResults {
    /** The output has a limit on its lines: one is for a file's name, and two are for its message. */
    private static final int LINES_FOR_FILE_RESULT = 3;

    private record Document(List<String> summary) {}

    private FileResults() {}

    public static String describeCounts(List<TestResult> tests) {
        RunResult result = new RunResult(tests, List.of());
        if (result.hasFailed()) {
            long failed = tests.stream().filter(TestResult::isNewFailure).count();
            return tests.size() == 1 ? "1 test failed" : failed + " of " + tests.size() + " tests failed";
        }
        if (result.verdict() != Verdict.PASS) {
            return result.counts();
        }
        long passed = count(tests, Verdict.PASS);
        long reproduced = count(tests, Verdict.REPRODUCED);
        long skipped = count(tests, Verdict.SKIP);
        List<String> parts = new ArrayList<>();
        if (passed > 0) {
            parts.add(Phrases.count(passed, "test") + " passed");
        }
        if (reproduced > 0) {
            parts.add(Phrases.count(reproduced, "seeded (deliberately planted) bug") + " reproduced");
        }
        if (skipped > 0) {
            parts.add(skipped + " skipped");
        }
        return String.join(", ", parts);
    }

    private static long count(List<TestResult> tests, Verdict verdict) {
        return tests.stream().filter(test -> test.verdict() == verdict).count();
    }

    public static RunResult summarise(List<TestResult> tests, String tested, List<Design> designs, String conclusion) {
        if (tests.stream().anyMatch(TestResult::isNewFailure)) {
            return new RunResult(tests, List.of(), conclusion, /* json= */ null, /* html= */ null);
        }
        ScopeSummary scope = new ScopeSummary(tested).add(Heading.NOT_TESTED, ScopeSummary.LINUX_ITSELF_NOT_TESTED);
        List<String> skipReasons = tests.stream()
                .filter(TestResult::isSkipped)
                .map(TestResult::message)
                .distinct()
                .toList();
        skipReasons.forEach(reason -> scope.add(Heading.NOT_TESTED, "skipped: " + reason));
        List<String> notes = new ArrayList<>();
        for (Design design : designs) {
            scope.add(Heading.NOT_TESTED, design.scope().minorUntestedParts());
            notes.addAll(design.scope().notes());
        }
        List<String> summary = scope.linesAboveVerdict(conclusion, LINES_FOR_FILE_RESULT, "--json");
        return new RunResult(tests, summary, conclusion, new Document(notes), /* html= */ null);
    }
}
