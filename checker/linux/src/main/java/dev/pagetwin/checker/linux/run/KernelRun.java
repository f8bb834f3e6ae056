package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.cex.Counterexamples;
import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.calls.Feature;
import dev.pagetwin.checker.kernel.explore.Change;
import dev.pagetwin.checker.kernel.explore.Exploration;
import dev.pagetwin.checker.kernel.explore.Explorer;
import dev.pagetwin.checker.kernel.explore.Kernels;
import dev.pagetwin.checker.kernel.observe.Gauge;
import dev.pagetwin.checker.kernel.oracle.Failure;
import dev.pagetwin.checker.kernel.oracle.Outcome;
import dev.pagetwin.checker.kernel.oracle.Probe;
import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.kernel.search.Campaign;
import dev.pagetwin.checker.kernel.search.Search;
import dev.pagetwin.checker.kernel.text.KernelCex;
import dev.pagetwin.checker.kernel.translate.StepReplay;
import dev.pagetwin.checker.kernel.triage.Bug;
import dev.pagetwin.checker.kernel.triage.Bugs;
import dev.pagetwin.checker.kernel.triage.Finding;
import dev.pagetwin.checker.kernel.triage.Judge;
import dev.pagetwin.checker.kernel.triage.Judgement;
import dev.pagetwin.checker.kernel.triage.Shrinker;
import dev.pagetwin.checker.kernel.triage.Signature;
import dev.pagetwin.checker.kernel.triage.Timing;
import dev.pagetwin.checker.kernel.vm.GuestException;
import dev.pagetwin.checker.kernel.vm.VmPool;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.checker.target.Baseline;
import dev.pagetwin.checker.target.Budget;
import dev.pagetwin.checker.target.RunContext;
import dev.pagetwin.checker.target.RunResult;
import dev.pagetwin.checker.target.TestResult;
import dev.pagetwin.checker.target.Verdict;
import dev.pagetwin.spec.syscall.Program;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** One command on a {@link KernelTarget}. Results accumulate, so that a failure of QEMU loses none. */
final class KernelRun {
    static final long DEFAULT_CALLS = 100_000;

    /** The name of the test that fails if the kernel crashes with no program running. */
    static final String BOOT = "boot";

    /**
     * The outcome of a command.
     *
     * @param kernel null if it did not boot
     * @param coverage the instructions that ran in boots, probes, replays and the search
     * @param regressions the new failures, by the name of their test
     */
    record Done(RunResult result, @Nullable Capabilities kernel, BitSet coverage, Map<String, Finding> regressions) {}

    private final KernelTarget target;
    private final RunContext context;
    private final Runner runner;
    private final @Nullable Runner base;
    private final Campaign campaign;
    private final KernelSummary summary;
    private final KernelFailures failures;
    private final Judge judge;
    private final Map<String, Finding> regressions = new LinkedHashMap<>();
    private final List<Bug> reported = new ArrayList<>();

    private KernelRun(
            KernelTarget target,
            RunContext context,
            Runner runner,
            @Nullable Runner base,
            Campaign campaign,
            KernelSummary summary) {
        this.target = target;
        this.context = context;
        this.runner = runner;
        this.base = base;
        this.campaign = campaign;
        this.summary = summary;
        this.failures = new KernelFailures(target, campaign.kernel(), context, false);
        this.judge =
                new Judge(runner, campaign.kernel(), base, target.vm().marks(), campaign.baseline(), context.stop());
    }

    /** Boots and probes a kernel that has no base, and runs the command if the kernel can be tested. */
    static Done run(KernelTarget target, RunContext context, KernelSummary summary, Consumer<KernelRun> command) {
        try (VmPool vms = new VmPool(target.vm());
                Runner runner = new Runner(vms)) {
            return run(target, runner, null, context, summary, command);
        }
    }

    /** The same on the caller's runners of the target's kernel and of its base. */
    static Done run(
            KernelTarget target,
            Runner runner,
            @Nullable Runner base,
            RunContext given,
            KernelSummary summary,
            Consumer<KernelRun> command) {
        RunContext context = OverallProgress.in(given);
        KernelRun run = null;
        Capabilities kernel = null;
        try {
            context.progress().at("booting", 0, 0);
            target.vm().refusedSettings(runner.vm()).forEach((setting, error) -> {
                throw new BadInput("--set " + setting + ": the kernel returns " + error
                        + (error.equals("ENOENT")
                                ? ", expected a file that it has"
                                : ", expected a value that it takes"));
            });
            String slow = runner.vm().slowBecause();
            if (slow != null) {
                summary.line("note", "each return to the initial state costs a boot: " + slow);
            }
            kernel = Probe.features(runner);
            if (summary.testable(kernel)) {
                Campaign campaign = new Campaign(
                        target.vm(), kernel, context.seed(), baseline(target, context, summary), target.base(), true);
                run = new KernelRun(target, context, runner, base, campaign, summary);
                command.accept(run);
                summary.known(run.reported);
            }
        } catch (GuestException e) {
            summary.add(guestError(String.valueOf(e.getMessage()), context));
        } catch (Runner.Crash crash) {
            summary.add(TestResult.of(BOOT, Verdict.FAIL, crash.failure().text())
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

    Capabilities features() {
        return campaign.kernel();
    }

    /** Replays and searches. The default search is doubled if its coverage is {@code incomplete}. */
    void check(Predicate<BitSet> incomplete) {
        List<Program> probes = Probe.reaching(runner, features(), target.vm().marks());
        KernelCampaign state = new KernelCampaign(campaign, probes, target.search(), context);
        OverallProgress.stage(context, context.budget().time() == null ? 0.1 : 0.02);
        List<TestResult> replayed =
                replayAll(target.regressions().stream().map(KernelInput::read).toList(), true);
        summary.replayed(replayed);
        if (failedFast()) {
            summary.line(KernelSummary.SKIPPED, "the search, because of --fail-fast");
            return;
        }
        Long steps = context.budget().steps();
        long calls = steps != null ? steps : context.budget().time() == null ? DEFAULT_CALLS : Long.MAX_VALUE;
        KernelMonitor monitor = new KernelMonitor(context, failures, state::save);
        Search.Engine engine = engine(state.start().width());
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
        report(search.bugs());
        state.describe(summary);
        summary.searched(state.campaign(), search);
        monitor.end(search);
        monitor.unshrunk().forEach(summary::unshrunk);
    }

    private void report(List<Bug> bugs) {
        boolean failed = bugs.stream().anyMatch(Bug::isNew);
        for (Bug bug : bugs) {
            // --fail-fast interrupts the work on other failures.
            boolean cutShort = failed
                    && !context.stop().requested()
                    && bug.judgement() instanceof Judgement.Unconfirmed unconfirmed
                    && unconfirmed.why() == Judgement.Reason.INTERRUPTED;
            if (!cutShort && (bug.known() || reported.stream().noneMatch(seen -> seen.covers(bug)))) {
                summary.add(noted(bug, failures.found(bug)));
            }
        }
    }

    /** Searches breadth-first. {@code culprit} names the patch that causes a behaviour change. */
    void explore(ExploreRequest request, BiFunction<Kernels, Change, String> culprit) {
        Runner unpatched = base;
        BitSet marks = target.vm().marks();
        Kernels kernels = new Kernels(features(), marks, runner.image(), unpatched == null ? null : unpatched.image());
        Bugs bugs = new Bugs(judge, new Bugs.Listener() {}, List.of());
        releaseVms();
        Explorer explorer = new Explorer(
                kernels,
                new Explorer.Triage(runner, bugs),
                monitor(),
                target.search().width(context));
        Exploration search = explorer.explore(request.rootsOn(features()), request.depth());
        runner.coverage().or(search.coverage());
        report(bugs.all());
        summary.fixed(search.ofBase().stream().flatMap(this::fixed).toList());
        new ExploreReport(search, request, unpatched != null, !marks.isEmpty())
                .addTo(summary, change -> culprit.apply(kernels, change));
    }

    private Explorer.Monitor monitor() {
        return new Explorer.Monitor() {
            @Override
            public boolean requested() {
                return context.stop().requested();
            }

            @Override
            public void stage(double share) {
                OverallProgress.stage(context, share);
            }

            @Override
            public void progress(String doing, long done, long all) {
                context.progress().at(doing, done, all);
            }
        };
    }

    /** The threads of a search take over the VMs that are booted already. */
    private void releaseVms() {
        runner.close();
        if (base != null) {
            base.close();
        }
    }

    private Search.Engine engine(int width) {
        Runner unpatched = base;
        releaseVms();
        return target.search().engine(width, runner.image(), unpatched == null ? null : unpatched.image());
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
        reported.add(bug);
        if (failures.of(bug).unreleased() && !context.baseline().accepts(test.signature())) {
            regressions.put(test.name(), bug.finding());
        }
        return test;
    }

    /** Every failure of the regression tests and of a default search that repeats. */
    List<KernelCex> survey() {
        List<Finding> found = new ArrayList<>();
        OverallProgress.stage(context, 0.1);
        for (int i = 0; i < target.regressions().size() && !context.stop().requested(); i++) {
            context.progress().at("replaying", i, target.regressions().size());
            Stream.ofNullable(replayOn(
                                    runner,
                                    KernelInput.read(target.regressions().get(i)))
                            .finding())
                    .forEach(found::add);
        }
        KernelMonitor monitor = new KernelMonitor(context, failures, round -> {});
        Search.Engine engine = engine(target.search().width(context));
        OverallProgress.stage(context, 1);
        Search.Result search = search(campaign, Search.Result.initial(List.of()), DEFAULT_CALLS, engine, monitor);
        monitor.end(search);
        search.errors().forEach(error -> summary.add(guestError(error, context)));
        search.bugs().forEach(bug -> found.add(bug.finding()));
        return found.stream()
                .takeWhile(any -> !context.stop().requested())
                .flatMap(finding -> Stream.ofNullable(finding.repeatedOn(runner)))
                .map(again -> failures.cex(again, Path.of(KernelFailures.name(again) + Counterexamples.ENDING)))
                .toList();
    }

    /** Reports which failures of the base are gone, unless the patch has failed. */
    void findFixed(Supplier<List<KernelCex>> ofBase) {
        if (regressions.isEmpty() && !context.stop().requested()) {
            summary.fixed(
                    ofBase.get().stream().flatMap(cex -> fixed(cex.finding())).toList());
        }
    }

    /** A fix is a failure that would be new if the patch were taken back, and that this run has not met elsewhere. */
    private Stream<Finding> fixed(Finding ofBase) {
        Runner unpatched = base;
        if (unpatched == null
                || !PatchVerdict.canShowFix(ofBase)
                || reported.stream().anyMatch(bug -> bug.finding().failure().sameAs(ofBase.failure()))) {
            return Stream.empty();
        }
        Judge reversed =
                new Judge(unpatched, campaign.kernel(), runner, new BitSet(), campaign.baseline(), context.stop());
        return reversed.judge(ofBase, true) instanceof Judgement.New gone ? Stream.of(gone.finding()) : Stream.empty();
    }

    void replay(List<KernelInput> inputs) {
        OverallProgress.stage(context, 1);
        replayAll(inputs, false);
    }

    /** In a check, regressions are shrunk, and the result of a possible security bug does not name its file. */
    private List<TestResult> replayAll(List<KernelInput> inputs, boolean check) {
        List<TestResult> tests = new ArrayList<>();
        List<Finding> fixed = new ArrayList<>();
        Runner unpatched = base;
        for (int i = 0; i < inputs.size() && !context.stop().requested() && !failedFast(); i++) {
            KernelInput input = inputs.get(i);
            context.progress().at("replaying", i, inputs.size());
            StepReplay.Result result = replayOn(runner, input);
            Finding finding = result.finding();
            TestResult test = TestResult.of(input.name(), result.verdict(), result.message());
            if (finding != null) {
                test = failed(input, finding, check);
            } else if (unpatched != null && !check && result.verdict() == Verdict.PASS) {
                Stream.ofNullable(replayOn(unpatched, input).finding())
                        .flatMap(this::fixed)
                        .forEach(fixed::add);
            }
            tests.add(test);
            summary.add(test);
        }
        summary.fixed(fixed);
        return tests;
    }

    private TestResult failed(KernelInput input, Finding finding, boolean check) {
        // One bug fails many files: only the first is shrunk and reported in full.
        boolean repeated = check
                && regressions.values().stream().anyMatch(seen -> seen.failure().sameAs(finding.failure()));
        Judgement judgement = judge.judge(finding, check && base != null && !repeated);
        Bug bug = new Bug(judgement.finding().signature(), judgement, 1);
        boolean secret = check && failures.of(bug).withheld(bug.finding());
        if (repeated && bug.isNew()) {
            return failures.replayed(input.name(), bug).withDetail("");
        }
        return noted(
                bug,
                secret || check && base != null && !bug.known()
                        ? failures.found(bug)
                        : failures.replayed(input.name(), bug));
    }

    private StepReplay.Result replayOn(Runner guest, KernelInput input) {
        Capabilities kernel = campaign.kernel();
        if (input instanceof KernelInput.Steps steps) {
            return StepReplay.replay(guest, kernel, steps.cex());
        }
        KernelCex cex = ((KernelInput.Calls) input).cex();
        for (Program program : cex.finding().programs()) {
            Feature missing = kernel.lacks(program);
            if (missing != null) {
                return skip("needs " + missing.text() + ": " + kernel.missing().get(missing));
            }
        }
        if (cex.pageSize() != kernel.pageSize()) {
            return skip("needs pages of " + cex.pageSize() / 1024 + " KB");
        }
        Outcome outcome = Timing.replay(guest, cex.finding());
        Failure failure = outcome.failure();
        String abandoned = outcome.abandoned();
        if (failure != null) {
            return new StepReplay.Result(
                    Verdict.FAIL, failure.text(), new Finding(cex.finding().earlier(), outcome.program(), failure));
        }
        if (!kernel.countsSlabs()
                && Gauge.named(cex.finding().failure().subject(), cex.pageSize())
                        .filter(Gauge::slab)
                        .isPresent()) {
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
        Judgement judgement = judge.judge(start, base != null);
        // The judge spends little on a known bug, but here the user has asked for it.
        Finding shrunk = base != null && judgement instanceof Judgement.New
                ? judgement.finding()
                : Shrinker.shrink(runner, campaign.kernel(), context.stop(), start, any -> true, any -> false);
        if (base != null) {
            summary.line(
                    "base",
                    judgement instanceof Judgement.Known known
                            ? known.rule().text()
                            : judgement instanceof Judgement.Unconfirmed doubt
                                    ? doubt.why().text()
                                    : "does not have this failure");
        }
        KernelFailures rules = failures.of(new Bug(shrunk.signature(), judgement, 1));
        Path output = rules.path(
                shrunk,
                file.toString().equals("-")
                        ? KernelFailures.name(shrunk) + Counterexamples.ENDING
                        : String.valueOf(file.getFileName()));
        String message = shrunk.program().calls().size() + " calls, was "
                + start.program().calls().size();
        if (rules.write(shrunk, output)) {
            summary.line("shrunk", message);
            summary.written(output, rules.withheld(shrunk));
            summary.add(TestResult.of(output.toString(), Verdict.PASS, message));
        } else {
            summary.add(TestResult.of(output.toString(), Verdict.INCONCLUSIVE, "not written"));
        }
    }
}
