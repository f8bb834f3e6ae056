package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.litmus.LitmusResults;
import dev.pagetwin.checker.linux.search.litmus.Sweep;
import dev.pagetwin.checker.linux.series.coverage.PatchCoverage;
import dev.pagetwin.checker.litmus.OutcomeTable;
import dev.pagetwin.checker.litmus.syscall.Arg;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Says how much the runs of a litmus test have really tested. A test can pass just because it asks the wrong question,
 * for example if its racing calls never overlap or never run the patch. These notes let the user see that.
 *
 * @param table the outcomes on the kernel under test, and on the base (the kernel without the patch) if there is one
 * @param finished false if a failure or an interrupt has ended the runs early
 * @param coverage null without a series
 */
public record LitmusReport(
        OutcomeTable<Sweep> table,
        boolean finished,
        @Nullable PatchCoverage coverage) {
    /** Adds to the verdict's line each way in which the runs fell short of what the test asks for. */
    public void addCaveats(KernelSummary summary) {
        LitmusResults results = table.tested().results();

        if (finished && results.neverOverlapped()) {
            summary.addCaveat("the calls of a race never overlapped");
        }
        if (table.tested().exceedsBudget()) {
            summary.addCaveat("a long race was only sampled");
        }
        if (finished && table.tested().injectsFailures() && results.statistics().get(Counter.INJECTED) == 0) {
            summary.addCaveat("fail-nth injected no failure in a test");
        }
        if (table.firstProgramOfEachOutcome().stream().anyMatch(program -> program.uses(Arg.UNCHECKED))) {
            summary.addCaveat("some runs were unchecked");
        }
        if (!table.tested().unknownFacts().isEmpty()) {
            summary.addCaveat("some facts are unknown");
        }
        if (table.base() != null && table.countUncomparedCases() > 0) {
            summary.addCaveat("some cases were not compared");
        }
    }

    /**
     * Returns the statements below the table of outcomes, on what the runs have reached.
     *
     * @param skipped the statements on cases that this kernel cannot run
     * @param idleSettings the statements on settings of the test that had no effect
     */
    public List<String> extent(List<String> skipped, List<String> idleSettings) {
        List<String> lines = new ArrayList<>(table.tested().describeRuns());
        lines.addAll(skipped);
        lines.addAll(idleSettings);
        Sweep base = table.base();
        if (base != null) {
            base.unknownFacts().forEach(text -> lines.add("on the base, " + text));
            lines.addAll(
                    base.results().indirectResultsThatDifferFrom(table.tested().results()));
        }
        if (base != null && table.countUncomparedCases() > 0) {
            base.results().describeRunsWithoutOutcome().forEach(text -> lines.add("on the base, " + text));
            lines.add(Phrases.count(table.countUncomparedCases(), "case")
                    + " not compared with the base: a run has no outcome,"
                    + " a delay or fail-nth is fixed, or what differs depends on the start time");
        }
        if (coverage != null) {
            String functionsRun = coverage.measureLinesOnly(
                            table.tested().results().ranByCalls())
                    .functionsThatRan();
            if (!functionsRun.isEmpty()) {
                lines.add("the calls ran " + functionsRun);
            } else if (finished) {
                lines.add("the calls ran no changed line");
            }
        }
        return lines;
    }
}
