package dev.pagetwin.checker.cli;

import dev.pagetwin.checker.common.report.RunPage;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.check.FailureResults;
import dev.pagetwin.checker.model.explain.SeededBugSearch.SearchedBug;
import dev.pagetwin.checker.model.report.HuntReport;
import dev.pagetwin.checker.model.report.Locations;
import dev.pagetwin.checker.model.report.RecordedRun;
import dev.pagetwin.checker.model.report.ReplayCommands;
import dev.pagetwin.checker.model.report.html.CexPage;
import dev.pagetwin.checker.model.report.html.HuntPage;
import dev.pagetwin.checker.model.report.html.Throughput;
import dev.pagetwin.checker.model.verdict.ModelVerdicts;
import dev.pagetwin.checker.model.verdict.SearchEvidence.Hunted;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Collects the searches of {@link HuntCommand}, each as a table row and a test result. */
final class HuntResults {
    private final List<SeededBug> bugs;

    private final List<HuntReport.Row> rows = new ArrayList<>();
    private final List<TestResult> tests = new ArrayList<>();

    private final Throughput throughput;

    private long totalSteps;

    HuntResults(List<SeededBug> bugs, Throughput throughput) {
        this.bugs = bugs;
        this.throughput = throughput;
    }

    void countSteps(long steps) {
        totalSteps += steps;
        throughput.recordSample("all bugs", totalSteps);
    }

    void addFound(HuntReport.Row row, Counterexample cex, @Nullable Path file) {
        rows.add(row);
        SeededBug bug = row.search().bug();
        String summary = cex.divergence().summary();
        TestResult test = ModelVerdicts.judge(new Hunted(bug.id(), /* found= */ true, summary));
        tests.add(file == null ? test : withLinksTo(file, test, bug, cex));
    }

    private static TestResult withLinksTo(Path file, TestResult test, SeededBug bug, Counterexample cex) {
        String replayCommand = ReplayCommands.forCexFile(
                cex, bug.design(), file.toAbsolutePath().normalize().toString());
        // The HTML page reruns the steps with every state recorded, so it is built on demand.
        return test.withCounterexample(file)
                .withLocation(Locations.of(cex, file.toString()))
                .withHtml(() -> CexPage.ofFailure(cex, RecordedRun.of(cex, bug.design()), bug.design(), replayCommand)
                        .html());
    }

    void addMissed(HuntReport.Row row) {
        rows.add(row);
        SearchedBug search = row.search();
        String preset = search.bug().preset();
        String reason = "not found in " + search.stepsSearched() + " random steps in " + preset;
        tests.add(testOfMissedBug(search.bug().id(), reason));
    }

    private static TestResult testOfMissedBug(String bugId, String reason) {
        return ModelVerdicts.judge(new Hunted(bugId, /* found= */ false, reason));
    }

    /** The bugs that have no row yet are reported as interrupted. */
    RunResult finish(long randomSeed) {
        List<String> interruptedIds = bugs.subList(rows.size(), bugs.size()).stream()
                .map(SeededBug::id)
                .toList();
        HuntReport report = new HuntReport(randomSeed, rows, interruptedIds);
        interruptedIds.forEach(id -> tests.add(testOfMissedBug(id, "interrupted")));
        List<RunPage.CexLink> links = rows.stream()
                .flatMap(row -> FailureResults.linksToPage(row.search().counterexample()).stream())
                .toList();
        return new RunResult(
                tests,
                report.lines(),
                report.conclusion(),
                report.json(),
                lastLine -> HuntPage.of(report, links, throughput).html(lastLine));
    }
}
