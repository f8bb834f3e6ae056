package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.guest.vm.GuestException;
import dev.pagetwin.checker.linux.guest.vm.Layout;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.conform.StockLayout;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.report.KernelCexPage;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.timeline.ShownKernel;
import dev.pagetwin.checker.linux.triage.timeline.StateTable;
import dev.pagetwin.checker.litmus.BreakingRun;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;

/**
 * Adds to a failure the state of its pages: the first difference from the base, and the HTML report with the whole
 * table.
 */
public record FailurePages(KernelRun run) {
    /** Explains the result of a bug, unless that is known or withheld. The verdict stays as it is. */
    TestResult explain(TestResult test, Bug bug) {
        Finding finding = bug.finding();
        if (bug.known() || run.failures().of(bug).withheld(finding)) {
            return test;
        }
        Path file = Objects.requireNonNullElse(test.counterexample(), Path.of(test.name()));
        TestResult withPage = withPage(test, finding, run.failures().cex(finding, file));
        return run.base() == null ? withPage : withDifference(withPage, finding, table(finding));
    }

    /** Explains a claim of a litmus test by a run that breaks it. No run of the test may be withheld. */
    TestResult explainClaim(TestResult claim, BreakingRun breaking) {
        if (run.base() == null && !run.context().html()) {
            return claim;
        }
        Finding finding = new Finding(
                breaking.program(), Failure.of(Failure.Kind.WRONG_RESULT, breaking.call(), claim.message()));
        StateTable table = read(finding, breaking.savedAfter());
        TestResult explained = withDifference(claim, finding, table);
        if (!run.context().html()) {
            return explained;
        }
        KernelCex cex = new KernelCex(run.features().release(), run.features().pageSize(), "", finding);
        String page = KernelCexPage.ofClaim(cex, run.summary().patch(), table);
        return explained.withHtml(() -> page);
    }

    private static TestResult withDifference(TestResult test, Finding finding, StateTable table) {
        List<String> difference = table.firstDifferenceLines();
        if (difference.isEmpty()) {
            return test;
        }
        // The difference names a call by its number, so the calls must stand above it.
        String calls =
                test.detail().isEmpty() ? String.join("\n", KernelCex.listingWithHeadings(finding)) : test.detail();
        return test.withDetail(calls.stripTrailing() + "\n" + String.join("\n", difference));
    }

    /**
     * Gives a result its HTML report, if the user wants one. The counterexample may have more details than the finding.
     */
    public TestResult withPage(TestResult test, Finding finding, KernelCex cex) {
        if (!run.context().html()) {
            return test;
        }
        StateTable table = table(finding);
        String patch = run.summary().patch();
        return test.withHtml(() -> KernelCexPage.html(cex, patch, table));
    }

    /** The pages of a failure that is not withheld, which are read only once. */
    public StateTable table(Finding finding) {
        return run.tables().computeIfAbsent(finding, unused -> read(finding, /* savedAfter= */ 0));
    }

    private StateTable read(Finding finding, int savedAfter) {
        run.context().progress().at("reading the pages after each call", 0, 0);
        VmConfig vm = run.target().vm();
        VmConfig baseVm = run.target().base();
        Runner base = run.base();
        Stop stop = run.context().stop();
        if (stop.requested()) {
            return StateTable.unread("No page was read, since the run was interrupted.");
        }
        if (base != null && baseVm != null) {
            return StateTable.read(
                    finding, savedAfter, ShownKernel.of(run.runner(), vm), ShownKernel.of(base, baseVm), stop);
        }
        return vm.layout().equals(Layout.NONE) && vm.monitored()
                ? readStockKernel(finding, savedAfter, vm, stop)
                : StateTable.read(finding, savedAfter, ShownKernel.of(run.runner(), vm), null, stop);
    }

    /**
     * The plugin gets a layout only at boot, and that of a stock kernel comes from the running kernel. So this needs
     * another guest.
     */
    private StateTable readStockKernel(Finding finding, int savedAfter, VmConfig vm, Stop stop) {
        Runner plain = run.runner();
        VmConfig readable;
        try {
            readable = vm.withLayout(plain.image().remembered(Layout.class, () -> StockLayout.read(plain)));
        } catch (Unsupported | GuestException | Runner.Crash e) {
            plain.close();
            return StateTable.read(
                    finding, savedAfter, new ShownKernel(plain, String.valueOf(e.getMessage())), null, stop);
        }
        try (Runner runner = new Runner(readable)) {
            return StateTable.read(finding, savedAfter, ShownKernel.of(runner, readable), null, stop);
        }
    }
}
