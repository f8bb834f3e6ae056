package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.cex.Counterexamples;
import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.calls.Feature;
import dev.pagetwin.checker.kernel.oracle.Failure;
import dev.pagetwin.checker.kernel.oracle.Outcome;
import dev.pagetwin.checker.kernel.oracle.Probe;
import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.kernel.search.Campaign;
import dev.pagetwin.checker.kernel.search.Search;
import dev.pagetwin.checker.kernel.text.KernelCex;
import dev.pagetwin.checker.kernel.translate.StepReplay;
import dev.pagetwin.checker.kernel.triage.Bug;
import dev.pagetwin.checker.kernel.triage.Finding;
import dev.pagetwin.checker.kernel.triage.Replayer;
import dev.pagetwin.checker.kernel.triage.Shrinker;
import dev.pagetwin.checker.kernel.triage.Signature;
import dev.pagetwin.checker.kernel.vm.GuestException;
import dev.pagetwin.checker.kernel.vm.VmConfig;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.checker.target.Baseline;
import dev.pagetwin.checker.target.Budget;
import dev.pagetwin.checker.target.RunContext;
import dev.pagetwin.checker.target.RunResult;
import dev.pagetwin.checker.target.TestResult;
import dev.pagetwin.checker.target.Verdict;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** One command on a {@link KernelTarget}. Results accumulate, so that a failure of QEMU loses none. */
final class KernelRun {
    static final long DEFAULT_CALLS = 100_000;

    /**
     * The outcome of a command.
     *
     * @param kernel null if it did not boot
     * @param coverage the instructions that ran in boots, probes, replays and the search
     * @param regressions the confirmed failures that the base does not have, by the name of their test
     */
    record Done(RunResult result, @Nullable Capabilities kernel, BitSet coverage, Map<String, Finding> regressions) {}

    private final KernelTarget target;
    private final RunContext context;
    private final Runner runner;
    private final Campaign campaign;
    private final KernelSummary summary;
    private final KernelFailures failures;
    private final Map<String, Finding> regressions = new LinkedHashMap<>();
    private final Set<Signature> unfixed = new HashSet<>();

    private KernelRun(
            KernelTarget target, RunContext context, Runner runner, Campaign campaign, KernelSummary summary) {
        this.target = target;
        this.context = context;
        this.runner = runner;
        this.campaign = campaign;
        this.summary = summary;
        this.failures = new KernelFailures(target, campaign.kernel(), context, false);
    }

    /** Boots and probes the kernel, and runs the command if the kernel can be tested. */
    static Done run(KernelTarget target, RunContext context, Consumer<KernelRun> command) {
        return run(target, context, new KernelSummary(target.verbose()), command);
    }

    /** Adds to a summary that has been begun. */
    static Done run(KernelTarget target, RunContext given, KernelSummary summary, Consumer<KernelRun> command) {
        RunContext context = OverallProgress.in(given);
        Runner runner = new Runner(target.vm());
        KernelRun run = null;
        Capabilities kernel = null;
        try (runner) {
            context.progress().at("booting", 0, 0);
            runner.refusedSettings().forEach((setting, error) -> {
                throw new BadInput("--set " + setting + ": the kernel returns " + error
                        + (error.equals("ENOENT")
                                ? ", expected a file that it has"
                                : ", expected a value that it takes"));
            });
            kernel = Probe.features(runner);
            if (summary.testable(kernel)) {
                Campaign campaign = new Campaign(
                        target.vm(), kernel, context.seed(), baseline(target, context, summary), target.base(), true);
                run = new KernelRun(target, context, runner, campaign, summary);
                command.accept(run);
            }
        } catch (GuestException e) {
            summary.add(guestError(String.valueOf(e.getMessage()), context));
        } catch (Runner.Crash crash) {
            summary.add(TestResult.of("boot", Verdict.FAIL, crash.failure().text())
                    .withSignature("boot: " + crash.failure().title())
                    .withDetail(crash.failure().detail()));
            // A baseline may accept the crash, but that must not make the run pass.
            summary.add(TestResult.of("run", Verdict.INCONCLUSIVE, "the kernel crashed with no program running"));
        }
        return new Done(summary.result(), kernel, runner.coverage(), run == null ? Map.of() : run.regressions);
    }

    /** Ctrl-C in a terminal also ends QEMU. */
    private static TestResult guestError(String message, RunContext context) {
        return TestResult.of("guest", Verdict.INCONCLUSIVE, context.stop().requested() ? "interrupted" : message);
    }

    private static List<Signature> baseline(KernelTarget target, RunContext context, KernelSummary summary) {
        Stream<Baseline> baselines = Stream.of(context.baseline());
        // By identity: an empty file of the user's turns the default off.
        if (!target.known().isEmpty() && context.baseline() == Baseline.NONE) {
            baselines = target.known().stream().map(Baseline::read);
            if (target.base() == null) {
                summary.line(
                        "baseline",
                        "counterexamples/known/"
                                + (target.known().size() == 1
                                        ? target.known().get(0).getFileName()
                                        : "*") + "; --baseline replaces it");
            }
        }
        return baselines
                .flatMap(baseline -> baseline.signatures().stream())
                .distinct()
                .sorted()
                .map(Signature::parse)
                .toList();
    }

    /** Replays and searches. The default search is doubled if its coverage is {@code incomplete}. */
    void check(Predicate<BitSet> incomplete) {
        KernelCampaign state = new KernelCampaign(campaign, target.search(), context);
        OverallProgress.stage(context, context.budget().time() == null ? 0.1 : 0.02);
        List<TestResult> replayed =
                replayAll(target.regressions().stream().map(KernelInput::read).toList(), true);
        summary.replayed(replayed);
        runner.close();
        if (failedFast()) {
            summary.line(KernelSummary.SKIPPED, "the search, because of --fail-fast");
            return;
        }
        Long steps = context.budget().steps();
        long calls = steps != null ? steps : context.budget().time() == null ? DEFAULT_CALLS : Long.MAX_VALUE;
        KernelMonitor monitor = new KernelMonitor(context, failures, state::save);
        Search.Engine engine = target.search().engine(state.start().width());
        // After the search of a patch, that of its base or a second one may follow.
        OverallProgress.stage(context, target.base() == null ? 1 : 0.7);
        Search.Result search = search(state.campaign(), state.start().result(), calls, engine, monitor);
        if (context.budget().equals(Budget.DEFAULT)
                && !monitor.enough()
                && regressions.isEmpty()
                && search.errors().isEmpty()
                && search.bugs().stream().allMatch(Bug::known)
                && incomplete.test(runner.coverage())) {
            summary.detail("budget", "doubled for changed lines that the search had not reached");
            OverallProgress.stage(context, 0.7);
            search = search(state.campaign(), search, 2 * calls, engine, monitor);
        }
        search.errors().stream().distinct().forEach(error -> summary.add(guestError(error, context)));
        if (search.errors().isEmpty() && context.stop().requested()) {
            summary.add(TestResult.of("run", Verdict.INCONCLUSIVE, "interrupted"));
        }
        for (Bug bug : search.bugs()) {
            if (bug.known()
                    || regressions.values().stream()
                            .noneMatch(seen -> seen.signature().covers(bug.signature()))) {
                summary.add(noted(bug, failures.found(bug)));
            }
        }
        state.describe(summary);
        summary.searched(state.campaign(), search);
        monitor.end(search);
        monitor.unshrunk().forEach(summary::unshrunk);
    }

    private Search.Result search(
            Campaign of, Search.Result start, long calls, Search.Engine engine, KernelMonitor monitor) {
        monitor.begin(start, calls);
        Search.Result result = Search.run(of, start, calls, engine, monitor);
        runner.coverage().or(result.coverage());
        return result;
    }

    private boolean failedFast() {
        return target.failFast() && !regressions.isEmpty();
    }

    private TestResult noted(Bug bug, TestResult test) {
        unfixed.add(bug.finding().signature());
        if (failures.of(bug).unreleased() && !context.baseline().accepts(test.signature())) {
            regressions.put(test.name(), bug.finding());
        }
        return test;
    }

    /** Every failure of the regression tests and of a default search that reproduces from a fresh boot. */
    List<KernelCex> survey() {
        runner.close();
        List<Finding> found = new ArrayList<>();
        OverallProgress.stage(context, 0.1);
        for (int i = 0; i < target.regressions().size() && !context.stop().requested(); i++) {
            context.progress().at("replaying", i, target.regressions().size());
            Finding finding = replayOn(
                            runner, KernelInput.read(target.regressions().get(i)))
                    .finding();
            if (finding != null) {
                found.add(finding);
            }
        }
        runner.close();
        KernelMonitor monitor = new KernelMonitor(context, failures, round -> {});
        Search.Engine engine = target.search().engine(target.search().width(context));
        OverallProgress.stage(context, 1);
        Search.Result search = search(campaign, Search.Result.initial(List.of()), DEFAULT_CALLS, engine, monitor);
        monitor.end(search);
        search.errors().forEach(error -> summary.add(guestError(error, context)));
        search.bugs().forEach(bug -> found.add(bug.finding()));
        List<KernelCex> confirmed = new ArrayList<>();
        for (Finding finding : found) {
            Finding again = context.stop().requested() ? null : reproduce(runner, finding);
            if (again != null) {
                confirmed.add(failures.cex(again, Path.of(KernelFailures.name(again) + Counterexamples.ENDING)));
            }
        }
        return confirmed;
    }

    /** Reports which failures of the base are gone, unless the patch has failed. */
    void findFixed(Supplier<List<KernelCex>> ofBase) {
        if (regressions.isEmpty() && !context.stop().requested()) {
            summary.fixed(ofBase.get().stream()
                    .filter(cex -> !stillFails(cex.finding())
                            && replayCalls(runner, cex).verdict() == Verdict.PASS)
                    .map(KernelCex::finding)
                    .toList());
        }
    }

    /** Most failures are not fixed, and showing that needs no fresh boot. */
    private boolean stillFails(Finding finding) {
        if (unfixed.contains(finding.signature())) {
            return true;
        }
        Failure failure = campaign.kernel().lacks(finding.program()) == null
                ? runner.runCheckingLeaks(finding.program()).failure()
                : null;
        return failure != null && failure.title().equals(finding.failure().title());
    }

    void replay(List<KernelInput> inputs) {
        OverallProgress.stage(context, 1);
        replayAll(inputs, false);
    }

    /** In a check, regressions are shrunk, and the result of a possible security bug does not name its file. */
    private List<TestResult> replayAll(List<KernelInput> inputs, boolean check) {
        // Probing has enabled zswap, which lasts for the boot.
        runner.close();
        List<TestResult> tests = new ArrayList<>();
        List<Finding> fixed = new ArrayList<>();
        VmConfig baseVm = target.base();
        try (@Nullable Runner base = baseVm == null ? null : new Runner(baseVm)) {
            for (int i = 0; i < inputs.size() && !context.stop().requested() && !failedFast(); i++) {
                KernelInput input = inputs.get(i);
                context.progress().at("replaying", i, inputs.size());
                StepReplay.Result result = replayOn(runner, input);
                Finding finding = result.finding();
                TestResult test = TestResult.of(input.name(), result.verdict(), result.message());
                if (finding != null) {
                    test = failed(input, finding, base, check);
                } else if (base != null && !check && result.verdict() == Verdict.PASS) {
                    Finding before = replayOn(base, input).finding();
                    if (before != null && PatchVerdict.canShowFix(before)) {
                        fixed.add(before);
                    }
                }
                tests.add(test);
                summary.add(test);
            }
        }
        summary.fixed(fixed);
        return tests;
    }

    private TestResult failed(KernelInput input, Finding finding, @Nullable Runner base, boolean check) {
        String title = finding.failure().title();
        Bug bug;
        if (base == null || failsAlike(finding, replayOn(base, input).finding())) {
            bug = new Bug(finding.signature(), finding, true, base != null || listed(finding), 1);
        } else if (check
                && regressions.values().stream()
                        .anyMatch(seen -> seen.failure().title().equals(title))) {
            // One bug fails many files: the first one is shrunk and reported in full.
            return failures.replayed(
                            failures.withheld(finding) ? KernelFailures.name(finding) : input.name(),
                            new Bug(finding.signature(), finding, true, false, 1))
                    .withDetail("");
        } else {
            bug = triage(finding, base, check);
        }
        return noted(
                bug,
                check && (failures.withheld(bug.finding()) || base != null && !bug.known())
                        ? failures.found(bug)
                        : failures.replayed(input.name(), bug));
    }

    /** Compares both kernels from a fresh boot. The baseline only excuses a failure that does not reproduce. */
    private Bug triage(Finding raw, Runner base, boolean shrink) {
        Finding confirmed = reproduce(runner, raw);
        if (confirmed == null) {
            return new Bug(raw.signature(), raw, false, listed(raw), 1);
        }
        boolean known = failsAlike(confirmed, reproduce(base, confirmed));
        if (shrink && !known) {
            context.progress().at("shrinking", 0, 0);
            Finding shrunk = reproduce(runner, Shrinker.shrink(runner, campaign.kernel(), context.stop(), confirmed));
            // Shrinking can slip into a bug of the base.
            if (shrunk != null && reproduce(base, shrunk) == null) {
                confirmed = shrunk;
            }
        }
        return new Bug(confirmed.signature(), confirmed, true, known, 1);
    }

    private boolean listed(Finding finding) {
        return campaign.baseline().stream().anyMatch(known -> known.covers(finding.signature()));
    }

    /** Runs a failing program in a boot of its own. */
    private @Nullable Finding reproduce(Runner guest, Finding finding) {
        guest.close();
        Outcome outcome = Replayer.replay(guest, campaign.kernel(), finding);
        guest.close();
        Failure failure = outcome.failure();
        return failure == null ? null : new Finding(outcome.program(), failure);
    }

    private static boolean failsAlike(Finding finding, @Nullable Finding onBase) {
        return onBase != null && finding.failure().excusedBy(onBase.failure());
    }

    private StepReplay.Result replayOn(Runner guest, KernelInput input) {
        StepReplay.Result result = input instanceof KernelInput.Steps steps
                ? StepReplay.replay(guest, campaign.kernel(), steps.cex())
                : replayCalls(guest, ((KernelInput.Calls) input).cex());
        Finding finding = result.finding();
        if (finding != null && finding.failure().source() == Failure.Source.CRASH) {
            guest.close();
        }
        return result;
    }

    private StepReplay.Result replayCalls(Runner guest, KernelCex cex) {
        Capabilities kernel = campaign.kernel();
        Feature missing = kernel.lacks(cex.finding().program());
        if (missing != null) {
            return skip("needs " + missing.text() + ": " + kernel.missing().get(missing));
        }
        if (cex.pageSize() != kernel.pageSize()) {
            return skip("needs pages of " + cex.pageSize() / 1024 + " KB");
        }
        // The file was confirmed from a fresh boot.
        guest.close();
        Outcome outcome = Replayer.replay(guest, kernel, cex.finding());
        Failure failure = outcome.failure();
        String abandoned = outcome.abandoned();
        if (failure != null) {
            return new StepReplay.Result(Verdict.FAIL, failure.text(), new Finding(outcome.program(), failure));
        }
        if (cex.finding().failure().title().endsWith(" objects") && !kernel.countsSlabs()) {
            return skip(KernelSummary.NO_SLABS);
        }
        return abandoned == null
                ? new StepReplay.Result(Verdict.PASS, "every call agrees with the specification", null)
                : new StepReplay.Result(Verdict.INCONCLUSIVE, abandoned, null);
    }

    private static StepReplay.Result skip(String reason) {
        return new StepReplay.Result(Verdict.SKIP, reason, null);
    }

    void shrink(KernelInput.Calls input, Path file) {
        StepReplay.Result before = replayOn(runner, input);
        Finding start = before.finding();
        if (start == null) {
            summary.add(TestResult.of(
                    input.name(),
                    before.verdict() == Verdict.PASS ? Verdict.FAIL : Verdict.INCONCLUSIVE,
                    "does not reproduce: " + before.message()));
            return;
        }
        context.progress().at("shrinking", 0, 0);
        Finding shrunk = Shrinker.shrink(runner, campaign.kernel(), context.stop(), start);
        Finding confirmed = replayCalls(runner, failures.cex(shrunk, file)).finding();
        if (confirmed == null) {
            summary.add(TestResult.of(
                    input.name(),
                    Verdict.INCONCLUSIVE,
                    "not written: the shrunk program does not fail from a fresh boot"));
            return;
        }
        KernelFailures rules = failures;
        VmConfig baseVm = target.base();
        if (baseVm != null) {
            try (Runner base = new Runner(baseVm)) {
                boolean known = failsAlike(confirmed, reproduce(base, confirmed));
                summary.line("base", known ? "fails on the shrunk program too" : "does not have this failure");
                rules = failures.of(new Bug(confirmed.signature(), confirmed, true, known, 1));
            }
        }
        Path output = rules.path(
                confirmed,
                file.toString().equals("-")
                        ? KernelFailures.name(confirmed) + Counterexamples.ENDING
                        : String.valueOf(file.getFileName()));
        String message = confirmed.program().calls().size() + " calls, was "
                + start.program().calls().size();
        if (rules.write(confirmed, output)) {
            summary.line("shrunk", message);
            summary.written(output, rules.withheld(confirmed));
            summary.add(TestResult.of(output.toString(), Verdict.PASS, message));
        } else {
            summary.add(TestResult.of(output.toString(), Verdict.INCONCLUSIVE, "not written"));
        }
    }
}
