package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.report.RunPage;
import dev.pagetwin.checker.common.report.RunReport;
import dev.pagetwin.checker.common.report.SectionVariables;
import dev.pagetwin.checker.common.report.Templates;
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
 * The HTML report of a run on a kernel. It shows the verdict, the failures, and the diff of the patch series with a
 * mark on each changed line that says whether it ran. Most other parts are in collapsed sections.
 *
 * <p>{@link #html} fills a map for the template {@code patch.mustache}. The template refers by name to the map's keys
 * and to the components of the private records below. The name {@code look} always stands for a CSS class.
 *
 * @param patch the title of the series; empty without one
 * @param verdict the last line of the report
 * @param problems the new failures and the inconclusive tests
 * @param tables the tables of outcomes of the user's litmus tests
 * @param header the few lines below the verdict, such as the names of the series and the kernel
 * @param changes the behaviour changes: differences from the unpatched kernel that do not fail the run
 * @param coverage which changed lines ran; it has no hunks if there is no series
 * @param summary the brief text of the report
 * @param complete the complete text of the report
 * @param matrix the data for the tables of the states and calls that a search has tested, made by {@link Matrix}; null
 *     if there was no search
 */
public record PatchPage(
        String patch,
        String verdict,
        List<TestResult> problems,
        List<RunPage.Section> tables,
        List<String> header,
        List<TestResult> changes,
        CoverageReport coverage,
        List<String> summary,
        List<String> complete,
        @Nullable Record matrix) {
    /**
     * A test result, as the template needs it.
     *
     * @param lines the details of the result
     * @param page the file name of the result's own HTML report, or empty
     * @param file the file name of its counterexample, or empty
     */
    private record Test(String name, String text, boolean hasLines, List<String> lines, String page, String file) {}

    /** An entry in the list of hunks, with its coverage as {@code result}. */
    private record Hunk(String anchor, String location, String result, String look) {}

    private record FileListing(String path, List<DiffListing.DiffRow> rows) {}

    /** A self-contained page. It links to the files that {@link RunReport#writeHtml} puts beside it. */
    public String html() {
        Record matrixData = matrix;
        Map<String, Object> model = new HashMap<>();
        model.put("title", patch.isEmpty() ? verdict : patch + ": " + verdict);
        model.put("patch", patch);
        model.put("verdict", verdict);
        // The heading is styled like a line that ran if all is well. The class "verdict" marks a problem.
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

    /**
     * Whether a problem is shown in full: the first problem is, and so is each for which this run has written a
     * counterexample file. The others are collapsed, since one bug often makes many saved tests fail.
     */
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

    /** The entry of a hunk, coloured by its least tested line. */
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
