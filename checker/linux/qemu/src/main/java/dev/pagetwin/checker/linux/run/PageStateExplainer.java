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
import dev.pagetwin.checker.linux.triage.timeline.InspectedKernel;
import dev.pagetwin.checker.linux.triage.timeline.StateTable;
import dev.pagetwin.checker.litmus.BreakingRun;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Runs a failing program again to read its pages after each call, for the result and its HTML report. */
public record PageStateExplainer(KernelRun run) {
    /** Leaves a known bug as it is, and a possible security bug, whose details must stay private. */
    TestResult explainBug(TestResult test, Bug bug) {
        Finding finding = bug.finding();
        if (bug.isKnown() || run.failureReporter().isWithheld(bug)) {
            return test;
        }
        // For the HTML report's replay command. If no file was written, it shows the test's name.
        Path replayFile = Objects.requireNonNullElse(test.counterexample(), Path.of(test.name()));
        TestResult withHtml =
                withHtmlReport(test, finding, run.failureReporter().cex(finding, replayFile));
        return hasBase() ? withFirstDifference(withHtml, finding, cachedTable(finding)) : withHtml;
    }

    /** Do not call this if any run of the litmus test may show a security bug. */
    TestResult explainClaim(TestResult claim, BreakingRun breaking) {
        if (!hasBase() && !run.context().html()) {
            return claim;
        }
        // The table and the HTML report need a Failure, so make one up at the last call that the claim names.
        Finding finding = new Finding(
                breaking.program(), Failure.of(Failure.Kind.WRONG_RESULT, breaking.call(), claim.message()));
        StateTable table = rerunAndRead(new Rerun(finding, breaking.callsBeforeSnapshot()));
        TestResult explained = withFirstDifference(claim, finding, table);
        if (!run.context().html()) {
            return explained;
        }
        KernelCex cex = new KernelCex(run.features().release(), run.features().pageSize(), /* replay= */ "", finding);
        String html = KernelCexPage.htmlOfBrokenClaim(cex, run.summary().patchTitle(), table);
        return explained.withHtml(() -> html);
    }

    private boolean hasBase() {
        return run.base() != null;
    }

    private static TestResult withFirstDifference(TestResult test, Finding finding, StateTable table) {
        List<String> difference = table.firstDifferenceLines();
        if (difference.isEmpty()) {
            return test;
        }
        // The difference names a call by its number, so list the calls above it.
        String calls =
                test.detail().isEmpty() ? String.join("\n", KernelCex.listingWithHeadings(finding)) : test.detail();
        return test.withDetail(calls.stripTrailing() + "\n" + String.join("\n", difference));
    }

    /** The pages are read for {@code finding}. {@code cex} shows the same failure, perhaps with source lines. */
    public TestResult withHtmlReport(TestResult test, Finding finding, KernelCex cex) {
        if (!run.context().html()) {
            return test;
        }
        StateTable table = cachedTable(finding);
        String patchTitle = run.summary().patchTitle();
        return test.withHtml(() -> KernelCexPage.html(cex, patchTitle, table));
    }

    public StateTable cachedTable(Finding finding) {
        return run.stateTables()
                .computeIfAbsent(finding, _ -> rerunAndRead(new Rerun(finding, /* callsBeforeSnapshot= */ 0)));
    }

    /** {@code callsBeforeSnapshot} is 0 unless the run has started from a VM snapshot. */
    private record Rerun(Finding finding, int callsBeforeSnapshot) {}

    private StateTable rerunAndRead(Rerun rerun) {
        run.context().progress().at("reading the pages after each call", /* steps= */ 0, /* max= */ 0);
        if (run.context().stop().shouldStop()) {
            return StateTable.unread("No page was read, since the run was interrupted.");
        }
        VmConfig testedVm = run.target().vm();
        VmConfig baseVm = run.target().base();
        Runner baseRunner = run.base();
        if (baseRunner != null && baseVm != null) {
            return readOn(InspectedKernel.of(run.runner(), testedVm), InspectedKernel.of(baseRunner, baseVm), rerun);
        }
        // The plugin needs a layout to read pages, but one would not help if its monitoring is off.
        boolean lacksLayout = testedVm.layout().equals(Layout.NONE) && testedVm.isMonitored();
        if (lacksLayout) {
            return findLayoutAndRead(testedVm, rerun);
        }
        return readOn(InspectedKernel.of(run.runner(), testedVm), /* base= */ null, rerun);
    }

    /** The plugin accepts a layout only at boot, so this finds it in the running guest, and boots a second one. */
    private StateTable findLayoutAndRead(VmConfig vm, Rerun rerun) {
        Runner withoutLayout = run.runner();
        VmConfig vmWithLayout;
        try {
            Layout layout = withoutLayout.image().cachedPerKernel(Layout.class, () -> StockLayout.read(withoutLayout));
            vmWithLayout = vm.withLayout(layout);
        } catch (Unsupported | GuestException | Runner.Crash e) {
            // Release the guest, which may have crashed, and read what can be read without a layout.
            withoutLayout.close();
            String whyNotFullyReadable = String.valueOf(e.getMessage());
            return readOn(new InspectedKernel(withoutLayout, whyNotFullyReadable), /* base= */ null, rerun);
        }
        try (Runner withLayout = new Runner(vmWithLayout)) {
            return readOn(InspectedKernel.of(withLayout, vmWithLayout), /* base= */ null, rerun);
        }
    }

    private StateTable readOn(InspectedKernel tested, @Nullable InspectedKernel base, Rerun rerun) {
        Stop stop = run.context().stop();
        return StateTable.read(rerun.finding(), rerun.callsBeforeSnapshot(), tested, base, stop);
    }
}
