package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.PreemptionPoints;
import dev.pagetwin.checker.linux.search.litmus.IdleSettings;
import dev.pagetwin.checker.linux.search.litmus.LitmusResults;
import dev.pagetwin.checker.linux.search.litmus.Sweep;
import dev.pagetwin.checker.linux.search.state.Race;
import dev.pagetwin.checker.linux.series.coverage.PatchCoverage;
import dev.pagetwin.checker.linux.series.coverage.Stacks;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.cex.KernelCexText;
import dev.pagetwin.checker.model.litmus.Litmus;
import dev.pagetwin.checker.model.litmus.OutcomeTable;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Program;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Reports a litmus test that has run: its verdict, its outcomes, its claims, and what its runs have reached.
 *
 * @param built null for a kernel image
 */
record LitmusReport(
        KernelRun run, UserTests.@Nullable Built built, Debugger debugger, Triage triage, OutcomeTable<Sweep> table) {
    /** How many accesses on either side of a switch are searched for one in mm's own code. */
    private static final int ACCESSES_NEAR = 400;

    /** Adds the test's results. {@code skipped} says which cases have not run. */
    void addToSummary(List<String> skipped) {
        KernelSummary summary = run.summary();
        if (!hidesCounts()) {
            summary.counted(table.tested().results().statistics());
        }
        addCaveats();
        Bug bug = triage.newBug();
        List<TestResult> claims = triage.withholdsAny()
                ? table.brokenClaimsWithoutCases()
                : table.brokenClaims(new FailurePages(run)::explainClaim);
        TestResult verdict = bug == null
                ? table.verdict(claims, table.tested().results().runs(), triage.endedEarly())
                : verdictByBug(bug);
        summary.show(verdict.withDetail(String.join("\n", detail(bug, skipped))));
        for (TestResult claim : claims) {
            if (bug == null || claim.isNewFailure()) {
                summary.add(claim);
            }
        }
        if (table.uncompared() < test().cases().size()) {
            addComparison();
        }
    }

    /** The choices of {@code any} run in a fixed order, so the number of runs would tell which has a possible security bug. */
    private boolean hidesCounts() {
        return test().hasAny() && triage.withholdsAny();
    }

    private Litmus test() {
        return table.test();
    }

    /** The FAIL has the signature of the bug, which has a result of its own. So the two count as one failure. */
    private TestResult verdictByBug(Bug bug) {
        String signature = run.failures().replayed(test().name(), bug).signature();
        return result(Verdict.FAIL, bug.finding().failure().title()).withSignature(signature);
    }

    private TestResult result(Verdict verdict, String message) {
        return TestResult.of(test().name(), verdict, message);
    }

    private void addCaveats() {
        LitmusResults results = table.tested().results();
        boolean finished = !triage.endedEarly();
        if (finished && results.neverOverlapped()) {
            run.summary().caveat("the calls of a race never overlapped");
        }
        if (finished && table.tested().injects() && results.statistics().get(Counter.INJECTED) == 0) {
            run.summary().caveat("fail-nth injected no failure in a test");
        }
        if (table.examples().stream().anyMatch(program -> program.uses(Arg.UNCHECKED))) {
            run.summary().caveat("some runs were unchecked");
        }
        if (!table.tested().unknownFacts().isEmpty()) {
            run.summary().caveat("some facts are unknown");
        }
        if (table.base() != null && table.uncompared() > 0) {
            run.summary().caveat("some cases were not compared");
        }
    }

    private void addComparison() {
        UserTests.Built tree = built;
        boolean strict = tree != null && tree.kernels().target().request().noFunctionalChange();
        String change = table.change();
        List<TestResult> changes = new ArrayList<>();
        if (!change.isEmpty()) {
            Verdict verdict = strict ? Verdict.FAIL : Verdict.PASS;
            changes.add(TestResult.of("behaviour of " + test().name(), verdict, test().name() + ": " + change)
                    .withSignature("behaviour change in " + test().fileName()));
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
            table.witnesses().forEach(witness -> lines.addAll(Wrap.words("  - ", witness)));
        }
        for (String statement : hidesCounts() ? skipped : extent(skipped)) {
            lines.addAll(Wrap.words("  - ", statement));
        }
        if (bug != null && !run.failures().of(bug).withheld(bug.finding())) {
            Finding finding = bug.finding();
            lines.addAll(KernelCexText.races(finding, index -> accessesAroundSwitch(finding.program(), index)));
        }
        if (triage.withholdsAny()) {
            debugger.noteWithheld();
        } else {
            lines.addAll(listings());
        }
        return lines;
    }

    /** Writes the table to a private file. It names the calls and the cases that pass, and so the case with a possible security bug. */
    private List<String> withhold(List<String> tableLines) {
        String text = String.join("\n", tableLines) + "\n";
        Path file = run.target().privateDirectory().resolve("outcomes-" + Digest.of(text) + ".txt");
        if (tableLines.isEmpty() || !run.failures().write(file, text, /* withheld= */ true)) {
            return List.of();
        }
        return List.of("  A run has a possible security bug, so the outcomes are in", "  " + file);
    }

    /** Says what the runs have reached, since a wrong question passes. */
    private List<String> extent(List<String> skipped) {
        List<String> lines = new ArrayList<>(table.tested().extent());
        lines.addAll(skipped);
        lines.addAll(idleSettings());
        Sweep base = table.base();
        if (base != null) {
            base.unknownFacts().forEach(text -> lines.add("on the base, " + text));
        }
        if (base != null && table.uncompared() > 0) {
            base.results().withoutOutcome().forEach(text -> lines.add("on the base, " + text));
            lines.add(Phrases.count(table.uncompared(), "case") + " not compared with the base: a run has no outcome,"
                    + " a delay or fail-nth is fixed, or what differs depends on the start time");
        }
        UserTests.Built tree = built;
        PatchCoverage coverage = tree == null ? null : tree.coverage();
        if (coverage != null) {
            String functionsRun =
                    coverage.lines(table.tested().results().ranByCalls()).functionsThatRan();
            if (!functionsRun.isEmpty()) {
                lines.add("the calls ran " + functionsRun);
            } else if (!triage.endedEarly()) {
                lines.add("the calls ran no changed line");
            }
        }
        return lines;
    }

    /** The settings that had no effect. Naming their cases could give away the case with a possible security bug. */
    private List<String> idleSettings() {
        return triage.withholdsAny() ? List.of() : IdleSettings.of(test(), table.tested(), run.runner());
    }

    /** The kernel log and the trace of one run for each outcome. */
    private List<String> listings() {
        List<Program> examples = table.examples();
        List<String> listings = new ArrayList<>();
        for (int i = 0; i < examples.size() && !run.context().stop().requested(); i++) {
            String listing = debugger.listing(List.of(examples.get(i)), null);
            if (!listing.isEmpty()) {
                listings.add("  One run with outcome " + (i + 1) + " of " + examples.size() + ":\n" + listing);
            }
        }
        return listings;
    }

    /** The source lines of a preempted call's last shared access before the switch, and of its first after it. Either may be unknown. */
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
