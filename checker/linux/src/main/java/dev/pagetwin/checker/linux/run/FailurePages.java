package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.cex.KernelCex;
import dev.pagetwin.checker.linux.conform.StockLayout;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.report.KernelCexPage;
import dev.pagetwin.checker.linux.timeline.ShownKernel;
import dev.pagetwin.checker.linux.timeline.StateTable;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.Finding;
import dev.pagetwin.checker.linux.vm.GuestException;
import dev.pagetwin.checker.linux.vm.Layout;
import dev.pagetwin.checker.linux.vm.VmConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;

/** Adds to a failure the state of its pages: the first difference from the base, and the HTML report with the whole table. */
record FailurePages(KernelRun run) {
    /** Explains the result of a bug, unless that is known or withheld. The verdict stays as it is. */
    TestResult explain(TestResult test, Bug bug) {
        Finding finding = bug.finding();
        if (bug.known() || run.failures().of(bug).withheld(finding)) {
            return test;
        }
        Path file = Objects.requireNonNullElse(test.counterexample(), Path.of(test.name()));
        TestResult withPage = withPage(test, finding, run.failures().cex(finding, file));
        List<String> difference =
                run.base() == null ? List.of() : table(finding).firstDifferenceLines();
        if (difference.isEmpty()) {
            return withPage;
        }
        return withPage.withDetail(test.detail().stripTrailing() + "\n" + String.join("\n", difference));
    }

    /** Gives a result its HTML report, if the user wants one. The counterexample may have more details than the finding. */
    TestResult withPage(TestResult test, Finding finding, KernelCex cex) {
        if (!run.context().html()) {
            return test;
        }
        StateTable table = table(finding);
        String patch = run.summary().patch();
        return test.withHtml(() -> KernelCexPage.html(cex, patch, table));
    }

    private StateTable table(Finding finding) {
        return run.tables().computeIfAbsent(finding, this::read);
    }

    private StateTable read(Finding finding) {
        run.context().progress().at("reading the pages after each call", 0, 0);
        VmConfig vm = run.target().vm();
        VmConfig baseVm = run.target().base();
        Runner base = run.base();
        Stop stop = run.context().stop();
        if (stop.requested()) {
            return StateTable.unread("No page was read, since the run was interrupted.");
        }
        if (base != null && baseVm != null) {
            return StateTable.read(finding, ShownKernel.of(run.runner(), vm), ShownKernel.of(base, baseVm), stop);
        }
        return vm.layout().equals(Layout.NONE) && vm.monitored()
                ? readStockKernel(finding, vm, stop)
                : StateTable.read(finding, ShownKernel.of(run.runner(), vm), null, stop);
    }

    /** The plugin gets a layout only at boot, and that of a stock kernel comes from the running kernel. So this needs another guest. */
    private StateTable readStockKernel(Finding finding, VmConfig vm, Stop stop) {
        Runner plain = run.runner();
        VmConfig readable;
        try {
            readable = vm.withLayout(plain.image().remembered(Layout.class, () -> StockLayout.read(plain)));
        } catch (Unsupported | GuestException | Runner.Crash e) {
            plain.close();
            return StateTable.read(finding, new ShownKernel(plain, String.valueOf(e.getMessage())), null, stop);
        }
        try (Runner runner = new Runner(readable)) {
            return StateTable.read(finding, ShownKernel.of(runner, readable), null, stop);
        }
    }
}
