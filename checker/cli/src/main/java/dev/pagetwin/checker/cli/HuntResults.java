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

/**
 * Collects the results of {@link HuntCommand}, which tests pagetwin by searching for known bugs, one after another.
 * Each search becomes a row of the printed table, and also a test result, for reports such as JUnit XML. The test
 * passes if the bug was found.
 */
final class HuntResults {
    /** All bugs, in the order in which they are searched for. */
    private final List<SeededBug> bugs;

    private final List<HuntReport.Row> rows = new ArrayList<>();
    private final List<TestResult> tests = new ArrayList<>();

    /** How the total number of random steps grows over time, for the HTML report. */
    private final Throughput throughput;

    private long totalSteps;

    HuntResults(List<SeededBug> bugs, Throughput throughput) {
        this.bugs = bugs;
        this.throughput = throughput;
    }

    /** Adds random steps to the total, and records the new total with the current time. */
    void countSteps(long steps) {
        totalSteps += steps;
        throughput.recordSample("all bugs", totalSteps);
    }

    /** @param file where the counterexample was written, or null if it was not */
    void addFound(HuntReport.Row row, Counterexample cex, @Nullable Path file) {
        rows.add(row);
        SeededBug bug = row.search().bug();
        // The divergence is the first difference between the faulty implementation and the specification.
        String summary = cex.divergence().summary();
        TestResult test = ModelVerdicts.judge(new Hunted(bug.id(), /* found= */ true, summary));
        tests.add(file == null ? test : withLinksTo(file, test, bug, cex));
    }

    /** Adds the counterexample's file and its HTML page to a test result. */
    private static TestResult withLinksTo(Path file, TestResult test, SeededBug bug, Counterexample cex) {
        String replayCommand = ReplayCommands.forCexFile(
                cex, bug.design(), file.toAbsolutePath().normalize().toString());
        // To build the HTML page, the steps must run again with every state recorded. So it is built only on demand.
        return test.withCounterexample(file)
                .withLocation(Locations.of(cex, file.toString()))
                .withHtml(() -> CexPage.ofFailure(cex, RecordedRun.of(cex, bug.design()), bug.design(), replayCommand)
                        .html());
    }

    void addMissed(HuntReport.Row row) {
        rows.add(row);
        SearchedBug search = row.search();
        // The preset is the named configuration of the model in which the search has run.
        String preset = search.bug().preset();
        String reason = "not found in " + search.stepsSearched() + " random steps in " + preset;
        tests.add(testOfMissedBug(search.bug().id(), reason));
    }

    private static TestResult testOfMissedBug(String bugId, String reason) {
        return ModelVerdicts.judge(new Hunted(bugId, /* found= */ false, reason));
    }

    /** Returns the result of the whole command. The bugs that have no row yet are reported as interrupted. */
    RunResult finish(long randomSeed) {
        List<String> interruptedIds = bugs.subList(rows.size(), bugs.size()).stream()
                .map(SeededBug::id)
                .toList();
        HuntReport report = new HuntReport(randomSeed, rows, interruptedIds);
        interruptedIds.forEach(id -> tests.add(testOfMissedBug(id, "interrupted")));
        // The HTML report links to the counterexample of each bug that was found.
        List<RunPage.CexLink> links = rows.stream()
                .flatMap(row -> FailureResults.linksToPage(row.search().counterexample()).stream())
                .toList();
        // The last argument builds the HTML report on demand, from the final line of the command's output.
        return new RunResult(
                tests,
                report.lines(),
                report.conclusion(),
                report.json(),
                lastLine -> HuntPage.of(report, links, throughput).html(lastLine));
    }
}
