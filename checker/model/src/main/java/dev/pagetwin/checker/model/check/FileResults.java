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

/** Sums up a run of the user's files on designs: counterexamples, step files or litmus tests. */
public final class FileResults {
    /** The lines to leave free above the summary for the result of a single file: its name, and a message of two. */
    private static final int LINES_OF_FILE = 3;

    /** The JSON report. */
    private record Document(List<String> summary) {}

    private FileResults() {}

    /** Counts the results, for the last line. */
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

    /**
     * Combines the results with the scope, which says what was and was not tested, and with the designs' notes for the
     * JSON report. After a failure, both are left out.
     *
     * @param tested what was tested, in words
     * @param conclusion the text of the last line
     */
    public static RunResult summarise(List<TestResult> tests, String tested, List<Design> designs, String conclusion) {
        if (tests.stream().anyMatch(TestResult::isNewFailure)) {
            return new RunResult(tests, List.of(), conclusion, /* json= */ null, /* html= */ null);
        }
        ScopeSummary scope = new ScopeSummary(tested).add(Heading.NOT_TESTED, ScopeSummary.REAL_LINUX);
        List<String> skipReasons = tests.stream()
                .filter(TestResult::isSkipped)
                .map(TestResult::message)
                .distinct()
                .toList();
        skipReasons.forEach(reason -> scope.add(Heading.NOT_TESTED, "skipped: " + reason));
        List<String> notes = new ArrayList<>();
        for (Design design : designs) {
            scope.add(Heading.NOT_TESTED, design.notTestedRemarks());
            notes.addAll(design.notes());
        }
        List<String> summary = scope.linesAboveVerdict(conclusion, LINES_OF_FILE, "--json");
        return new RunResult(tests, summary, conclusion, new Document(notes), /* html= */ null);
    }
}
