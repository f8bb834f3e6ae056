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
 * Collects the results of a litmus test after its sweeps, and makes the further runs that explain them.
 *
 * @param built null for a kernel image
 */
record SweptTest(
        KernelRun run, UserTests.@Nullable Built built, Debugger debugger, Triage triage, OutcomeTable<Sweep> table) {
    /** How many accesses on either side of a switch are searched for one in mm's own code. */
    private static final int ACCESSES_NEAR = 400;

    /** Adds the test's results. {@code skipped} says which cases have not run. */
    void addToSummary(List<String> skipped) {
        KernelSummary summary = run.summary();
        if (!hidesCounts()) {
            summary.counted(table.tested().results().statistics());
        }
        report().addCaveats(summary);
        Bug bug = triage.newBug();
        List<TestResult> claims = openClaims();
        TestResult verdict = bug == null
                ? LitmusVerdicts.judge(new Outcomes(
                        table,
                        claims,
                        table.tested().results().runs(),
                        triage.endedEarly(),
                        LitmusEvidence.ModelLimits.NONE))
                : verdictByBug(bug);
        TestResult detailed = verdict.withDetail(String.join("\n", detail(bug, skipped)));
        summary.show(
                summary.showsTables() && !triage.withholdsAny() ? detailed.withOutcomes(table.forReports()) : detailed);
        for (TestResult claim : claims) {
            if (bug == null || claim.isNewFailure()) {
                summary.add(claim);
            }
        }
        if (table.uncompared() < test().cases().size()) {
            addComparison();
        }
    }

    /** A broken claim is explained by a run, unless that could give a possible security bug away. */
    private List<TestResult> openClaims() {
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
     * The choices of {@code any} run in a fixed order, so the number of runs would tell which has a possible security
     * bug.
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

    private TestResult verdictByBug(Bug bug) {
        String signature = run.failures().replayed(test().name(), bug).signature();
        return VerdictTable.judge(new BugInLitmusTest(test().name(), bug, signature));
    }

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
        run.summary().compared(changes, strict);
    }

    private List<String> detail(@Nullable Bug bug, List<String> skipped) {
        List<String> lines = new ArrayList<>();
        if (triage.withholdsAny()) {
            lines.addAll(test().questionLines());
            lines.addAll(withhold(table.lines()));
        } else {
            lines.addAll(run.summary().present(table));
            ClaimCheck.witnessesIn(table).forEach(witness -> lines.addAll(Wrap.words("  - ", witness)));
        }
        for (String statement : hidesCounts() ? skipped : report().extent(skipped, idleSettings())) {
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
     * Writes the table to a private file. It names the calls and the cases that pass, and so the case with a possible
     * security bug.
     */
    private List<String> withhold(List<String> tableLines) {
        String text = String.join("\n", tableLines) + "\n";
        Path file = run.target().privateDirectory().resolve("outcomes-" + Digest.of(text) + ".txt");
        if (tableLines.isEmpty() || !run.failures().write(file, text, /* withheld= */ true)) {
            return List.of();
        }
        return List.of("  A run has a possible security bug, so the outcomes are in", "  " + file);
    }

    /** The settings that had no effect. Naming their cases could give away the case with a possible security bug. */
    private List<String> idleSettings() {
        return triage.withholdsAny() ? List.of() : IdleSettings.of(test(), table.tested(), run.runner());
    }

    /** The kernel log of one run for each outcome. */
    private List<String> kernelLog() {
        List<Recording> recordings = new ArrayList<>();
        for (Program example : table.examples()) {
            if (run.context().stop().requested()) {
                return List.of();
            }
            recordings.add(debugger.record(List.of(example)));
        }
        return Recording.messagesOf(recordings);
    }

    /**
     * The source lines of a preempted call's last shared access before the switch, and of its first after it. Either
     * may be unknown.
     */
    private List<String> accessesAroundSwitch(Program program, int index) {
        UserTests.Built tree = built;
        if (tree == null) {
            return List.of("", "");
        }
        // The second thread must exist while the call runs alone too, since it changes which pages are free.
        Program threaded = new Program(program.setup(), Race.FIRST_RACE).then(program.calls());
        PreemptionPoints points = PreemptionPoints.of(run.runner(), threaded, index + Race.FIRST_RACE.size());
        int delay = program.calls().get(index).get(Arg.DELAY);
        if (points == null || !points.complete() && points.accesses().higherKey(delay) == null) {
            return List.of("", "");
        }
        List<Integer> before = new ArrayList<>();
        List<Integer> after = new ArrayList<>();
        points.accesses().headMap(delay, true).values().forEach(before::addAll);
        points.accesses().tailMap(delay, false).values().forEach(after::addAll);
        Collections.reverse(before);
        Stacks stacks = tree.kernels().stacks();
        return List.of(nearestInMm(stacks, before), nearestInMm(stacks, after));
    }

    private static String nearestInMm(Stacks stacks, List<Integer> accesses) {
        return stacks.firstInMm(
                accesses.stream().distinct().limit(ACCESSES_NEAR).toList());
    }
}
