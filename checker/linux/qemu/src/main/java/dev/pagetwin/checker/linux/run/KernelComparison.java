package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.litmus.JointTable;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.check.LitmusDesigns.AddedColumns;
import dev.pagetwin.checker.litmus.verdict.ColumnResult;
import dev.pagetwin.checker.litmus.verdict.LitmusEvidence.JointOutcomes;
import dev.pagetwin.checker.litmus.verdict.LitmusVerdicts;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Runs the user's tests on several kernels, or beside designs, and prints one table for each litmus test. No kernel is
 * another's base: each may be a release, so each is judged alone, and keeps its possible security bugs private.
 */
public final class KernelComparison implements OpenKernel {
    /** The designs that get columns beside the kernels. */
    public interface DesignColumns {
        /**
         * Runs tests, and adds their outcomes to the tables, which are keyed by the tests' names. The conclusion has
         * the caveats.
         */
        AddedColumns addTo(Map<String, JointTable> tables, List<Litmus> tests, RunContext context);
    }

    private final Map<String, KernelTarget> kernels;
    private final @Nullable DesignColumns designs;
    private final Guests guests = new Guests();

    /** {@code kernels} are in the order of the columns, by their headings. */
    public KernelComparison(Map<String, KernelTarget> kernels, @Nullable DesignColumns designs) {
        this.designs = designs;
        this.kernels = kernels;
    }

    @Override
    public RunResult run(UserTests tests, RunContext context) {
        Map<String, JointTable> tables = new LinkedHashMap<>();
        Map<String, KernelSummary> ofKernels = new LinkedHashMap<>();
        kernels.forEach((name, target) -> {
            if (!context.stop().requested()) {
                ofKernels.put(name, runOn(name, target, tests, tables, context));
            }
        });
        AddedColumns added = designs == null || context.stop().requested()
                ? AddedColumns.NONE
                : designs.addTo(tables, tests.litmus(), context);
        RunResult ofDesigns = added.run();
        List<ColumnResult> ofColumns = new ArrayList<>(added.columns());
        ofKernels.forEach((name, kernel) ->
                kernel.tests().forEach(test -> ofColumns.add(new ColumnResult(name, test))));

        KernelSummary summary = new KernelSummary();
        tables.forEach((test, table) -> {
            if (!table.isEmpty()) {
                List<ColumnResult> ofTest = ofColumns.stream()
                        .filter(column -> column.isOfTest(test))
                        .toList();
                summary.show(LitmusVerdicts.judge(new JointOutcomes(table, ofTest)));
            }
        });
        ofKernels.forEach(summary::addKernel);
        ofDesigns.tests().forEach(summary::show);
        if (!ofDesigns.summary().isEmpty()) {
            summary.line(Topic.NOTE, String.join(" ", ofDesigns.summary()));
        }
        if (!ofDesigns.conclusion().isEmpty()) {
            summary.caveat("on the model, " + ofDesigns.conclusion());
        }
        if (tables.values().stream().anyMatch(JointTable::hasGaps)) {
            summary.caveat("pagetwin's model has a gap");
        }
        return summary.report(summary.tests(), context, UserTests.PASSED).brief();
    }

    /** Runs the tests on one kernel, and adds its column to their tables. */
    private KernelSummary runOn(
            String name, KernelTarget target, UserTests tests, Map<String, JointTable> tables, RunContext context) {
        RunContext named = context.withProgress(OverallProgress.further(context, name));
        KernelSummary own = new KernelSummary();
        own.divertTables(table -> tables.computeIfAbsent(table.test().name(), test -> new JointTable())
                .add(name, table));
        try {
            KernelRun.run(target, guests.runner(target.vm()), null, named, own, run -> tests.run(run, null, 1));
        } finally {
            guests.release();
        }
        return own;
    }

    @Override
    public void close() {
        guests.close();
    }
}
