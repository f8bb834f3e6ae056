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
 * Says how much a litmus test has really tested: it can pass although its calls never overlap, or miss the patch.
 *
 * @param finished false if a failure or an interrupt has ended the runs early
 * @param coverage null if no patch is under test
 */
public record LitmusReport(
        OutcomeTable<Sweep> table,
        boolean finished,
        @Nullable PatchCoverage coverage) {
    public void addCaveats(KernelSummary summary) {
        LitmusResults results = table.tested().results();

        if (finished && results.neverOverlapped()) {
            summary.addCaveat("the calls of a race never overlapped");
        }
        // The budget may not cover all preemption points.
        if (table.tested().exceedsBudget()) {
            summary.addCaveat("a long race was only sampled");
        }
        if (finished && table.tested().injectsFailures() && results.statistics().get(Counter.INJECTED) == 0) {
            summary.addCaveat("fail-nth injected no failure in a test");
        }
        // The specification cannot predict the results of an UNCHECKED program.
        if (table.firstProgramOfEachOutcome().stream().anyMatch(program -> program.uses(Arg.UNCHECKED))) {
            summary.addCaveat("some runs were unchecked");
        }
        if (!table.tested().describeUnreportedValues().isEmpty()) {
            summary.addCaveat("some facts are unknown");
        }
        if (table.base() != null && table.countUncomparedCases() > 0) {
            summary.addCaveat("some cases were not compared");
        }
    }

    public List<String> describeWhatWasTested(List<String> skipped, List<String> idleSettings) {
        List<String> lines = new ArrayList<>(table.tested().summaryLines());
        lines.addAll(skipped);
        lines.addAll(idleSettings);
        Sweep base = table.base();
        if (base != null) {
            base.describeUnreportedValues().forEach(text -> lines.add("on the base, " + text));
            // The table does not show detours.
            lines.addAll(base.results().detourNotesThatDifferFrom(table.tested().results()));
        }
        if (base != null && table.countUncomparedCases() > 0) {
            base.results().describeRunsWithoutOutcome().forEach(text -> lines.add("on the base, " + text));
            // A fixed delay or fail-nth cannot be compared, since the same number hits another place in each build.
            lines.add(Phrases.count(table.countUncomparedCases(), "case")
                    + " not compared with the base: a run has no outcome,"
                    + " a delay or fail-nth is fixed, or what differs depends on the start time");
        }
        if (coverage != null) {
            String functionsRun = coverage.measureLinesOnly(
                            table.tested().results().coverageOfCalls())
                    .whereChangedCodeRan();
            if (!functionsRun.isEmpty()) {
                lines.add("the calls ran " + functionsRun);
            } else if (finished) {
                lines.add("the calls ran no changed line");
            }
        }
        return lines;
    }
}
