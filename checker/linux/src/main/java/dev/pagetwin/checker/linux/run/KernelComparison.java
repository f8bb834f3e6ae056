package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.RunResult;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.model.litmus.JointTable;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Runs the user's tests on several kernels, and prints one table for each litmus test. No kernel is another's base: each
 * may be a release, so each is judged alone, and keeps its possible security bugs private.
 */
public final class KernelComparison implements OpenKernel {
    private final Map<String, KernelTarget> kernels;
    private final Guests guests = new Guests();

    /** {@code kernels} are in the order of the columns, by their headings. */
    public KernelComparison(Map<String, KernelTarget> kernels) {
        this.kernels = kernels;
    }

    @Override
    public RunResult run(UserTests tests, RunContext context) {
        KernelSummary summary = new KernelSummary();
        Map<String, JointTable> tables = new LinkedHashMap<>();

        for (Map.Entry<String, KernelTarget> kernel : kernels.entrySet()) {
            if (context.stop().requested()) {
                break;
            }
            String name = kernel.getKey();
            RunContext named = context.withProgress(OverallProgress.further(context, name));
            KernelSummary own = new KernelSummary();
            own.divertTables(table -> tables.computeIfAbsent(table.test().name(), test -> new JointTable())
                    .add(name, table));
            try {
                KernelTarget target = kernel.getValue();
                KernelRun.run(target, guests.runner(target.vm()), null, named, own, run -> tests.run(run, null, 1));
            } finally {
                guests.release();
            }
            summary.addKernel(name, own);
        }
        tables.forEach((test, table) -> summary.show(TestResult.of("outcomes of " + test, Verdict.PASS, table.summary())
                .withDetail(String.join("\n", table.lines()))));
        return summary.report(summary.tests(), context, UserTests.PASSED).brief();
    }

    @Override
    public void close() {
        guests.close();
    }
}
