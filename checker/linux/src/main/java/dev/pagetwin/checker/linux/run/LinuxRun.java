package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.kernel.oracle.Regression;
import dev.pagetwin.checker.cex.Counterexamples;
import dev.pagetwin.checker.host.Directories;
import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.explore.Change;
import dev.pagetwin.checker.kernel.explore.Kernels;
import dev.pagetwin.checker.kernel.fetch.Toolchain;
import dev.pagetwin.checker.kernel.oracle.Failure;
import dev.pagetwin.checker.kernel.oracle.Probe;
import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.kernel.triage.Finding;
import dev.pagetwin.checker.kernel.triage.Timing;
import dev.pagetwin.checker.kernel.vm.GuestException;
import dev.pagetwin.checker.kernel.vm.Setting;
import dev.pagetwin.checker.kernel.vm.VmConfig;
import dev.pagetwin.checker.kernel.vm.VmPool;
import dev.pagetwin.checker.linux.build.Build;
import dev.pagetwin.checker.linux.build.KernelBuilder;
import dev.pagetwin.checker.linux.coverage.CoverageGate;
import dev.pagetwin.checker.linux.coverage.CoverageReport;
import dev.pagetwin.checker.linux.coverage.Knob;
import dev.pagetwin.checker.linux.coverage.PatchCoverage;
import dev.pagetwin.checker.linux.coverage.Stacks;
import dev.pagetwin.checker.linux.patch.Series;
import dev.pagetwin.checker.linux.patch.SeriesReader;
import dev.pagetwin.checker.stop.Unsupported;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.checker.target.Output;
import dev.pagetwin.checker.target.RunContext;
import dev.pagetwin.checker.target.RunResult;
import dev.pagetwin.checker.target.TestResult;
import dev.pagetwin.checker.target.Verdict;
import dev.pagetwin.checker.text.Phrases;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** One command on a {@link LinuxTarget}. */
final class LinuxRun implements AutoCloseable {
    private final LinuxTarget target;
    private final LinuxTarget.Request request;
    private final RunContext context;
    private final SearchSettings search;

    /** The user's, or else one that the base decides. */
    private final long seed;

    private final KernelSummary summary;
    private final CoverageGate gate;
    private final Series series;
    private final LinuxKernels kernels;
    private final @Nullable Build baseBuild;
    private final Build patched;
    private final Stacks stacks;

    /** They stay booted for the whole command. */
    private final Map<Runner, VmPool> runners = new HashMap<>();

    /** The features that the series has lost, once the base was probed. */
    private @Nullable List<TestResult> lost;

    /** A base kernel that boots. */
    private record Base(Build build, VmConfig vm, Runner runner) {}

    /** Applies and builds the series, so that bad input is reported before anything boots. */
    LinuxRun(LinuxTarget target, RunContext given) {
        this.target = target;
        this.request = target.request();
        summary = new KernelSummary();
        gate = new CoverageGate(request.failUnder());
        series = SeriesReader.read(request.tree(), request.patch(), System.in);
        kernels = new LinuxKernels(target, series, given);
        int patches = series.patches().size();
        summary.line(
                Topic.SERIES,
                patches == 0
                        ? "none: testing the tree itself"
                        : series.description() + ", " + patches + (patches == 1 ? " patch" : " patches"));
        series.notes().forEach(note -> summary.line(Topic.SERIES, note));
        if (patches == 0 && request.noFunctionalChange()) {
            throw new BadInput("--no-functional-change: found no patch, expected --patch or uncommitted changes");
        }
        if (patches > 0) {
            kernels.compileChanged();
        }
        Build base = null;
        BadInput broken = null;
        try {
            OverallProgress.stage(given, 0.3);
            base = patches == 0 ? null : kernels.build(series.base());
        } catch (BadInput e) {
            broken = e;
            summary.line(
                    Topic.BASE,
                    "does not build, so failures cannot be blamed on the series: "
                            + String.valueOf(e.getMessage()).lines().findFirst().orElse(""));
        }
        baseBuild = base;
        try {
            OverallProgress.stage(given, 0.2);
            patched = kernels.build(series.patched());
        } catch (BadInput e) {
            if (broken != null && KernelBuilder.isCompileError(broken)) {
                throw new Unsupported(
                        "INCONCLUSIVE: the tree does not build without the series either\n" + broken.getMessage());
            }
            throw e;
        }
        seed = target.search().seeded() ? given.seed() : LinuxKernels.seed(base == null ? patched : base);
        // Only a long campaign is to differ from the last one.
        boolean repeats = given.budget().time() == null && target.search().resume() == null;
        context = repeats ? given.withSeed(seed) : given;
        search = repeats ? target.search().withFixedSeed() : target.search();
        stacks = new Stacks(patched, target.setup().toolchain());
        summary.detail(
                Topic.BUILD,
                Phrases.count(patched.compiled() + (base == null ? 0 : base.compiled()), "file") + " compiled");
        Path config = request.config();
        summary.line(
                Topic.CONFIG,
                (config == null ? "default" : config.toString())
                        + (request.debug() ? ", debug" : "")
                        + patched.notes().stream().map(note -> "; " + note).collect(Collectors.joining()));
    }

    KernelReport check() {
        if (series.patches().isEmpty()) {
            budget();
            return alone(run -> run.check(tree(null, ran -> false)));
        }
        PatchCoverage coverage = coverage();
        CoverageReport unrun = coverage.lines(new BitSet());
        if (!coverage.changesCode()
                || unrun.nothingBuilt()
                        && !unrun.optimisedAway()
                        && coverage.marks().isEmpty()
                        && gate.judge(unrun).verdict() != Verdict.PASS) {
            summary.line(Topic.KERNEL, "Linux " + LinuxKernels.release(patched) + ", not booted");
            return covered(List.of(), unrun, "no code changed; the series builds, and no search was needed");
        }
        budget();
        coverage.layouts().forEach(note -> summary.line(Topic.LAYOUT, note));
        Base base = bootBase();
        return compare(base, coverage, run -> {
            if (request.failFast()
                    && lostFeatures(base, run.features()).stream().anyMatch(TestResult::isNewFailure)) {
                summary.line(Topic.SKIPPED, "the replays and the search, because of --fail-fast");
                return;
            }
            run.check(tree(base, ran -> gate.wantsMoreSearch(coverage.measure(ran))));
        });
    }

    private KernelRun.Tree tree(@Nullable Base base, Predicate<BitSet> incomplete) {
        return new KernelRun.Tree((base == null ? patched : base.build()).directory(), seed, policy(base), incomplete);
    }

    KernelReport explore(ExploreRequest how) {
        if (series.patches().isEmpty()) {
            return alone(run -> run.explore(how, policy(null)));
        }
        Base base = bootBase();
        return compare(base, coverage(), run -> run.explore(how, policy(base)));
    }

    private ExploreReport.Policy policy(@Nullable Base base) {
        if (base == null && request.noFunctionalChange()) {
            summary.add(TestResult.of("base", Verdict.INCONCLUSIVE, "no working base to compare the behaviour with"));
        }
        return new ExploreReport.Policy(request.noFunctionalChange(), this::culprit);
    }

    private String culprit(Finding cex, Change change) {
        return PatchVerdict.firstFailing(series.patches(), patch -> {
                    try {
                        String value = Change.valueOn(kernels.vm(kernels.build(patch.after())), cex);
                        return change.difference().was().equals(value) ? Verdict.PASS : Verdict.FAIL;
                    } catch (BadInput | Unsupported | GuestException | Runner.Crash e) {
                        return Verdict.SKIP;
                    }
                })
                .text();
    }

    KernelReport replay(List<KernelInput> inputs) {
        return series.patches().isEmpty()
                ? alone(run -> run.replay(inputs, false))
                : compare(bootBase(), coverage(), run -> run.replay(inputs, request.noFunctionalChange()));
    }

    KernelReport shrink(KernelInput.Calls input, Path file) {
        Base base = bootBase();
        KernelTarget kernel = kernel(kernels.vm(patched), base);
        KernelRun.run(
                kernel,
                runner(kernel.vm()),
                base == null ? null : base.runner(),
                context,
                summary,
                run -> run.shrink(input, file));
        return summary.report(summary.tests(), context, KernelRun.SHRUNK);
    }

    private void budget() {
        Duration time = context.budget().time();
        Long steps = context.budget().steps();
        summary.detail(
                Topic.BUDGET,
                "the work of " + Phrases.count(steps == null ? KernelRun.PATCH_CALLS : steps, "call")
                        + (time == null ? "" : "; " + time.toSeconds() + " s for random programs"));
    }

    private PatchCoverage coverage() {
        context.progress().at("reading line numbers", 0, 0);
        List<String> settings = Stream.concat(
                        request.settings().stream().map(Setting::path),
                        Stream.of(request.append().split("\\s+")))
                .toList();
        PatchCoverage coverage =
                PatchCoverage.of(request.tree(), series, patched, target.setup().toolchain(), settings);
        for (Knob knob : coverage.knobs()) {
            String state = !knob.writable() ? "read-only" : knob.isAmong(settings) ? "set" : "not set";
            summary.line(Topic.KNOBS, knob.name() + " (" + knob.kind().text() + ", " + state + ")");
        }
        return coverage;
    }

    /** The instructions of the base that the series changes or deletes, with the branches of their conditions. */
    private BitSet oldCode(Build base) {
        Toolchain tools = target.setup().toolchain();
        PatchCoverage back = PatchCoverage.of(request.tree(), series.reversed(), base, tools, List.of());
        BitSet marks = back.added();
        marks.or(back.branches(new Stacks(base, tools)));
        return marks;
    }

    private @Nullable Base bootBase() {
        Build build = baseBuild;
        if (build == null) {
            return null;
        }
        VmConfig vm = kernels.vm(build).withMarks(oldCode(build));
        context.progress().at("booting the base", 0, 0);
        Runner runner = runner(vm);
        try {
            Map<Setting, String> refused = vm.refusedSettings(runner.vm());
            refused.forEach((setting, error) -> summary.line(Topic.BASE, "runs without --set " + setting + ": " + error));
            List<Setting> taken = vm.settings().stream()
                    .filter(setting -> !refused.containsKey(setting))
                    .toList();
            // A failure must come from the same VM in every runner.
            return new Base(build, vm.withSettings(taken), refused.isEmpty() ? runner : runner(vm.withSettings(taken)));
        } catch (GuestException | Runner.Crash e) {
            summary.line(Topic.BASE, "does not boot: " + e.getMessage());
            return null;
        }
    }

    private Runner runner(VmConfig vm) {
        VmPool vms = new VmPool(vm);
        Runner runner = new Runner(vms);
        runners.put(runner, vms);
        return runner;
    }

    @Override
    public void close() {
        runners.keySet().forEach(Runner::close);
        runners.values().forEach(VmPool::close);
    }

    private List<TestResult> lostFeatures(@Nullable Base base, Capabilities patched) {
        List<TestResult> tests = lost;
        if (tests == null) {
            tests = base == null ? List.of() : PatchVerdict.lostFeatures(featuresOf(base, patched), patched);
            lost = tests;
        }
        return tests;
    }

    /** Only a feature that the patched kernel lacks can have been lost, so the base is asked for no others. */
    private Capabilities featuresOf(Base base, Capabilities patched) {
        try {
            return Probe.features(base.runner(), feature -> !patched.has(feature));
        } catch (GuestException | Runner.Crash e) {
            summary.add(TestResult.of("base", Verdict.INCONCLUSIVE, "cannot be probed: " + e.getMessage()));
            return patched;
        }
    }

    private KernelTarget kernel(VmConfig vm, @Nullable Base base) {
        List<Path> known = series.patches().isEmpty()
                ? KernelTarget.knownIn(LinuxKernels.release(patched))
                : Directories.files(Counterexamples.directory().resolve("known"));
        return new KernelTarget(
                vm,
                base == null ? null : base.vm(),
                request.words(),
                known,
                search,
                target.regressions(),
                request.verbose(),
                request.failFast());
    }

    private KernelReport alone(Consumer<KernelRun> command) {
        writeLcov(CoverageReport.EMPTY);
        KernelRun.run(kernel(kernels.vm(patched), null), context, summary, command);
        return summary.report(summary.tests().stream().map(this::withLines).toList(), context, "");
    }

    private KernelReport compare(@Nullable Base base, PatchCoverage coverage, Consumer<KernelRun> command) {
        BitSet marks = coverage.marks();
        marks.or(coverage.branches(stacks));
        KernelTarget kernel = kernel(kernels.vm(patched).withMarks(marks), base);
        Runner runner = runner(kernel.vm());
        KernelRun.Done done =
                KernelRun.run(kernel, runner, base == null ? null : base.runner(), context, summary, command);
        OverallProgress.stage(context, 0.9);
        CoverageReport report = coverage.measure(done.coverage());
        Capabilities features = done.kernel();
        List<TestResult> lost = features == null ? List.of() : lostFeatures(base, features);
        List<TestResult> found = new ArrayList<>(lost);
        summary.tests().forEach(test -> found.add(withLines(test)));
        List<TestResult> tests = new ArrayList<>();
        Set<String> explained = new HashSet<>();
        for (TestResult test : found) {
            Finding finding = done.regressions().get(test.name());
            if (test.known() || test.isNewFailure() && context.baseline().accepts(test.signature())) {
 tests.add(test);
 } else if (base == null) {
                tests.add(PatchVerdict.withoutBase(test));
            } else if (finding != null
                    && features != null
                    && (explained.add(finding.failure().title()) || test.counterexample() != null)) {
                tests.add(explain(
                        test,
                        finding,
                        coverage.lines(instructions(runner, finding)),
                        new KernelFailures(kernel, features, context, true)));
            } else {
                boolean atBoot = lost.contains(test) || features == null && test.isNewFailure();
                TestResult told =
                        atBoot ? new PatchReport(series, context).explainBoot(test, blameAtBoot(test, base)) : test;
                tests.add(told.isNewFailure() ? PatchReport.atLine(told, "Divergence", report, any -> true) : told);
            }
        }
        if (tests.stream().allMatch(test -> test.verdict() == Verdict.SKIP)) {
            tests.add(TestResult.of("run", Verdict.INCONCLUSIVE, "no test ran"));
        }
        return covered(tests, report, "no new failure");
    }

    private TestResult withLines(TestResult test) {
        return test.known() ? test : test.withDetail(stacks.withLines(test.detail()));
    }

    private TestResult explain(TestResult test, Finding finding, CoverageReport ran, KernelFailures failures) {
        Failure failure = finding.failure();
        Finding located = new Finding(
                finding.earlier(), finding.program(), failure.withDetail(stacks.withLines(failure.detail())));
        Path file = test.counterexample();
        return new PatchReport(series, context)
                .explain(
                        test,
                        failures.cex(located, file == null ? Path.of(test.name()) : file),
                        ran,
                        PatchVerdict.firstFailing(series.patches(), patch -> after(patch, finding)));
    }

    private static BitSet instructions(Runner runner, Finding finding) {
        try {
            return runner.run(finding.earlier(), finding.program(), false)
                    .trace()
                    .coverage();
        } catch (GuestException | Runner.Crash e) {
            return new BitSet();
        }
    }

    private Verdict after(Series.Patch patch, Finding finding) {
        try (Runner runner = new Runner(kernels.vm(kernels.build(patch.after())))) {
            // The program may also meet an unrelated bug of the base.
            Timing.Replay replay = Timing.replay(runner, finding);
            return Regression.shownBy(replay.exact(), finding.failure())
                    || replay.failures().stream().anyMatch(one -> one.failure().sameAs(finding.failure()))
                    ? Verdict.FAIL
                    : Verdict.PASS;
        } catch (BadInput | Unsupported | GuestException | Runner.Crash e) {
            return Verdict.SKIP;
        }
    }

    private PatchVerdict.Culprit blameAtBoot(TestResult failure, Base base) {
        return PatchVerdict.firstFailing(series.patches(), one -> {
            try (Runner runner = new Runner(kernels.vm(kernels.build(one.after())))) {
                Capabilities features = Probe.features(runner);
                return PatchVerdict.atBoot(failure, featuresOf(base, features), features);
            } catch (Runner.Crash crash) {
                return failure.name().equals(KernelRun.BOOT) ? Verdict.FAIL : Verdict.SKIP;
            } catch (BadInput | Unsupported | GuestException e) {
                return Verdict.SKIP;
            }
        });
    }

    private KernelReport covered(List<TestResult> results, CoverageReport report, String passed) {
        writeLcov(report);
        List<TestResult> tests = new ArrayList<>(results);
        TestResult coverage = gate.judge(report);
        tests.add(coverage);
        // A failure ends the search early, and a shortfall is explained below the summary.
        summary.covered(
                report, coverage.verdict() == Verdict.PASS && tests.stream().noneMatch(TestResult::isNewFailure));
        return summary.report(tests, context, passed);
    }

    private void writeLcov(CoverageReport report) {
        Path file = request.lcov();
        if (file != null) {
            context.tryWrite(() -> Output.write(file, report.lcov()));
        }
    }
}
