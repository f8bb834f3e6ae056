package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.linux.calls.Capabilities;
import dev.pagetwin.checker.linux.calls.Feature;
import dev.pagetwin.checker.linux.cex.KernelCexText;
import dev.pagetwin.checker.linux.coverage.PatchCoverage;
import dev.pagetwin.checker.linux.litmus.Litmus;
import dev.pagetwin.checker.linux.litmus.OutcomeTable;
import dev.pagetwin.checker.linux.litmus.Sweep;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.Engine;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Kernels;
import dev.pagetwin.checker.linux.search.Patch;
import dev.pagetwin.checker.linux.search.PreemptionPoints;
import dev.pagetwin.checker.linux.search.Statistics;
import dev.pagetwin.checker.linux.search.campaign.Campaign;
import dev.pagetwin.checker.linux.search.campaign.Journal;
import dev.pagetwin.checker.linux.search.campaign.Store;
import dev.pagetwin.checker.linux.state.Race;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.Finding;
import dev.pagetwin.checker.linux.vm.Code;
import dev.pagetwin.checker.linux.vm.VmConfig;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Program;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** One litmus test: it connects the sweeps of both kernels to an engine, the judge and the report. */
final class LitmusRun {
    /** How many accesses on either side of a switch are looked at for one in mm's own code. */
    private static final int ACCESSES_NEAR = 400;

    private final KernelRun run;
    private final UserTests.@Nullable Built built;
    private final Debugger debugger;
    private final Litmus test;
    private final Triage triage;
    private final List<String> skipped;

    LitmusRun(KernelRun run, UserTests.@Nullable Built built, Debugger debugger, Litmus whole) {
        Capabilities kernel = run.features();
        Map<String, Long> reasons = new TreeMap<>();
        List<Litmus.Case> cases = new ArrayList<>();
        for (Litmus.Case one : whole.cases()) {
            Feature missing = kernel.lacks(one.program());
            if (missing == null && kernel.fitsDisk(one.program().setup())) {
                cases.add(one);
            } else {
                reasons.merge(
                        missing == null
                                ? "the file is too large for the guest's disk"
                                : "needs " + missing + " (pagetwin's probe: "
                                        + kernel.missing().get(missing) + ")"
                                        + (built == null && missing.equals(Feature.FAIL_NTH)
                                                ? "; --linux can inject them"
                                                : ""),
                        1L,
                        Long::sum);
            }
        }
        this.run = run;
        this.built = built;
        this.debugger = debugger;
        this.test = new Litmus(whole.name(), whole.question(), whole.labels(), whole.calls(), cases, whole.claims());
        this.triage = new Triage(run, true, ran -> false);
        this.skipped = reasons.entrySet().stream()
                .map(some -> Phrases.count(some.getValue(), "case") + " skipped: " + some.getKey())
                .toList();
    }

    /** Only the failures of the kernel under test go to the judge, which asks the base itself. */
    private final class Watcher implements Sweep.Listener {
        private final boolean ofBase;

        Watcher(boolean ofBase) {
            this.ofBase = ofBase;
        }

        @Override
        public void take(JobResult result) {
            if (ofBase) {
                result.failures()
                        .forEach(failed -> triage.failsOnBase(
                                new Finding(failed.program(), failed.ours().get(0))));
            } else {
                triage.judge(test.name(), result.failures());
            }
        }

        @Override
        public void at(String what, long done, long all) {
            run.context()
                    .progress()
                    .at(Path.of(test.name()).getFileName() + (ofBase ? " on the base, " : ", ") + what, done, all);
        }

        @Override
        public boolean requested() {
            return triage.endedEarly();
        }
    }

    void run(boolean exhaustive, double share) {
        if (!skipped.isEmpty()) {
            run.summary().caveat("some cases were skipped");
        }
        if (test.cases().isEmpty()) {
            run.summary().show(TestResult.of(test.name(), Verdict.SKIP, String.join("; ", skipped)));
            return;
        }
        int earlier = run.summary().tests().size();
        OutcomeTable table = null;
        try {
            table = sweep(exhaustive, share);
            report(table);
        } finally {
            triage.report(table != null);
        }
        Bug bug = triage.newBug();
        if (bug != null && !triage.withholdsAny() && !run.context().stop().requested()) {
            String name = KernelFailures.name(bug.finding());
            run.summary()
                    .tests()
                    .subList(earlier, run.summary().tests().size())
                    .replaceAll(one -> one.name().equals(name) ? debugger.annotate(one, bug.finding()) : one);
        }
        run.findFixed(triage.ofBase());
    }

    private OutcomeTable sweep(boolean exhaustive, double share) {
        Runner base = run.base();
        VmConfig baseVm = run.target().base();
        try (Engine ours = engine(run.target().vm(), run.runner(), baseVm, base)) {
            Sweep tested = new Sweep(run.runner(), run.features(), ours, new Watcher(false), true);
            OverallProgress.stage(run.context(), base == null ? share : share / 2);
            tested.run(test.cases(), exhaustive);
            if (base == null || baseVm == null || triage.endedEarly()) {
                return new OutcomeTable(test, tested, null);
            }
            try (Engine theirs = cached(baseVm, engine(baseVm, base, null, null))) {
                Sweep unpatched = new Sweep(base, run.features(), theirs, new Watcher(true), false);
                OverallProgress.stage(run.context(), share / (2 - share));
                unpatched.run(test.cases(), exhaustive);
                if (!exhaustive) {
                    unpatched.lookFor(tested);
                    tested.lookFor(unpatched);
                }
                tested.confirmAgainst(unpatched);
                base.coverage().or(unpatched.coverage());
                return new OutcomeTable(test, tested, unpatched);
            }
        }
    }

    /** An author runs a test again after each change of the patch, and the base stays the same. */
    private Engine cached(VmConfig base, Engine engine) {
        Campaign campaign =
                new Campaign(base, null, run.features(), new Patch(Code.NONE, Code.NONE, Code.of(base.changedCode())));
        return new Journal(
                new Store(Directories.parent(base.image()), campaign, run.summary()::problem),
                engine,
                run.context().stop());
    }

    private Engine engine(VmConfig vm, Runner runner, @Nullable VmConfig baseVm, @Nullable Runner base) {
        run.releaseVms();
        return run.target()
                .search()
                .engine(
                        new Campaign(vm, baseVm, run.features(), Patch.NONE),
                        new Kernels(run.features(), Patch.NONE, runner.image(), base == null ? null : base.image()),
                        run.context());
    }

    private void report(OutcomeTable table) {
        Sweep tested = table.tested();
        run.runner().coverage().or(tested.coverage());
        run.summary().counted(tested.statistics());
        Stream.ofNullable(table.base()).forEach(base -> run.samples().addAll(base.samples()));
        List<String> lines = new ArrayList<>(
                test.question().isEmpty() ? List.of() : Wrap.words("  ", Output.oneLine(test.question())));
        lines.addAll(triage.withholdsAny() ? withhold(table.lines()) : table.lines());
        extent(table).forEach(text -> lines.addAll(Wrap.words("  - ", text)));
        List<TestResult> claims = table.brokenClaims();
        Bug bug = triage.newBug();
        if (bug != null && !run.failures().of(bug).withheld(bug.finding())) {
            lines.addAll(KernelCexText.races(
                    bug.finding(), index -> switchIn(bug.finding().program(), index)));
        }
        lines.addAll(listings(table.examples()));
        run.summary().show(result(table, bug, claims).withDetail(String.join("\n", lines)));
        claims.stream().filter(claim -> bug == null || claim.isNewFailure()).forEach(run.summary()::add);
        boolean strict = built != null && built.kernels().target().request().noFunctionalChange();
        String change = table.change();
        if (table.uncompared() < test.cases().size()) {
            Verdict verdict = strict ? Verdict.FAIL : Verdict.PASS;
            TestResult changed = TestResult.of("behaviour of " + test.name(), verdict, test.name() + ": " + change)
                    .withSignature("behaviour change in " + Path.of(test.name()).getFileName());
            run.summary().compared(change.isEmpty() ? List.of() : List.of(changed), strict);
        }
    }

    /** A table names calls, and the cases that pass. That tells which case has a possible security bug. */
    private List<String> withhold(List<String> table) {
        String text = String.join("\n", table) + "\n";
        Path file = run.target().privateDirectory().resolve("outcomes-" + Digest.of(text) + ".txt");
        boolean written = !table.isEmpty() && run.failures().write(file, text, true);
        return written
                ? List.of("  A run has a possible security bug, so the outcomes are in", "  " + file)
                : List.of();
    }

    /** The kernel log and the trace of one run for each outcome. */
    private List<String> listings(List<Program> examples) {
        if (triage.withholdsAny()) {
            return debugger.withheld().lines().toList();
        }
        Map<String, String> listings = new LinkedHashMap<>();
        for (int i = 0; i < examples.size() && !run.context().stop().requested(); i++) {
            listings.put(
                    "One run with outcome " + (i + 1) + " of " + examples.size(),
                    debugger.listing(List.of(examples.get(i)), null));
        }

        listings.values().removeIf(String::isEmpty);
        return listings.entrySet().stream()
                .map(one -> "  " + one.getKey() + ":\n" + one.getValue())
                .toList();
    }

    /** A FAIL has the signature of its cause, which has a result of its own. So they count as one failure. */
    private TestResult result(OutcomeTable table, @Nullable Bug bug, List<TestResult> claims) {
        if (bug != null) {
            return TestResult.of(
                            test.name(), Verdict.FAIL, bug.finding().failure().title())
                    .withSignature(run.failures().replayed(test.name(), bug).signature());
        }
        String extent = Phrases.count(table.examples().size(), "outcome") + " in "
                + Phrases.count(table.tested().runs(), "run") + " of "
                + Phrases.count(test.cases().size(), "case");
        for (TestResult claim : claims) {
            if (claim.isNewFailure()) {
                return TestResult.of(test.name(), Verdict.FAIL, extent + "; a claim does not hold")
                        .withSignature(claim.signature());
            }
        }
        if (triage.endedEarly() || table.unanswered() > 0) {
            return TestResult.of(
                    test.name(),
                    Verdict.INCONCLUSIVE,
                    triage.endedEarly()
                            ? "interrupted"
                            : "no outcome for " + Phrases.count(table.unanswered(), "case") + " of " + test.name());
        }
        for (TestResult claim : claims) {
            if (claim.verdict() == Verdict.INCONCLUSIVE) {
                return TestResult.of(test.name(), Verdict.INCONCLUSIVE, claim.message());
            }
        }
        int held = test.claims().size() - claims.size();
        return TestResult.of(
                test.name(),
                Verdict.PASS,
                extent + (held == 0 ? "" : "; " + Phrases.count(held, "claim") + (held == 1 ? " holds" : " hold")));
    }

    /** A wrong question passes, so this says what the runs have reached. */
    private List<String> extent(OutcomeTable table) {
        Statistics counts = table.tested().statistics();
        List<String> lines = new ArrayList<>(table.tested().extent());
        lines.addAll(skipped);
        if (counts.get(Counter.SCHEDULES) > 0 && counts.get(Counter.OVERLAPPED) == 0 && !triage.endedEarly()) {
            run.summary().caveat("the calls of a race never overlapped");
        }
        if (counts.get(Counter.INJECTED) == 0
                && !triage.endedEarly()
                && test.cases().stream().anyMatch(one -> one.program().uses(Arg.FAIL_NTH))) {
            run.summary().caveat("fail-nth injected no failure in a test");
        }
        if (table.examples().stream().anyMatch(program -> program.uses(Arg.UNCHECKED))) {
            run.summary().caveat("some runs were unchecked");
        }
        Sweep base = table.base();
        if (base != null && table.uncompared() > 0) {
            base.withoutOutcome().forEach(text -> lines.add("on the base, " + text));
            lines.add(
                    Phrases.count(table.uncompared(), "case")
                            + " not compared with the base: a run has no outcome, a delay or fail-nth is fixed, or what differs depends on the start time");
            run.summary().caveat("some cases were not compared");
        }
        PatchCoverage coverage = built == null ? null : built.coverage();
        if (coverage != null && !triage.endedEarly()) {
            String ran = coverage.lines(table.tested().ranByCalls()).functionsThatRan();
            lines.add(ran.isEmpty() ? "the calls ran no changed line" : "the calls ran " + ran);
        }
        return lines;
    }

    /** The source lines between which the first call of a race is preempted. */
    private List<String> switchIn(Program program, int index) {
        UserTests.Built known = built;
        // The second thread must exist while the call runs alone too, since it changes which pages are free.
        Program threaded = new Program(program.setup(), Race.FIRST_RACE).then(program.calls());
        PreemptionPoints points =
                known == null ? null : PreemptionPoints.of(run.runner(), threaded, index + Race.FIRST_RACE.size());
        int delay = program.calls().get(index).get(Arg.DELAY);
        if (known == null
                || points == null
                || !points.complete() && points.accesses().higherKey(delay) == null) {
            return List.of("", "");
        }
        List<Integer> before = new ArrayList<>();
        List<Integer> after = new ArrayList<>();
        points.accesses().forEach((time, instructions) -> (time <= delay ? before : after).addAll(instructions));
        Collections.reverse(before);
        return Stream.of(before, after)
                .map(some -> known.kernels()
                        .stacks()
                        .firstInMm(some.stream().distinct().limit(ACCESSES_NEAR).toList()))
                .toList();
    }
}
