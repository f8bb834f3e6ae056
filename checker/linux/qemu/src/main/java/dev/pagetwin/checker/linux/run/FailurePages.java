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
 * Shows what happened to the memory pages in a failing test program. It runs the program again, reads the PTEs, folios
 * and swap slots after each call into a {@link StateTable}, and adds two things to the test result:
 *
 * <ul>
 *   <li>the first difference from the base (the kernel without the patch), as text;
 *   <li>if the user wants HTML, a report with the whole table.
 * </ul>
 */
public record FailurePages(KernelRun run) {
    /**
     * Adds the pages to the result of a bug. The result is left as it is for a known bug, and for a possible security
     * bug, whose details are withheld. The verdict never changes.
     */
    TestResult withPageStates(TestResult test, Bug bug) {
        Finding finding = bug.finding();
        if (bug.isKnown() || run.failureReporter().forBug(bug).isWithheld(finding)) {
            return test;
        }
        Path file = Objects.requireNonNullElse(test.counterexample(), Path.of(test.name()));
        TestResult withPage =
                withHtmlReport(test, finding, run.failureReporter().cex(finding, file));
        return run.base() == null ? withPage : withDifference(withPage, finding, table(finding));
    }

    /**
     * Adds the pages to the result of a litmus test's claim (an outcome that must or must not occur), from a run that
     * breaks the claim. The caller ensures that no run of the test may show a security bug.
     */
    TestResult explainClaim(TestResult claim, BreakingRun breaking) {
        if (run.base() == null && !run.context().html()) {
            return claim;
        }
        // A broken claim is no failure of an oracle, so make up a failure at its call for the table and the report.
        Finding finding = new Finding(
                breaking.program(), Failure.of(Failure.Kind.WRONG_RESULT, breaking.call(), claim.message()));
        StateTable table = read(finding, breaking.callsBeforeSnapshot());
        TestResult explained = withDifference(claim, finding, table);
        if (!run.context().html()) {
            return explained;
        }
        KernelCex cex = new KernelCex(run.features().release(), run.features().pageSize(), /* replay= */ "", finding);
        String page = KernelCexPage.ofClaim(cex, run.summary().patch(), table);
        return explained.withHtml(() -> page);
    }

    /** Appends the first difference between the two kernels' pages, if any, to the details of a result. */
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
     * Gives a result its HTML report, if the user wants one. The report shows {@code cex}, which describes the same
     * failure as {@code finding}, but may have more details such as source lines.
     */
    public TestResult withHtmlReport(TestResult test, Finding finding, KernelCex cex) {
        if (!run.context().html()) {
            return test;
        }
        StateTable table = table(finding);
        String patch = run.summary().patch();
        return test.withHtml(() -> KernelCexPage.html(cex, patch, table));
    }

    /** Returns the pages after each call of a failure. They are read once, and then cached in the run. */
    public StateTable table(Finding finding) {
        return run.stateTables().computeIfAbsent(finding, unused -> read(finding, /* savedAfter= */ 0));
    }

    /** Runs the program of a failure, and reads its pages on the tested kernel and, if there is one, on the base. */
    private StateTable read(Finding finding, int savedAfter) {
        run.context().progress().at("reading the pages after each call", /* steps= */ 0, /* max= */ 0);
        VmConfig vm = run.target().vm();
        VmConfig baseVm = run.target().base();
        Runner base = run.base();
        Stop stop = run.context().stop();
        if (stop.shouldStop()) {
            return StateTable.unread("No page was read, since the run was interrupted.");
        }
        if (base != null && baseVm != null) {
            return StateTable.read(
                    finding, savedAfter, ShownKernel.of(run.runner(), vm), ShownKernel.of(base, baseVm), stop);
        }
        boolean needsLayout = vm.layout().equals(Layout.NONE) && vm.isMonitored();
        return needsLayout
                ? readStockKernel(finding, savedAfter, vm, stop)
                : StateTable.read(finding, savedAfter, ShownKernel.of(run.runner(), vm), /* base= */ null, stop);
    }

    /**
     * Reads the pages of a kernel that we have not built. To find pages, our QEMU plugin needs the layout of the
     * kernel's structures, and takes it only at boot. So this reads the layout from the running kernel, and then boots
     * a second guest with it.
     */
    private StateTable readStockKernel(Finding finding, int savedAfter, VmConfig vm, Stop stop) {
        Runner withoutLayout = run.runner();
        VmConfig vmWithLayout;
        try {
            vmWithLayout = vm.withLayout(
                    withoutLayout.image().remembered(Layout.class, () -> StockLayout.read(withoutLayout)));
        } catch (Unsupported | GuestException | Runner.Crash e) {
            // The layout cannot be read. Release the guest, which may have crashed, and read the pages without a
            // layout. The table then gives the reason.
            withoutLayout.close();
            return StateTable.read(
                    finding,
                    savedAfter,
                    new ShownKernel(withoutLayout, String.valueOf(e.getMessage())),
                    /* base= */ null,
                    stop);
        }
        try (Runner runner = new Runner(vmWithLayout)) {
            return StateTable.read(finding, savedAfter, ShownKernel.of(runner, vmWithLayout), /* base= */ null, stop);
        }
    }
}
