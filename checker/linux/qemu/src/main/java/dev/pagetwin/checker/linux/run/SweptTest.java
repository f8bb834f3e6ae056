package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.report.LitmusReport;
import dev.pagetwin.checker.linux.search.PreemptionPoints;
import dev.pagetwin.checker.linux.search.litmus.IdleSettings;
import dev.pagetwin.checker.linux.search.litmus.Sweep;
import dev.pagetwin.checker.linux.search.state.Race;
import dev.pagetwin.checker.linux.series.coverage.Stacks;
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
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.verdict.LitmusEvidence;
import dev.pagetwin.checker.litmus.verdict.LitmusEvidence.OpenClaim;
import dev.pagetwin.checker.litmus.verdict.LitmusEvidence.Outcomes;
import dev.pagetwin.checker.litmus.verdict.LitmusVerdicts;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Turns the outcomes of a litmus test into test results, after {@link LitmusRun} has run all its cases. There is one
 * result with the table of outcomes, one for each claim of the test that was not met (a claim says that an outcome must
 * or must not occur), and one if the patch changes the outcomes. Some programs are run again, for their kernel log and
 * for the source lines at which a race switches threads.
 *
 * <p>If any run may show a security bug of a released kernel, the report must not tell which case has it. The table
 * then goes to a private file, and other details are left out.
 *
 * @param built the kernels of {@code --tree}; null for a kernel image
 * @param triage holds the failures of the runs
 * @param table the outcomes on the kernel under test, and on the kernel without the patch if there is one
 */
record SweptTest(
        KernelRun run, UserTests.@Nullable Built built, Debugger debugger, Triage triage, OutcomeTable<Sweep> table) {
    /** The source lines before and after a preemption, if neither is known. */
    private static final List<String> UNKNOWN_LINES = List.of("", "");

    /** How many memory accesses on either side of a preemption are searched for an access in mm's own code. */
    private static final int ACCESSES_NEAR = 400;

    /** Adds the test's results. {@code skipped} says which cases have not run. */
    void addToSummary(List<String> skipped) {
        KernelSummary summary = run.summary();
        if (!hidesCounts()) {
            summary.addCounters(table.tested().results().statistics());
        }
        report().addCaveats(summary);
        Bug bug = triage.newBug();
        List<TestResult> claims = judgeUnmetClaims();
        TestResult verdict = bug == null ? verdictByOutcomes(claims) : verdictByBug(bug);
        TestResult detailed = verdict.withDetail(String.join("\n", detail(bug, skipped)));
        boolean attachesTable = summary.showsTables() && !triage.withholdsAny();
        summary.show(attachesTable ? detailed.withOutcomes(table.forReports()) : detailed);
        // A new bug ends the runs early, so after a new bug only the claims that have definitely failed are reported.
        for (TestResult claim : claims) {
            if (bug == null || claim.isNewFailure()) {
                summary.add(claim);
            }
        }
        boolean anyCaseWasCompared = table.uncompared() < test().cases().size();
        if (anyCaseWasCompared) {
            addComparison();
        }
    }

    /** Returns a result for each unmet claim, with a run that breaks it unless that could reveal a security bug. */
    private List<TestResult> judgeUnmetClaims() {
        boolean showsCases = !triage.withholdsAny();
        FailurePages pages = new FailurePages(run);
        List<TestResult> results = new ArrayList<>();
        for (UnmetClaim unmet : ClaimCheck.unmetIn(table, showsCases)) {
            TestResult result = LitmusVerdicts.judge(new OpenClaim(unmet));
            BreakingRun breaking = unmet.run();
            results.add(showsCases && breaking != null ? pages.explainClaim(result, breaking) : result);
        }
        return results;
    }

    /**
     * Whether the numbers of runs must be left out. A line {@code any} in a test stands for every call, in a fixed
     * order. So the number of runs before a possible security bug would tell which call has it.
     */
    private boolean hidesCounts() {
        return test().hasAny() && triage.withholdsAny();
    }

    private LitmusReport report() {
        UserTests.Built tree = built;
        return new LitmusReport(table, !triage.endedEarly(), tree == null ? null : tree.coverage());
    }

    private Litmus test() {
        return table.test();
    }

    /** The failed result of a test in which a run has met a new bug. */
    private TestResult verdictByBug(Bug bug) {
        String signature = run.failures().replayed(test().name(), bug).signature();
        return VerdictTable.judge(new BugInLitmusTest(test().name(), bug, signature));
    }

    /** Reports whether the patched and the unpatched kernel have different outcomes. */
    private void addComparison() {
        UserTests.Built tree = built;
        boolean strict = tree != null && tree.kernels().noFunctionalChange();
        String change = table.change();
        List<TestResult> changes = new ArrayList<>();
        if (!change.isEmpty()) {
            changes.add(VerdictTable.judge(new BehaviourChange(
                    "behaviour of " + test().name(),
                    test().name() + ": " + change,
                    "behaviour change in " + test().fileName(),
                    strict)));
        }
        run.summary().addComparison(changes, strict);
    }

    /**
     * The lines below the test's verdict: the outcomes, what was tested, the races of a new bug, and the kernel log.
     */
    private List<String> detail(@Nullable Bug bug, List<String> skipped) {
        List<String> lines = new ArrayList<>();
        if (triage.withholdsAny()) {
            lines.addAll(test().questionLines());
            lines.addAll(writePrivately(table.lines()));
        } else {
            lines.addAll(run.summary().present(table));
            ClaimCheck.witnessesIn(table).forEach(witness -> lines.addAll(Wrap.words("  - ", witness)));
        }
        List<String> whatWasTested = hidesCounts() ? skipped : report().extent(skipped, ineffectiveSettings());
        for (String statement : whatWasTested) {
            lines.addAll(Wrap.words("  - ", statement));
        }
        if (bug != null && !run.failures().of(bug).withheld(bug.finding())) {
            Finding finding = bug.finding();
            lines.addAll(KernelCexText.races(finding, index -> accessesAroundSwitch(finding.program(), index)));
        }
        if (triage.withholdsAny()) {
            debugger.noteWithheld();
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
        if (tableLines.isEmpty() || !run.failures().write(file, text, /* withheld= */ true)) {
            return List.of();
        }
        return List.of("  A run has a possible security bug, so the outcomes are in", "  " + file);
    }

    /**
     * Notes on the settings of the test that had no effect. They are left out if a run has a possible security bug,
     * since the cases that they name could give away which case has it.
     */
    private List<String> ineffectiveSettings() {
        return triage.withholdsAny() ? List.of() : IdleSettings.of(test(), table.tested(), run.runner());
    }

    /** The kernel log of one run for each outcome. */
    private List<String> kernelLog() {
        List<Recording> recordings = new ArrayList<>();
        for (Program example : table.examples()) {
            if (run.context().stop().shouldStop()) {
                return List.of();
            }
            recordings.add(debugger.record(List.of(example)));
        }
        return Recording.messagesOf(recordings);
    }

    /**
     * For the racing call at {@code index}, returns two source lines: its last access to shared memory before it is
     * preempted, and its first one afterwards. An unknown line is empty.
     */
    private List<String> accessesAroundSwitch(Program program, int index) {
        UserTests.Built tree = built;
        if (tree == null) {
            return UNKNOWN_LINES;
        }
        // The accesses are recorded while the call runs alone. The racing thread must exist in that run too, since
        // creating it changes which pages are free. Race.FIRST_RACE has the calls that create it.
        Program threaded = new Program(program.setup(), Race.FIRST_RACE).then(program.calls());
        PreemptionPoints points = PreemptionPoints.of(run.runner(), threaded, index + Race.FIRST_RACE.size());
        int delay = program.calls().get(index).get(Arg.DELAY);
        if (points == null) {
            return UNKNOWN_LINES;
        }
        // The accesses are keyed by the delay at which they happen. The recording may have ended before the delay of
        // this race.
        if (!points.complete() && points.accesses().higherKey(delay) == null) {
            return UNKNOWN_LINES;
        }
        List<Integer> before = new ArrayList<>();
        List<Integer> after = new ArrayList<>();
        points.accesses().headMap(delay, /* inclusive= */ true).values().forEach(before::addAll);
        points.accesses().tailMap(delay, /* inclusive= */ false).values().forEach(after::addAll);
        // Both lists must start with the access that is nearest to the preemption.
        Collections.reverse(before);
        Stacks stacks = tree.kernels().stacks();
        return List.of(nearestInMm(stacks, before), nearestInMm(stacks, after));
    }

    private static String nearestInMm(Stacks stacks, List<Integer> accesses) {
        return stacks.firstPlaceInMmOrFs(
                accesses.stream().distinct().limit(ACCESSES_NEAR).toList());
    }

    /** The result of a test whose runs have met no new bug. */
    private TestResult verdictByOutcomes(List<TestResult> unmetClaims) {
        return LitmusVerdicts.judge(new Outcomes(
                table,
                unmetClaims,
                table.tested().results().runs(),
                triage.endedEarly(),
                LitmusEvidence.ModelLimits.NONE));
    }
}
