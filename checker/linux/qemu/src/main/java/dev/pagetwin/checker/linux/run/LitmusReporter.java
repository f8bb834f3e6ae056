package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.report.LitmusReport;
import dev.pagetwin.checker.linux.search.PreemptionPoints;
import dev.pagetwin.checker.linux.search.litmus.IneffectiveSettings;
import dev.pagetwin.checker.linux.search.litmus.PreemptionPointFinder;
import dev.pagetwin.checker.linux.search.litmus.Sweep;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.search.state.Race;
import dev.pagetwin.checker.linux.series.coverage.SourceLookup;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.cex.KernelCexText;
import dev.pagetwin.checker.linux.triage.cex.KernelCexText.PreemptionSite;
import dev.pagetwin.checker.linux.triage.debug.Recording;
import dev.pagetwin.checker.linux.verdict.ComparisonEvidence.BehaviourChange;
import dev.pagetwin.checker.linux.verdict.FailureEvidence.BugInLitmusTest;
import dev.pagetwin.checker.linux.verdict.VerdictTable;
import dev.pagetwin.checker.litmus.BreakingRun;
import dev.pagetwin.checker.litmus.ClaimCheck;
import dev.pagetwin.checker.litmus.Litmus;
import dev.pagetwin.checker.litmus.OutcomeTable;
import dev.pagetwin.checker.litmus.UnmetClaim;
import dev.pagetwin.checker.litmus.syscall.Arg;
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
 * Turns the runs of a litmus test into test results. If any run may show a security bug of a released kernel, the
 * report must not tell which case has it.
 *
 * @param treeContext null for a kernel image
 */
record LitmusReporter(
        KernelRun run,
        UserTests.@Nullable TreeContext treeContext,
        Debugger debugger,
        Triage triage,
        OutcomeTable<Sweep> table) {

    /** {@code skippedCases} has a sentence for each group of cases that has not run. */
    void addToSummary(List<String> skippedCases) {
        KernelSummary summary = run.summary();
        if (!mustHideRunCounts()) {
            summary.addCounters(table.tested().results().statistics());
        }
        extentReport().addCaveats(summary);
        Bug newBug = triage.firstBugThatFailsRun();
        List<TestResult> unmetClaims = judgeUnmetClaims();
        addMainResult(newBug, unmetClaims, skippedCases);
        addClaimResults(unmetClaims, /* stoppedAtBug= */ newBug != null);
        boolean anyCaseWasCompared =
                table.countUncomparedCases() < test().cases().size();
        if (anyCaseWasCompared) {
            addComparison();
        }
    }

    private void addMainResult(@Nullable Bug newBug, List<TestResult> unmetClaims, List<String> skippedCases) {
        TestResult verdict = newBug == null ? verdictByOutcomes(unmetClaims) : verdictByBug(newBug);
        boolean redacted = triage.hasPossibleSecurityBug();
        List<String> detail = redacted ? redactedDetail(newBug, skippedCases) : fullDetail(newBug, skippedCases);
        TestResult result = verdict.withDetail(String.join("\n", detail));
        // If several kernels are compared, the summary shows one joint table in place of each kernel's own table.
        boolean showsOwnTable = run.summary().litmusTableDisplay().isInTestResult() && !redacted;
        run.summary().addWithDetails(showsOwnTable ? result.withOutcomes(table.forReports()) : result);
    }

    private void addClaimResults(List<TestResult> unmetClaims, boolean stoppedAtBug) {
        for (TestResult claim : unmetClaims) {
            // If the test has stopped at a bug, an outcome may be missing only because its run was never made.
            boolean mayBeDueToStop = stoppedAtBug && !claim.isNewFailure();
            if (!mayBeDueToStop) {
                run.summary().add(claim);
            }
        }
    }

    /** Each result shows a run that breaks the claim, unless that could reveal a security bug. */
    private List<TestResult> judgeUnmetClaims() {
        boolean showsCases = !triage.hasPossibleSecurityBug();
        PageStateExplainer pageStates = new PageStateExplainer(run);
        List<TestResult> results = new ArrayList<>();
        for (UnmetClaim unmet : ClaimCheck.unmetIn(table, showsCases)) {
            OpenClaim evidence = new OpenClaim(unmet);
            TestResult result = LitmusVerdicts.judge(evidence);
            BreakingRun breaking = unmet.run();
            results.add(showsCases && breaking != null ? pageStates.explainClaim(result, breaking) : result);
        }
        return results;
    }

    private TestResult verdictByOutcomes(List<TestResult> unmetClaims) {
        return LitmusVerdicts.judge(new Outcomes(
                table, unmetClaims, table.tested().results().runs(), triage.hasEndedEarly(), ModelLimits.NONE));
    }

    private TestResult verdictByBug(Bug bug) {
        List<String> listing = KernelCex.listing(bug.finding().program());
        String signature = run.failureReporter()
                .resultWithoutFile(test().name(), bug, listing)
                .signature();
        return VerdictTable.judge(new BugInLitmusTest(test().name(), bug, signature));
    }

    private List<String> fullDetail(@Nullable Bug newBug, List<String> skippedCases) {
        // This gives no lines if the table goes into the joint table of several kernels.
        List<String> lines = new ArrayList<>(run.summary().litmusTableDisplay().showOrDivert(table));
        ClaimCheck.witnessesIn(table).forEach(witness -> lines.addAll(bullet(witness)));
        extentReport()
                .describeWhatWasTested(skippedCases, settingsWithoutEffect())
                .forEach(statement -> lines.addAll(bullet(statement)));
        lines.addAll(preemptedSourceLines(newBug));
        lines.addAll(kernelLog());
        return lines;
    }

    /** Like {@link #fullDetail}, without what could reveal the case that has a possible security bug. */
    private List<String> redactedDetail(@Nullable Bug newBug, List<String> skippedCases) {
        List<String> lines = new ArrayList<>(test().questionLines());
        lines.addAll(writePrivately(table.lines()));
        List<String> whatWasTested =
                mustHideRunCounts() ? skippedCases : extentReport().describeWhatWasTested(skippedCases, List.of());
        whatWasTested.forEach(statement -> lines.addAll(bullet(statement)));
        lines.addAll(preemptedSourceLines(newBug));
        debugger.noteThatLogIsWithheld();
        return lines;
    }

    private static List<String> bullet(String sentence) {
        return Wrap.words("  - ", sentence);
    }

    private List<String> preemptedSourceLines(@Nullable Bug bug) {
        if (bug == null || run.failureReporter().isWithheld(bug)) {
            return List.of();
        }
        Finding finding = bug.finding();
        UserTests.TreeContext tree = treeContext;
        RaceSourceLines sourceLines = new RaceSourceLines(
                run.runner(), tree == null ? null : tree.kernels().sourceLookup());
        return KernelCexText.races(finding, index -> sourceLines.aroundPreemption(finding.program(), index));
    }

    /** The table lists the cases that pass, and so reveals which case has a possible security bug. */
    private List<String> writePrivately(List<String> tableLines) {
        String text = String.join("\n", tableLines) + "\n";
        Path file = run.target().privateDirectory().resolve("outcomes-" + Digest.of(text) + ".txt");
        if (tableLines.isEmpty() || !run.failureReporter().write(file, text, /* withheld= */ true)) {
            return List.of();
        }
        return List.of("  A run has a possible security bug, so the outcomes are in", "  " + file);
    }

    private List<String> settingsWithoutEffect() {
        return IneffectiveSettings.warningsFor(test(), table.tested(), run.runner());
    }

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

    /** {@code any} tries calls in a fixed order, so the number of runs would reveal which triggers a security bug. */
    private boolean mustHideRunCounts() {
        return test().hasWildcardLine() && triage.hasPossibleSecurityBug();
    }

    private LitmusReport extentReport() {
        UserTests.TreeContext tree = treeContext;
        return new LitmusReport(table, !triage.hasEndedEarly(), tree == null ? null : tree.coverage());
    }

    private Litmus test() {
        return table.test();
    }

    /**
     * Finds the source lines between which a racing call was preempted. A program gives that point only as a delay, so
     * this runs the call again, and looks up its accesses to shared memory around the delay.
     *
     * @param sourceLookup null for a kernel image, which has no debug information
     */
    private record RaceSourceLines(Runner runner, @Nullable SourceLookup sourceLookup) {
        private static final PreemptionSite UNKNOWN_LINES = new PreemptionSite("", "");

        /** On each side of a preemption. */
        private static final int MAX_ACCESSES_SEARCHED = 400;

        /**
         * The last access by mm or file system code before the preemption, and the first after it. Unknown is empty.
         */
        PreemptionSite aroundPreemption(Program program, int index) {
            SourceLookup sourceLines = sourceLookup;
            if (sourceLines == null) {
                return UNKNOWN_LINES;
            }
            // The call runs alone, but the race's second thread must exist, since creating it changes which pages are
            // free.
            Program threaded = new Program(program.setup(), Race.FIRST_RACE).followedBy(program.calls());
            PreemptionPoints points = PreemptionPointFinder.find(runner, threaded, index + Race.FIRST_RACE.size());
            int delay = program.calls().get(index).get(Arg.DELAY);
            if (points == null) {
                return UNKNOWN_LINES;
            }
            // Give up if the recording was cut short before it got past the preemption.
            if (!points.complete() && points.accesses().higherKey(delay) == null) {
                return UNKNOWN_LINES;
            }
            List<Integer> before = new ArrayList<>();
            List<Integer> after = new ArrayList<>();
            points.accesses().headMap(delay, /* inclusive= */ true).values().forEach(before::addAll);
            points.accesses().tailMap(delay, /* inclusive= */ false).values().forEach(after::addAll);
            // Both lists must start with the access that is nearest to the preemption.
            return new PreemptionSite(nearestInMm(sourceLines, before.reversed()), nearestInMm(sourceLines, after));
        }

        private static String nearestInMm(SourceLookup sourceLookup, List<Integer> accesses) {
            return sourceLookup.firstPlaceInMmOrFs(
                    accesses.stream().distinct().limit(MAX_ACCESSES_SEARCHED).toList());
        }
    }
}
