package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.series.coverage.ChangedLine;
import dev.pagetwin.checker.linux.series.coverage.ChangedLine.Status;
import dev.pagetwin.checker.linux.series.coverage.CoverageReport;
import dev.pagetwin.checker.linux.series.coverage.HunkCoverage;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;

/** Points a failure at the line of a patch series that is its likeliest cause, judging by which changed lines ran. */
public final class LikeliestLine {
    private LikeliestLine() {}

    public static TestResult addTo(
            TestResult test, String rule, CoverageReport ran, Predicate<HunkCoverage> isOfBlamedPatch) {
        Comparator<HunkCoverage> byLikelihood = Comparator.comparing((HunkCoverage hunk) -> hunk.count(Status.RAN) > 0)
                .thenComparing(hunk -> hunk.count(Status.FOLDED) > 0)
                .thenComparing(hunk -> !hunk.lines().isEmpty())
                .thenComparing(isOfBlamedPatch::test)
                .thenComparing(hunk -> hunk.count(Status.RAN));
        return ran.hunks().stream()
                .max(byLikelihood)
                .map(hunk -> test.withLocation(
                        new TestResult.Location(hunk.file().path(), firstLineThatRan(hunk), rule, List.of())))
                .orElse(test);
    }

    private static int firstLineThatRan(HunkCoverage hunk) {
        return hunk.lines().stream()
                .filter(line -> line.ran() && !line.deleted())
                .map(ChangedLine::number)
                .findFirst()
                .orElse(hunk.line());
    }
}
