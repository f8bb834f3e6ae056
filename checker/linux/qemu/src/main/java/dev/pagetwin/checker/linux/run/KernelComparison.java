package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.litmus.JointTable;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.check.LitmusDesigns.AddedColumns;
import dev.pagetwin.checker.litmus.verdict.ColumnResult;
import dev.pagetwin.checker.litmus.verdict.JointOutcomes;
import dev.pagetwin.checker.litmus.verdict.LitmusVerdicts;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs the user's tests on several kernels or designs, with a column for each. None is the base of another. Any may be
 * a released kernel, so possible security bugs are kept private.
 */
public final class KernelComparison implements OpenKernel {
    public interface DesignColumns {
        /** {@code tables} is keyed by test name. Returns the designs' test results. */
        AddedColumns addTo(Map<String, JointTable> tables, List<Litmus> tests, RunContext context);
    }

    private final Map<String, KernelTarget> kernels;
    private final @Nullable DesignColumns designs;
    private final Guests guests = new Guests();

    /** {@code kernels} is keyed by column heading, in the order of the columns. */
    public KernelComparison(Map<String, KernelTarget> kernels, @Nullable DesignColumns designs) {
        this.designs = designs;
        this.kernels = kernels;
    }

    @Override
    public RunResult run(UserTests tests, RunContext context) {
        Map<String, JointTable> tables = new LinkedHashMap<>();
        Map<String, KernelSummary> kernelSummaries = new LinkedHashMap<>();
        kernels.forEach((name, target) -> {
            if (!context.stop().shouldStop()) {
                kernelSummaries.put(name, runOn(name, target, tests, tables, context));
            }
        });
        AddedColumns designColumns = designs == null || context.stop().shouldStop()
                ? AddedColumns.NONE
                : designs.addTo(tables, tests.litmus(), context);
        RunResult designResult = designColumns.run();
        List<ColumnResult> columnResults = new ArrayList<>(designColumns.columns());
        kernelSummaries.forEach(
                (name, kernel) -> kernel.tests().forEach(test -> columnResults.add(new ColumnResult(name, test))));

        KernelSummary summary = new KernelSummary();
        tables.forEach((test, table) -> {
            if (!table.isEmpty()) {
                List<ColumnResult> resultsOfTest = columnResults.stream()
                        .filter(column -> column.isOfTest(test))
                        .toList();
                summary.addWithDetails(LitmusVerdicts.judge(new JointOutcomes(table, resultsOfTest)));
            }
        });

        kernelSummaries.forEach(summary::addResultsOfKernel);
        designResult.tests().forEach(summary::addWithDetails);
        if (!designResult.summary().isEmpty()) {
            summary.note(Topic.NOTE, String.join(" ", designResult.summary()));
        }
        // The conclusion of the designs' run holds its caveats.
        if (!designResult.conclusion().isEmpty()) {
            summary.addCaveat("on the model, " + designResult.conclusion());
        }
        // A gap is an outcome that a real kernel shows, and the model does not.
        if (tables.values().stream().anyMatch(JointTable::hasGaps)) {
            summary.addCaveat("pagetwin's model has a gap");
        }
        return summary.report(summary.tests(), context, UserTests.PASSED).resultWithBriefNotes();
    }

    private KernelSummary runOn(
            String name, KernelTarget target, UserTests tests, Map<String, JointTable> tables, RunContext context) {
        RunContext namedContext = context.withProgress(OverallProgress.restartedFor(context, name));
        KernelSummary summary = new KernelSummary();
        summary.litmusTableDisplay().divertTo(outcomes -> {
            JointTable jointTable = tables.computeIfAbsent(outcomes.test().name(), _ -> new JointTable());
            jointTable.add(name, outcomes);
        });
        try {
            KernelBoot.bootAndRun(
                    target,
                    guests.runner(target.vm()),
                    /* base= */ null,
                    namedContext,
                    summary,
                    run -> tests.run(run, /* treeContext= */ null, /* progressShare= */ 1));
        } finally {
            guests.release();
        }
        return summary;
    }

    @Override
    public void close() {
        guests.close();
    }
}
