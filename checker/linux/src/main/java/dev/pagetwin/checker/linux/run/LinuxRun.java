package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.cex.Counterexamples;
import dev.pagetwin.checker.host.Directories;
import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.compare.Change;
import dev.pagetwin.checker.kernel.fetch.Toolchain;
import dev.pagetwin.checker.kernel.oracle.Failure;
import dev.pagetwin.checker.kernel.oracle.Probe;
import dev.pagetwin.checker.kernel.oracle.Regression;
import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.kernel.replay.KernelInput;
import dev.pagetwin.checker.kernel.search.Budget;
import dev.pagetwin.checker.kernel.state.State;
import dev.pagetwin.checker.kernel.text.KernelCex;
import dev.pagetwin.checker.kernel.triage.Finding;
import dev.pagetwin.checker.kernel.triage.Timing;
import dev.pagetwin.checker.kernel.vm.GuestException;
import dev.pagetwin.checker.kernel.vm.Setting;
import dev.pagetwin.checker.kernel.vm.VmConfig;
import dev.pagetwin.checker.kernel.vm.VmPool;
import dev.pagetwin.checker.linux.build.Build;
import dev.pagetwin.checker.linux.build.ProgramBuilder;
import dev.pagetwin.checker.linux.coverage.CoverageGate;
import dev.pagetwin.checker.linux.coverage.CoverageReport;
import dev.pagetwin.checker.linux.coverage.DeletedLines;
import dev.pagetwin.checker.linux.coverage.Knob;
import dev.pagetwin.checker.linux.coverage.PatchCoverage;
import dev.pagetwin.checker.linux.coverage.Stacks;
import dev.pagetwin.checker.linux.patch.Overlay;
import dev.pagetwin.checker.linux.patch.Series;
import dev.pagetwin.checker.linux.patch.SeriesReader;
import dev.pagetwin.checker.linux.repro.Reproducers;
import dev.pagetwin.checker.stop.Unsupported;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.checker.target.Output;
import dev.pagetwin.checker.target.RunContext;
import dev.pagetwin.checker.target.TestResult;
import dev.pagetwin.checker.target.Verdict;
import dev.pagetwin.checker.text.Phrases;
import dev.pagetwin.spec.syscall.Program;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** One command on a {@link LinuxTarget}. */
final class LinuxRun implements AutoCloseable {
    /** In steps. A shorter search would not reach every strategy. */
    private static final long MIN_STEPS = 4_000;

    private final LinuxTarget target;
    private final LinuxTarget.Request request;
    private final RunContext context;
    private final SearchSettings search;

    /** The user's, or else one that the base decides. */
    private final long seed;

    /** That of the first search, so that the further ones share its index. */
    private final Budget indexBudget;

    private final KernelSummary summary;
    private final CoverageGate gate;
    private final Series series;
    private final UserTests tests;
    private final LinuxKernels kernels;
    private final boolean ownsKernels;
    private final @Nullable Build baseBuild;
    private final Build patched;
    private final Stacks stacks;

    /** None, except in a further search. */
    private final KnobValues values;

    private final Findings all;

    /** They stay booted for the whole command. */
    private final Map<Runner, VmPool> runners = new HashMap<>();

    /** The features that the series has lost. */
    private List<TestResult> lost = List.of();

    /** Null until the base was probed. */
    private @Nullable Capabilities baseFeatures;

    /** A base kernel that boots. */
    private record Base(Build build, VmConfig vm, Runner runner, PatchCoverage reversed) {}

    /** What the searches have found and run so far. The {@code leads} have run deleted lines, on the base alone. */
    private record Findings(
            List<TestResult> tests, BitSet ran, BitSet ranOnBase, List<Program> samples, List<State> leads) {}

    /** What a command does for changed lines that its own programs have not run. */
    private enum Mode {
        /** It searches with other values of the new knobs, and on the base. */
        CHECK,
        EXPLORE,
        /** The base has run the same programs already. */
        REPLAY
    }

    /** Applies and builds the series, so that bad input is reported before anything boots. With {@code selftests}, those of the series join the tests. */
    LinuxRun(LinuxTarget target, UserTests named, boolean selftests, RunContext given) {
        this.target = target;
        this.request = target.request();
        summary = new KernelSummary();
        values = KnobValues.NONE;
        all = new Findings(new ArrayList<>(), new BitSet(), new BitSet(), new ArrayList<>(), new ArrayList<>());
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
        tests = Selftests.compile(named, selftests, target, series, given, summary);
        ownsKernels = true;
        BuiltSeries built = kernels.buildSeries(given, summary);
        Build base = built.base();
        baseBuild = base;
        patched = built.patched();
        seed = target.search().seeded() ? given.seed() : LinuxKernels.seed(base == null ? patched : base);
        // Only a long campaign is to differ from the last one.
        boolean repeats = given.budget().time() == null && target.search().resume() == null;
        context = repeats ? given.withSeed(seed) : given;
        search = target.search();
        indexBudget = KernelSearch.budget(given, Budget.FOR_PATCH).forIndex();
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

    /** A further search on the kernels of the first, with a summary of its own. */
    private LinuxRun(LinuxRun first, KnobValues values, @Nullable Long steps) {
        this.values = values;
        target = first.target;
        request = first.request;
        seed = first.seed;
        indexBudget = first.indexBudget;
        gate = first.gate;
        series = first.series;
        tests = first.tests;
        kernels = first.kernels;
        ownsKernels = false;
        baseBuild = first.baseBuild;
        patched = first.patched;
        stacks = first.stacks;
        summary = first.summary.further();
        all = first.all;
        RunContext given = first.context;
        context = new RunContext(
                new dev.pagetwin.checker.target.Budget(null, steps),
                seed,
                given.threads(),
                given.out(),
                OverallProgress.further(
                        given, values.equals(KnobValues.NONE) ? "for deleted lines" : "with other knob values"),
                given.stop(),
                values.in(given.baseline()),
                given.errors());
        search = new SearchSettings(
                first.search.cache(),
                first.search.mirror(),
                true,
                first.search.strategies(),
                null,
                first.search.cluster());
    }

    private VmConfig vm(Build build) {
        return values.in(kernels.vm(build));
    }

    KernelReport run() {
        if (series.patches().isEmpty()) {
            return alone(run -> tests.run(run, built(null), 1), UserTests.PASSED);
        }
        PatchCoverage coverage = coverage();
        return compare(Mode.REPLAY, tested(coverage), bootBase(), coverage, run -> {
            // The probes of features are no part of the user's question.
            run.runner().coverage().and(run.runner().vm().bootTrace().coverage());
            tests.run(run, built(coverage), 1);
        });
    }

    private UserTests.Built built(@Nullable PatchCoverage coverage) {
        return new UserTests.Built(
                stacks, coverage, request.noFunctionalChange(), kernels.sources(stacks, baseBuild), all.ranOnBase());
    }

    KernelReport check() {
        if (series.patches().isEmpty()) {
            return alone(run ->
                    tests.before(run, built(null), () -> new KernelSearch(run).check(tree(null, ran -> false))));
        }
        PatchCoverage coverage = coverage();
        CoverageReport unrun = coverage.lines(new BitSet());
        if (!coverage.changesCode()
                || unrun.nothingBuilt()
                        && !unrun.optimisedAway()
                        && coverage.changedCode().isEmpty()
                        && gate.judge(unrun).verdict() != Verdict.PASS) {
            if (!tests.isEmpty()) {
                return run();
            }
            summary.line(Topic.KERNEL, "Linux " + LinuxKernels.release(patched) + ", not booted");
            return covered(List.of(), unrun, "no code changed; the series builds, and no search was needed");
        }
        coverage.layouts().forEach(note -> summary.line(Topic.LAYOUT, note));
        Runner tested = tested(coverage);
        Base base = bootBaseBeside(tested);
        return compare(Mode.CHECK, tested, base, coverage, run -> {
            if (request.failFast()
                    && lostFeatures(base, run.features()).stream().anyMatch(TestResult::isNewFailure)) {
                summary.line(Topic.SKIPPED, "the search, because of --fail-fast");
                return;
            }
            tests.before(run, built(coverage), () -> new KernelSearch(run).check(tree(base, incomplete(coverage))));
        });
    }

    private KernelSearch.Tree tree(@Nullable Base base, Predicate<BitSet> incomplete) {
        return tree(
                base == null ? patched : base.build(), tested -> baseFeatures(base, tested), policy(base), incomplete);
    }

    private KernelSearch.Tree tree(
            Build base,
            UnaryOperator<Capabilities> features,
            SearchReport.Policy policy,
            Predicate<BitSet> incomplete) {
        List<String> files =
                series.changes().stream().map(Series.FileChange::path).toList();
        return new KernelSearch.Tree(
                base.directory(),
                indexBudget,
                LinuxKernels.seed(base),
                features,
                policy,
                incomplete,
                files,
                List.copyOf(all.leads()));
    }

    KernelReport explore(ExploreRequest how) {
        if (series.patches().isEmpty()) {
            return alone(run -> new KernelSearch(run).explore(how, policy(null)));
        }
        PatchCoverage coverage = coverage();
        Runner tested = tested(coverage);
        Base base = bootBaseBeside(tested);
        return compare(Mode.EXPLORE, tested, base, coverage, run -> new KernelSearch(run).explore(how, policy(base)));
    }

    private SearchReport.Policy policy(@Nullable Base base) {
        if (base == null && request.noFunctionalChange()) {
            summary.add(TestResult.of("base", Verdict.INCONCLUSIVE, "no working base to compare the behaviour with"));
        }
        return new SearchReport.Policy(request.noFunctionalChange() && values.equals(KnobValues.NONE), this::culprit);
    }

    private String culprit(Change change) {
        return PatchVerdict.firstFailing(series.patches(), patch -> {
                    try {
                        String value = Change.valueOn(vm(kernels.build(patch.after())), change.counterexample());
                        return change.difference().was().equals(value) ? Verdict.PASS : Verdict.FAIL;
                    } catch (BadInput | Unsupported | GuestException | Runner.Crash e) {
                        return Verdict.SKIP;
                    }
                })
                .text();
    }

    KernelReport replay(List<KernelInput> inputs, DebugRequest debug) {
        if (series.patches().isEmpty()) {
            return alone(run -> new KernelReplay(run).replay(inputs, false, debugger(run, debug)));
        }
        PatchCoverage coverage = coverage();
        return compare(
                Mode.REPLAY,
                tested(coverage),
                bootBase(),
                coverage,
                run -> new KernelReplay(run).replay(inputs, request.noFunctionalChange(), debugger(run, debug)));
    }

    KernelReport shrink(KernelInput.Calls input, Path file) {
        Base base = bootBase();
        KernelTarget kernel = kernel(vm(patched), base);
        KernelRun.run(
                kernel,
                runner(kernel.vm()),
                base == null ? null : base.runner(),
                context,
                summary,
                run -> new KernelReplay(run).shrink(input, file));
        return summary.report(summary.tests(), context, KernelReplay.SHRUNK);
    }

    private Debugger debugger(KernelRun run, DebugRequest debug) {
        return new Debugger(run, debug, kernels.sources(stacks, baseBuild));
    }

    private PatchCoverage coverage() {
        context.progress().at("reading line numbers", 0, 0);
        return PatchCoverage.of(request.tree(), series, patched, target.setup().toolchain(), settings());
    }

    private List<String> settings() {
        return Stream.concat(
                        request.settings().stream().map(Setting::path),
                        Stream.of(request.append().split("\\s+")))
                .toList();
    }

    private Runner tested(PatchCoverage coverage) {
        return runner(vm(patched).withChangedCode(union(coverage.changedCode(), coverage.branches(stacks))));
    }

    /** Until the search starts only this thread has work, so a second one boots the VMs that both will need. */
    private @Nullable Base bootBaseBeside(Runner tested) {
        if (search.cluster() != null || search.threads(context) == 1) {
            return bootBase();
        }
        ExecutorService helper = Executors.newSingleThreadExecutor();
        Consumer<Runner> bootAhead =
                runner -> Stream.ofNullable(runners.get(runner)).forEach(vms -> vms.bootAhead(helper));
        try {
            Stream.of(tested, tested).forEach(bootAhead);
            Base base = bootBase();
            Stream.ofNullable(base).map(Base::runner).forEach(bootAhead);
            return base;
        } finally {
            helper.shutdown();
        }
    }

    private @Nullable Base bootBase() {
        Build build = baseBuild;
        if (build == null) {
            return null;
        }
        Toolchain tools = target.setup().toolchain();
        PatchCoverage reversed = PatchCoverage.of(request.tree(), series.reversed(), build, tools, settings());
        BitSet oldCode = reversed.added();
        oldCode.or(reversed.branches(new Stacks(build, tools)));
        VmConfig vm = vm(build).withChangedCode(oldCode);
        context.progress().at("booting the base", 0, 0);
        Runner runner = runner(vm);
        try {
            Map<Setting, String> refused = vm.refusedSettings(runner.vm());
            refused.forEach(
                    (setting, error) -> summary.line(Topic.BASE, "runs without --set " + setting + ": " + error));
            List<Setting> taken = vm.settings().stream()
                    .filter(setting -> !refused.containsKey(setting))
                    .toList();
            // A failure must come from the same VM in every runner.
            return new Base(
                    build,
                    vm.withSettings(taken),
                    refused.isEmpty() ? runner : runner(vm.withSettings(taken)),
                    reversed);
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
        if (ownsKernels) {
            kernels.close();
        }
    }

    private List<TestResult> lostFeatures(@Nullable Base base, Capabilities patched) {
        // To take a call's effect away may be what a knob is for.
        lost = PatchVerdict.lostFeatures(baseFeatures(base, patched), patched).stream()
                .map(test -> test.isNewFailure() || values.equals(KnobValues.NONE)
                        ? test
                        : TestResult.of(test.name(), Verdict.SKIP, test.message()))
                .toList();
        return lost;
    }

    private Capabilities baseFeatures(@Nullable Base base, Capabilities patched) {
        if (baseFeatures == null) {
            baseFeatures = base == null ? patched : featuresOf(base, patched);
        }
        return baseFeatures;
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
                values.options(request.words(), request.append()),
                known,
                search,
                target.regressions(),
                request.verbose(),
                request.failFast());
    }

    private KernelReport alone(Consumer<KernelRun> command) {
        return alone(command, "");
    }

    private KernelReport alone(Consumer<KernelRun> command, String passed) {
        writeLcov(CoverageReport.EMPTY);
        KernelRun.run(kernel(vm(patched), null), context, summary, command);
        return summary.report(summary.tests().stream().map(this::withLines).toList(), context, passed);
    }

    private KernelReport compare(
            Mode mode, Runner runner, @Nullable Base base, PatchCoverage coverage, Consumer<KernelRun> command) {

        KnobSurvey survey =
                new KnobSurvey(some -> some.in(vm(patched)), request.settings().size());
        TestResult handlers = null;
        if (base != null && !coverage.knobs().isEmpty()) {
            context.progress().at("reading and writing the new knobs", 0, 0);
            handlers = withLines(survey.run(coverage.knobs(), runner, base.runner()));
            all.ran().or(survey.ran());
        }
        all.tests().addAll(test(runner, base, coverage, command));
        // A kernel that does not boot has failed the survey too.
        if (base != null && handlers != null && goesOn()) {
            all.tests().add(handlers);
            searchWithKnobs(mode, survey, runner.image().changedCode(), base, coverage);
        } else {
            coverage.knobs()
                    .forEach(knob -> summary.line(
                            Topic.KNOBS,
                            knob.name() + (knob.isAmong(settings()) ? " (set)" : " (no other value was searched)")));
        }
        CoverageReport report = base == null
                ? DeletedLines.withoutBase(coverage.measure(all.ran()))
                : withDeletedLines(mode, runner.image().changedCode(), base, coverage);
        return covered(all.tests(), report, "no new failure");
    }

    private boolean goesOn() {
        return !context.stop().requested()
                && all.tests().stream()
                        .noneMatch(test ->
                                test.isNewFailure() && !context.baseline().accepts(test.signature()));
    }

    /** Whether more search is worth while, if it has run these instructions so far. */
    private Predicate<BitSet> incomplete(PatchCoverage coverage) {
        return ran -> gate.wantsMoreSearch(coverage.measure(union(ran, all.ran())));
    }

    private static BitSet union(BitSet one, BitSet other) {
        BitSet both = (BitSet) one.clone();
        both.or(other);
        return both;
    }

    private void searchWithKnobs(Mode mode, KnobSurvey survey, BitSet changedCode, Base base, PatchCoverage coverage) {
        List<Knob> unset = coverage.unsetKnobs();
        List<String> searched = new ArrayList<>();
        for (KnobValues some :
                survey.searches(unset.stream().map(survey::choices).toList())) {
            if (mode == Mode.CHECK && goesOn()) {
                // A feature that is off by default has not been searched at all.
                boolean whole = searched.isEmpty() && unset.stream().anyMatch(survey::mayBeOff);
                searched.addAll(some.assignments());
                coverage.searchedWith(some.assignments());
                try (LinuxRun further = new LinuxRun(this, some, share(whole))) {
                    for (TestResult test : further.searchAgain(changedCode, base, coverage)) {
                        boolean listed = context.baseline().signatures().contains(test.signature());
                        all.tests().add(listed ? test : test.withSignature(test.signature() + some.signature()));
                    }
                    further.lost.stream().forEach(test -> summary.line(Topic.SKIPPED, test.name() + some.signature()));
                    List<TestResult> changes = further.summary.changes().stream()
                            .map(change -> change.withDetail(change.detail() + "\n  with" + some.options("", "")))
                            .toList();
                    summary.compared(changes, false);
                    all.tests().addAll(changes);
                }
            }
        }
        for (Knob knob : coverage.knobs()) {
            String state = unset.contains(knob) ? survey.describe(knob, searched) : "set";
            summary.line(Topic.KNOBS, knob.name() + " (" + knob.kind().text() + ", " + state + ")");
            survey.files(knob).stream().limit(1).forEach(file -> coverage.found(knob, file));
        }
    }

    /** The steps of a further search: the whole once more, or a quarter. Null for the default. */
    private @Nullable Long share(boolean whole) {
        Long steps = context.budget().steps();
        long calls = steps == null ? Budget.FOR_PATCH.steps() : steps;
        return whole ? steps : Long.valueOf(Math.max(Math.min(calls, MIN_STEPS), calls / 4));
    }

    /** Returns the results that can change the verdict. Each names the values of the knobs. */
    private List<TestResult> searchAgain(BitSet changedCode, Base base, PatchCoverage coverage) {
        Runner runner = runner(vm(patched).withChangedCode(changedCode));
        String with = values.equals(KnobValues.NONE) ? "" : "with" + values.options("", "") + "\n";
        try {
            return test(runner, base, coverage, run -> new KernelSearch(run).check(tree(base, incomplete(coverage))))
                    .stream()
                    .filter(test -> test.isNewFailure() || test.verdict() == Verdict.INCONCLUSIVE)
                    .map(test -> test.withDetail(with + test.detail()))
                    .toList();
        } catch (BadInput refused) {
            return List.of(
                    TestResult.of("knobs", Verdict.INCONCLUSIVE, "the kernel does not take these values together")
                            .withDetail(with + refused.getMessage()));
        }
    }

    /** The base runs samples of the searches, and is searched itself if the verdict hangs on that. */
    private CoverageReport withDeletedLines(Mode mode, BitSet changedCode, Base base, PatchCoverage coverage) {
        DeletedLines deleted = new DeletedLines(coverage, base.reversed());
        CoverageReport added = coverage.measure(all.ran());
        // After a search, what this runner has run depends on the cache.
        BitSet ran = mode == Mode.REPLAY ? base.runner().coverage() : new BitSet();
        ran.or(all.ranOnBase());
        base.runner().close();
        try (Runner runner = new Runner(base.runner().image())) {
            deleted.run(runner, all.samples(), ran, context);
        } catch (GuestException | Runner.Crash e) {
            summary.line(Topic.BASE, "has stopped while it ran the deleted lines: " + e.getMessage());
        }
        BitSet missed = deleted.missed(ran);
        Predicate<BitSet> passes =
                more -> gate.judge(deleted.addTo(added, union(ran, more))).verdict() == Verdict.PASS;
        if (mode == Mode.CHECK && goesOn() && !passes.test(ran) && passes.test(missed)) {
            summary.detail(Topic.BUDGET, "a further search of the base, for deleted lines that had not run");
            try (LinuxRun further = new LinuxRun(this, KnobValues.NONE, share(true))) {
                ran.or(further.searchBase(base, missed, passes.negate()));
            }
        }
        // A deleted line is tested only when the patched kernel has made the calls that ran it.
        if (!all.leads().isEmpty() && goesOn()) {
            try (LinuxRun further = new LinuxRun(this, KnobValues.NONE, share(false))) {
                all.tests().addAll(further.searchAgain(changedCode, base, coverage));
                List<TestResult> changes = further.summary.changes();
                summary.compared(changes, request.noFunctionalChange());
                changes.stream().filter(change -> !change.isNewFailure()).forEach(all.tests()::add);
            }
        }
        return deleted.addTo(added, ran);
    }

    /** Returns the instructions that ran. The base is compared with itself, so that none of its bugs is new. */
    private BitSet searchBase(Base base, BitSet changedCode, Predicate<BitSet> incomplete) {
        VmConfig vm = base.vm().withChangedCode(changedCode);
        KernelSearch.Tree tree = tree(base.build(), UnaryOperator.identity(), SearchReport.Policy.LENIENT, incomplete);
        return KernelRun.run(kernel(vm, base), runner(vm), base.runner(), context, summary, run -> {
                    KernelSearch ofBase = new KernelSearch(run);
                    ofBase.check(tree);
                    all.leads().addAll(ofBase.hits());
                })
                .coverage();
    }

    /** Runs a command on the patched kernel, adds what it ran to {@code all}, and explains its failures. */
    private List<TestResult> test(
            Runner runner, @Nullable Base base, PatchCoverage coverage, Consumer<KernelRun> command) {
        KernelTarget kernel = kernel(vm(patched).withChangedCode(runner.image().changedCode()), base);
        KernelRun.Done done =
                KernelRun.run(kernel, runner, base == null ? null : base.runner(), context, summary, command);
        OverallProgress.stage(context, 0.9);
        all.ran().or(done.coverage());
        all.samples().addAll(done.samples());
        CoverageReport report = coverage.lines(done.coverage());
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
                        runner,
                        base,
                        coverage.lines(instructions(runner, finding)),
                        new KernelFailures(kernel, features, context, true)));
            } else {
                boolean atBoot = lost.contains(test) || features == null && test.isNewFailure();
                TestResult told =
                        atBoot ? new PatchReport(series, context).explainBoot(test, blameAtBoot(test, base)) : test;
                tests.add(
                        told.isNewFailure() && (told.location() == null || told.counterexample() != null)
                                ? PatchReport.atLine(told, "Divergence", report, any -> true)
                                : told);
            }
        }
        if (tests.stream().allMatch(test -> test.verdict() == Verdict.SKIP)) {
            tests.add(TestResult.of("run", Verdict.INCONCLUSIVE, "no test ran"));
        }
        return tests;
    }

    private TestResult withLines(TestResult test) {
        return test.known() ? test : test.withDetail(stacks.withLines(test.detail()));
    }

    private TestResult explain(
            TestResult test, Finding finding, Runner runner, Base base, CoverageReport ran, KernelFailures failures) {
        Failure failure = finding.failure();
        Finding located = new Finding(
                finding.earlier(), finding.program(), failure.withDetail(stacks.withLines(failure.detail())));
        Path file = test.counterexample();
        KernelCex cex = failures.cex(located, file == null ? Path.of(test.name()) : file);
        ProgramBuilder builder =
                new ProgramBuilder(target.setup(), target.cache().root(), null, Overlay.NONE, context.progress());
        return new PatchReport(series, context)
                .explain(
                        test,
                        cex,
                        () -> new Reproducers(builder, vm(patched), base.vm(), context.stop()).of(cex, runner),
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
        try (Runner runner = new Runner(vm(kernels.build(patch.after())))) {
            // The program may also meet an unrelated bug of the base.
            Timing.Replay replay = Timing.replay(runner, finding);
            return Regression.shownBy(replay.exact(), finding.failure())
                            || replay.failures().stream()
                                    .anyMatch(one -> one.failure().sameAs(finding.failure()))
                    ? Verdict.FAIL
                    : Verdict.PASS;
        } catch (BadInput | Unsupported | GuestException | Runner.Crash e) {
            return Verdict.SKIP;
        }
    }

    private PatchVerdict.Culprit blameAtBoot(TestResult failure, Base base) {
        return PatchVerdict.firstFailing(series.patches(), one -> {
            try (Runner runner = new Runner(vm(kernels.build(one.after())))) {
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
