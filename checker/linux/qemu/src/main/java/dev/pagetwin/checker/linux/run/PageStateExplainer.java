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

/**
 * Shows what happened to the memory pages in a failing test program. It runs the program again, and after each system
 * call reads the PTEs, folios and swap slots into a {@link StateTable}. Then it adds two things to the test result:
 *
 * <ul>
 *   <li>the first difference from the base (the kernel without the patch), as text;
 *   <li>if the user wants HTML, a report with the whole table.
 * </ul>
 */
public record PageStateExplainer(KernelRun run) {
    /**
     * Adds the page states to the result of a bug, without changing whether it passes. The result is left as it is for
     * a known bug, and for a possible security bug, whose details must stay private.
     */
    TestResult explainBug(TestResult test, Bug bug) {
        Finding finding = bug.finding();
        if (bug.isKnown() || run.failureReporter().isWithheld(bug)) {
            return test;
        }
        // The HTML report has a command that replays this file. If no file was written, it shows the test's name.
        Path replayFile = Objects.requireNonNullElse(test.counterexample(), Path.of(test.name()));
        TestResult withHtml =
                withHtmlReport(test, finding, run.failureReporter().cex(finding, replayFile));
        return hasBase() ? withFirstDifference(withHtml, finding, cachedTable(finding)) : withHtml;
    }

    /**
     * Adds the page states to the result of a broken claim. A claim is a line of a litmus test that says which outcomes
     * must or must not occur. Do not call this if any run of that test may show a security bug.
     *
     * @param breaking a run of the test that breaks the claim
     */
    TestResult explainClaim(TestResult claim, BreakingRun breaking) {
        if (!hasBase() && !run.context().html()) {
            return claim;
        }
        // The table and the HTML report need a Failure, and a broken claim has none. So make one up, at the last call
        // that the claim names.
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

    /** Appends the first difference between the two kernels' pages, if any, to the details of a result. */
    private static TestResult withFirstDifference(TestResult test, Finding finding, StateTable table) {
        List<String> difference = table.firstDifferenceLines();
        if (difference.isEmpty()) {
            return test;
        }
        // The difference names a call by its number. So list the calls above it, if the result has no details yet.
        String calls =
                test.detail().isEmpty() ? String.join("\n", KernelCex.listingWithHeadings(finding)) : test.detail();
        return test.withDetail(calls.stripTrailing() + "\n" + String.join("\n", difference));
    }

    /**
     * Gives a result its HTML report, if the user wants one.
     *
     * @param finding the failure and its program, whose page states are read
     * @param cex the counterexample that the report shows: the same failure, perhaps with details such as source lines
     */
    public TestResult withHtmlReport(TestResult test, Finding finding, KernelCex cex) {
        if (!run.context().html()) {
            return test;
        }
        StateTable table = cachedTable(finding);
        String patchTitle = run.summary().patchTitle();
        return test.withHtml(() -> KernelCexPage.html(cex, patchTitle, table));
    }

    /** Returns the pages after each call of a failure. They are read once, and then cached in the run. */
    public StateTable cachedTable(Finding finding) {
        return run.stateTables()
                .computeIfAbsent(finding, _ -> rerunAndRead(new Rerun(finding, /* callsBeforeSnapshot= */ 0)));
    }

    /**
     * A failing run that is to be repeated.
     *
     * @param callsBeforeSnapshot if the run has started from a VM snapshot, how many of the program's calls were made
     *     before the snapshot was taken; otherwise 0
     */
    private record Rerun(Finding finding, int callsBeforeSnapshot) {}

    /** Runs the program again, and reads its pages on the tested kernel and, if there is one, on the base. */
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
        // Our QEMU plugin needs the layout of the kernel's structs to read pages. If its monitoring is turned off, a
        // layout would not help.
        boolean lacksLayout = testedVm.layout().equals(Layout.NONE) && testedVm.isMonitored();
        if (lacksLayout) {
            return findLayoutAndRead(testedVm, rerun);
        }
        return readOn(InspectedKernel.of(run.runner(), testedVm), /* base= */ null, rerun);
    }

    /**
     * Reads the pages of a kernel that we have not built, so that the layout of its structs is unknown. The QEMU plugin
     * accepts a layout only at boot. So this works out the layout from the running guest, and then boots a second guest
     * with that layout.
     */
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
