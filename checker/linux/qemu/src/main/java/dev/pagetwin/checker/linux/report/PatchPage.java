package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.report.RunReport;
import dev.pagetwin.checker.common.report.SectionVariables;
import dev.pagetwin.checker.common.report.Templates;
import dev.pagetwin.checker.common.result.RunHtml;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.linux.series.coverage.CoverageReport;
import dev.pagetwin.checker.linux.series.coverage.HunkCoverage;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The HTML report of a run on a kernel. {@code patch.mustache} reads the map's keys and the records' components by
 * name. {@code look} is always a CSS class.
 *
 * @param patch empty without a series
 * @param problems the new failures and the inconclusive tests
 * @param coverage has no hunks without a series
 * @param matrix from {@link Matrix}; null if there was no search
 */
public record PatchPage(
        String patch,
        String verdict,
        List<TestResult> problems,
        List<RunHtml.Section> tables,
        List<String> header,
        List<TestResult> changes,
        CoverageReport coverage,
        List<String> summary,
        List<String> complete,
        @Nullable Record matrix) {
    /** {@code page} and {@code file} name the result's own HTML report and counterexample, or are empty. */
    private record Test(String name, String text, boolean hasLines, List<String> lines, String page, String file) {}

    private record Hunk(String anchor, String location, String result, String look) {}

    private record FileListing(String path, List<DiffListing.DiffRow> rows) {}

    /** A self-contained page. It links to the files that {@link RunReport#writeHtml} puts beside it. */
    public String html() {
        Record matrixData = matrix;
        Map<String, Object> model = new HashMap<>();
        model.put("title", patch.isEmpty() ? verdict : patch + ": " + verdict);
        model.put("patch", patch);
        model.put("verdict", verdict);
        // The class "verdict" marks a problem.
        model.put("look", problems.isEmpty() ? "ran" : "verdict");
        model.put(
                "problems",
                problems.stream()
                        .filter(this::isShownInFull)
                        .map(PatchPage::testEntry)
                        .toList());
        List<Test> collapsed = problems.stream()
                .filter(test -> !isShownInFull(test))
                .map(PatchPage::testEntry)
                .toList();
        model.put("others", collapsed);
        model.put("otherCount", collapsed.size());
        model.put("header", header);
        model.put("sections", SectionVariables.of(tables));
        model.put("changes", changes.stream().map(PatchPage::testEntry).toList());
        model.put("changeCount", changes.size());
        model.put("summary", summary);
        model.put("complete", complete);
        model.put("coverage", coverage.hunks().isEmpty() ? "" : coverage.summary());
        model.put("matrix", matrixData == null ? "" : Templates.jsonForScript(matrixData));
        model.put("hunks", coverage.hunks().stream().map(PatchPage::hunkEntry).toList());
        model.put("files", files());
        return Templates.page(PatchPage.class, "patch", model, matrixData == null ? "" : "matrix.js");
    }

    /** The other problems are collapsed, since one bug often makes many saved tests fail. */
    private boolean isShownInFull(TestResult test) {
        return test.counterexample() != null || test.equals(problems.get(0));
    }

    private static Test testEntry(TestResult test) {
        Path file = test.counterexample();
        return new Test(
                test.name(),
                test.verdict() == Verdict.PASS ? test.message() : test.text(),
                !test.detail().isEmpty(),
                test.detail().lines().map(DiffListing::expandTabs).toList(),
                test.html() == null ? "" : RunReport.pageFileName(test),
                file == null ? "" : Directories.name(file));
    }

    private static Hunk hunkEntry(HunkCoverage hunk) {
        return new Hunk(
                DiffListing.anchor(hunk), hunk.location(), hunk.text(), DiffListing.cssClassOfLeastTestedLine(hunk));
    }

    private List<FileListing> files() {
        Map<String, List<HunkCoverage>> byPath = new LinkedHashMap<>();
        for (HunkCoverage hunk : coverage.hunks()) {
            byPath.computeIfAbsent(hunk.file().path(), _ -> new ArrayList<>()).add(hunk);
        }
        List<FileListing> files = new ArrayList<>();
        byPath.forEach((path, hunks) -> files.add(new FileListing(path, DiffListing.of(hunks))));
        return files;
    }
}
