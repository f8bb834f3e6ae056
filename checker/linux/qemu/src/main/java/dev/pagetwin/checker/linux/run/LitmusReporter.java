package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.report.LitmusReport;
import dev.pagetwin.checker.linux.run.race.RaceSourceLines;
import dev.pagetwin.checker.linux.search.litmus.IneffectiveSettings;
import dev.pagetwin.checker.linux.search.litmus.Sweep;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.cex.KernelCexText;
import dev.pagetwin.checker.linux.triage.debug.Recording;
import dev.pagetwin.checker.linux.verdict.ComparisonEvidence.BehaviourChange;
import dev.pagetwin.checker.linux.verdict.FailureEvidence.BugInLitmusTest;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import dev.pagetwin.checker.litmus.BreakingRun;
import dev.pagetwin.checker.litmus.ClaimCheck;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.OutcomeTable;
import dev.pagetwin.checker.litmus.UnmetClaim;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.verdict.LitmusVerdicts;
import dev.pagetwin.checker.litmus.verdict.ModelLimits;
import dev.pagetwin.checker.litmus.verdict.OpenClaim;
import dev.pagetwin.checker.litmus.verdict.Outcomes;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Turns the runs of a litmus test into test results, after {@link LitmusRun} has made them. A litmus test is a short
 * list of system calls. It has a <em>case</em> for each choice of its parameters, and the values that a run observes
 * are its <em>outcome</em>. This class adds to the summary:
 *
 * <ol>
 *   <li>one result with the table of outcomes and the kernel log;
 *   <li>one result for each unmet claim, where a claim says that an outcome must or must not occur; and
 *   <li>one result if the patch changes the outcomes.
 * </ol>
 *
 * <p>If any run may show a security bug of a released kernel, the report must not tell which case has it. The table
 * then goes to a private file, and other details are left out.
 *
 * @param treeContext the kernels that were built for {@code --tree}; null for a kernel image
 * @param triage holds the kernel failures that the runs have met, and knows which of them are new bugs
 * @param table the outcomes on the kernel under test, and on the kernel without the patch if there is one
 */
record LitmusReporter(
        KernelRun run,
        UserTests.@Nullable TreeContext treeContext,
        Debugger debugger,
        Triage triage,
        OutcomeTable<Sweep> table) {

    /** Adds the test's results. {@code skippedCases} has a sentence for each group of cases that has not run. */
    void addToSummary(List<String> skippedCases) {
        KernelSummary summary = run.summary();
        if (!mustHideRunCounts()) {
            summary.addCounters(table.tested().results().statistics());
        }
        report().addCaveats(summary);
        Bug bug = triage.firstNewBug();
        List<TestResult> unmetClaims = judgeUnmetClaims();
        TestResult verdict = bug == null ? verdictByOutcomes(unmetClaims) : verdictByBug(bug);
        TestResult detailed = verdict.withDetail(String.join("\n", detail(bug, skippedCases)));
        // If several kernels are compared, the summary shows one joint table in place of each kernel's own table.
        boolean attachesTable = summary.litmusTableDisplay().isInTestResult() && !triage.hasPossibleSecurityBug();
        summary.addWithDetails(attachesTable ? detailed.withOutcomes(table.forReports()) : detailed);
        // A new bug ends the runs early. An outcome that must occur may then be missing only because its run was never
        // made. So after a new bug, report only the claims that have definitely failed.
        for (TestResult claim : unmetClaims) {
            if (bug == null || claim.isNewFailure()) {
                summary.add(claim);
            }
        }
        boolean anyCaseWasCompared =
                table.countUncomparedCases() < test().cases().size();
        if (anyCaseWasCompared) {
            addComparison();
        }
    }

    /**
     * Returns a result for each unmet claim. The result shows a run that breaks the claim, unless that could reveal a
     * security bug.
     */
    private List<TestResult> judgeUnmetClaims() {
        boolean showsCases = !triage.hasPossibleSecurityBug();
        PageStateExplainer pageStates = new PageStateExplainer(run);
        List<TestResult> results = new ArrayList<>();
        for (UnmetClaim unmet : ClaimCheck.unmetIn(table, showsCases)) {
            TestResult result = LitmusVerdicts.judge(new OpenClaim(unmet));
            BreakingRun breaking = unmet.run();
            results.add(showsCases && breaking != null ? pageStates.explainClaim(result, breaking) : result);
        }
        return results;
    }

    /** The result of a test whose runs have met no new bug. */
    private TestResult verdictByOutcomes(List<TestResult> unmetClaims) {
        return LitmusVerdicts.judge(new Outcomes(
                table,
                unmetClaims,
                table.tested().results().runs(),
                triage.hasEndedEarly(),
                ModelLimits.NONE));
    }

    /** The failed result of a test in which a run has met a new bug. */
    private TestResult verdictByBug(Bug bug) {
        String signature =
                run.failureReporter().resultWithoutFile(test().name(), bug).signature();
        return VerdictTable.judge(new BugInLitmusTest(test().name(), bug, signature));
    }

    /**
     * The lines below the test's verdict: the outcomes, what was tested, the races of a new bug, and the kernel log.
     */
    private List<String> detail(@Nullable Bug bug, List<String> skippedCases) {
        List<String> lines = new ArrayList<>();
        if (triage.hasPossibleSecurityBug()) {
            lines.addAll(test().questionLines());
            lines.addAll(writePrivately(table.lines()));
        } else {
            lines.addAll(run.summary().litmusTableDisplay().showOrDivert(table));
            // A witness describes a run that had an outcome that the test says must occur.
            ClaimCheck.witnessesIn(table).forEach(witness -> lines.addAll(Wrap.words("  - ", witness)));
        }
        List<String> whatWasTested =
                mustHideRunCounts() ? skippedCases : report().describeWhatWasTested(skippedCases, ineffectiveSettings());
        for (String statement : whatWasTested) {
            lines.addAll(Wrap.words("  - ", statement));
        }
        if (bug != null && !run.failureReporter().isWithheld(bug)) {
            // For each race in the failing program, show the source lines at which the kernel was preempted.
            Finding finding = bug.finding();
            UserTests.TreeContext tree = treeContext;
            RaceSourceLines sourceLines = new RaceSourceLines(
                    run.runner(), tree == null ? null : tree.kernels().sourceLookup());
            lines.addAll(KernelCexText.races(finding, index -> sourceLines.aroundPreemption(finding.program(), index)));
        }
        if (triage.hasPossibleSecurityBug()) {
            debugger.noteThatLogIsWithheld();
        } else {
            lines.addAll(kernelLog());
        }
        return lines;
    }

    /**
     * Writes the table to a private file, and returns the lines that point to it. The table lists the cases that pass,
     * and so reveals which case has a possible security bug.
     */
    private List<String> writePrivately(List<String> tableLines) {
        String text = String.join("\n", tableLines) + "\n";
        Path file = run.target().privateDirectory().resolve("outcomes-" + Digest.of(text) + ".txt");
        if (tableLines.isEmpty() || !run.failureReporter().write(file, text, /* withheld= */ true)) {
            return List.of();
        }
        return List.of("  A run has a possible security bug, so the outcomes are in", "  " + file);
    }

    /**
     * Notes on the settings of the test that had no effect. They are left out if a run has a possible security bug,
     * since the cases that they name could give away which case has it.
     */
    private List<String> ineffectiveSettings() {
        return triage.hasPossibleSecurityBug()
                ? List.of()
                : IneffectiveSettings.warningsFor(test(), table.tested(), run.runner());
    }

    /** The kernel log of one run for each outcome. */
    private List<String> kernelLog() {
        List<Recording> recordings = new ArrayList<>();
        for (Program example : table.firstProgramOfEachOutcome()) {
            if (run.context().stop().shouldStop()) {
                return List.of();
            }
            recordings.add(debugger.record(List.of(example)));
        }
        return Recording.messagesOf(recordings);
    }

    /** Reports whether the patched and the unpatched kernel have different outcomes. */
    private void addComparison() {
        UserTests.TreeContext tree = treeContext;
        boolean changeFailsRun = tree != null && tree.kernels().noFunctionalChange();
        String change = table.describeDifferences();
        List<TestResult> changes = new ArrayList<>();
        if (!change.isEmpty()) {
            changes.add(VerdictTable.judge(new BehaviourChange(
                    "behaviour of " + test().name(),
                    test().name() + ": " + change,
                    "behaviour change in " + test().fileName(),
                    changeFailsRun)));
        }
        run.summary().addComparison(changes, changeFailsRun);
    }

    /**
     * Whether the numbers of runs must be left out. A test can have the wildcard line {@code any}, which tries every
     * system call in a fixed order. If such a test stops at a possible security bug, the number of runs would reveal
     * which call triggers the bug.
     */
    private boolean mustHideRunCounts() {
        return test().hasAnyLine() && triage.hasPossibleSecurityBug();
    }

    private LitmusReport report() {
        UserTests.TreeContext tree = treeContext;
        return new LitmusReport(table, !triage.hasEndedEarly(), tree == null ? null : tree.coverage());
    }

    private Litmus test() {
        return table.test();
    }
}
