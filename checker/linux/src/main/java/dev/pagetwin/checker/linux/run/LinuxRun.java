package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.common.result.BadInput;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.result.TestResult;
import dev.pagetwin.checker.common.result.Verdict;
import dev.pagetwin.checker.common.stop.Unsupported;
import dev.pagetwin.checker.linux.calls.Capabilities;
import dev.pagetwin.checker.linux.cex.KernelCex;
import dev.pagetwin.checker.linux.compare.Change;
import dev.pagetwin.checker.linux.coverage.CoverageGate;
import dev.pagetwin.checker.linux.coverage.CoverageReport;
import dev.pagetwin.checker.linux.coverage.DeletedLines;
import dev.pagetwin.checker.linux.coverage.Knob;
import dev.pagetwin.checker.linux.coverage.PatchCoverage;
import dev.pagetwin.checker.linux.coverage.Stacks;
import dev.pagetwin.checker.linux.kbuild.Build;
import dev.pagetwin.checker.linux.kbuild.ProgramBuilder;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.FeatureProbe;
import dev.pagetwin.checker.linux.oracle.Regression;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.patch.Overlay;
import dev.pagetwin.checker.linux.patch.Series;
import dev.pagetwin.checker.linux.replay.KernelInput;
import dev.pagetwin.checker.linux.repro.Reproducers;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.setup.Toolchain;
import dev.pagetwin.checker.linux.state.State;
import dev.pagetwin.checker.linux.triage.Finding;
import dev.pagetwin.checker.linux.triage.Timing;
import dev.pagetwin.checker.linux.vm.GuestException;
import dev.pagetwin.checker.linux.vm.Setting;
import dev.pagetwin.checker.linux.vm.VmConfig;
import dev.pagetwin.checker.linux.vm.VmPool;
import dev.pagetwin.checker.model.cex.Counterexamples;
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
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** One command on a {@link LinuxTarget}. */
final class LinuxRun implements AutoCloseable {
    /** In steps. A shorter search would not reach every strategy. */
    private static final long MIN_STEPS = 4_000;

    private final BuiltSeries kernels;
    private final LinuxTarget.Request request;
    private final Series series;
    private final RunContext context;
    private final SearchSettings search;
    private final KernelSummary summary;
    private final CoverageGate gate;

    /** None, except in a further search. */
    private final KnobValues values;

    private final Shared all;

    /** They stay booted for the whole command. */
    private final Map<Runner, VmPool> runners = new HashMap<>();

    /** The features that the series has lost. */
    private List<TestResult> lost = List.of();

    /** Null until the base was probed. */
    private @Nullable Capabilities baseFeatures;

    /** A base kernel that boots. */
    private record Base(VmConfig vm, Runner runner, PatchCoverage reversed) {}

    /** What the searches of one command share, and have found and run so far. */
    private static final class Shared {
        /** That of the first search, so that the further ones use its index. */
        final SearchBudget indexBudget;

        final List<TestResult> tests = new ArrayList<>();
        final BitSet ran = new BitSet();
        final BitSet ranOnBase = new BitSet();
        final List<Program> samples = new ArrayList<>();

        /** These have run deleted lines, on the base alone. */
        final List<State> leads = new ArrayList<>();

        Shared(SearchBudget indexBudget) {
            this.indexBudget = indexBudget;
        }
    }

    /** What a command does for changed lines that its own programs have not run. */
    private enum Mode {
        /** It searches with other values of the new knobs, and on the base. */
        CHECK,
        EXPLORE,
        /** The base has run the same programs already. */
        REPLAY
    }

    private LinuxRun(
            BuiltSeries kernels,
            RunContext context,
            SearchSettings search,
            KernelSummary summary,
            KnobValues values,
            Shared all) {
        this.kernels = kernels;
        this.request = kernels.target().request();
        this.series = kernels.series();
        this.context = context;
        this.search = search;
        this.summary = summary;
        this.gate = new CoverageGate(request.failUnder());
        this.values = values;
        this.all = all;
    }

    static LinuxRun of(BuiltSeries kernels, RunContext given, KernelSummary summary) {
        SearchSettings search = kernels.target().search();
        // Only a long campaign is to differ from the last one.
        boolean repeats = given.budget().time() == null && search.resume() == null;
        RunContext context = repeats && !search.seeded() ? given.withSeed(kernels.seed()) : given;
        Shared all =
                new Shared(KernelSearch.budget(given, SearchBudget.FOR_PATCH).forIndex());
        return new LinuxRun(kernels, context, search, summary, KnobValues.NONE, all);
    }

    /** A further search on the same kernels, with a summary of its own. It has the {@code whole} budget once more, or a quarter. */
    private LinuxRun further(KnobValues other, boolean whole) {
        Long steps = context.budget().steps();
        long first = steps == null ? SearchBudget.FOR_PATCH.steps() : steps;
        Long quarter = Math.max(Math.min(first, MIN_STEPS), first / 4);
        String name = other.equals(KnobValues.NONE) ? "for deleted lines" : "with other knob values";
        RunContext next = new RunContext(
                new dev.pagetwin.checker.common.result.Budget(null, whole ? steps : quarter),
                search.seeded() ? context.seed() : kernels.seed(),
                context.threads(),
                context.out(),
                OverallProgress.further(context, name),
                context.stop(),
                other.in(context.baseline()),
                context.errors());
        SearchSettings unsaved =
                new SearchSettings(search.cache(), search.mirror(), true, search.strategies(), null, search.cluster());
        return new LinuxRun(kernels, next, unsaved, summary.further(), other, all);
    }

    private VmConfig vm(Build build) {
        return values.in(kernels.vm(build));
    }

    KernelReport run(UserTests tests) {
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
        return new UserTests.Built(kernels, coverage, all.ranOnBase);
    }

    KernelReport check(UserTests tests) {
        if (series.patches().isEmpty()) {
            return alone(
                    run -> tests.before(run, built(null), () -> new KernelSearch(run).check(tree(null, ran -> false))),
                    "");
        }
        PatchCoverage coverage = coverage();
        CoverageReport unrun = coverage.lines(new BitSet());
        if (!coverage.changesCode()
                || unrun.nothingBuilt()
                        && !unrun.optimisedAway()
                        && coverage.changedCode().isEmpty()
                        && gate.judge(unrun).verdict() != Verdict.PASS) {
            if (!tests.isEmpty()) {
                return run(tests);
            }
            summary.line(Topic.KERNEL, "Linux " + kernels.patched().release() + ", not booted");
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
        return new KernelSearch.Tree(
                kernels, all.indexBudget, tested -> baseFeatures(base, tested), policy(base), incomplete, all.leads);
    }

    KernelReport explore(ExploreRequest how) {
        if (series.patches().isEmpty()) {
            return alone(run -> new KernelSearch(run).explore(how, policy(null)), "");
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

    KernelReport replay(List<KernelInput> inputs, DebugRequest debug) {
        Consumer<KernelRun> command = run ->
                new KernelReplay(run).replay(inputs, request.noFunctionalChange(), new Debugger(run, debug, kernels));
        if (series.patches().isEmpty()) {
            return alone(command, "");
        }
        PatchCoverage coverage = coverage();
        return compare(Mode.REPLAY, tested(coverage), bootBase(), coverage, command);
    }

    KernelReport shrink(KernelInput.Calls input, Path file) {
        VmConfig vm = vm(kernels.patched());
        runOn(vm, runner(vm), bootBase(), run -> new KernelReplay(run).shrink(input, file));
        return summary.report(summary.tests(), context, KernelReplay.SHRUNK);
    }

    private PatchCoverage coverage() {
        context.progress().at("reading line numbers", 0, 0);
        return PatchCoverage.of(
                request.tree(),
                series,
                kernels.patched(),
                kernels.target().setup().toolchain(),
                settings());
    }

    private List<String> settings() {
        return Stream.concat(
                        request.settings().stream().map(Setting::path),
                        Stream.of(request.append().split("\\s+")))
                .toList();
    }

    private Runner tested(PatchCoverage coverage) {
        return runner(vm(kernels.patched())
                .withChangedCode(union(coverage.changedCode(), coverage.branches(kernels.stacks()))));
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
        Build build = kernels.base();
        if (build == null) {
            return null;
        }
        Toolchain tools = kernels.target().setup().toolchain();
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
                    vm.withSettings(taken), refused.isEmpty() ? runner : runner(vm.withSettings(taken)), reversed);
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
            return FeatureProbe.features(base.runner(), feature -> !patched.has(feature));
        } catch (GuestException | Runner.Crash e) {
            summary.add(TestResult.of("base", Verdict.INCONCLUSIVE, "cannot be probed: " + e.getMessage()));
            return patched;
        }
    }

    /** Null if the kernel did not boot. */
    private @Nullable KernelRun runOn(VmConfig vm, Runner runner, @Nullable Base base, Consumer<KernelRun> command) {
        List<Path> known = series.patches().isEmpty()
                ? KernelTarget.knownIn(kernels.patched().release())
                : Directories.files(Counterexamples.directory().resolve("known"));
        KernelTarget kernel = new KernelTarget(
                vm,
                base == null ? null : base.vm(),
                values.options(request.words(), request.append()),
                known,
                search,
                kernels.target().regressions(),
                request.verbose(),
                request.failFast());
        return KernelRun.run(kernel, runner, base == null ? null : base.runner(), context, summary, command);
    }

    private KernelReport alone(Consumer<KernelRun> command, String passed) {
        writeLcov(CoverageReport.EMPTY);
        VmConfig vm = vm(kernels.patched());
        runOn(vm, runner(vm), null, command);
        return summary.report(summary.tests().stream().map(this::withLines).toList(), context, passed);
    }

    private KernelReport compare(
            Mode mode, Runner runner, @Nullable Base base, PatchCoverage coverage, Consumer<KernelRun> command) {

        KnobSurvey survey = new KnobSurvey(
                some -> some.in(vm(kernels.patched())), request.settings().size());
        TestResult handlers = null;
        if (base != null && !coverage.knobs().isEmpty()) {
            context.progress().at("reading and writing the new knobs", 0, 0);
            handlers = withLines(survey.run(coverage.knobs(), runner, base.runner()));
            all.ran.or(survey.ran());
        }
        all.tests.addAll(test(runner, base, coverage, command));
        // A kernel that does not boot has failed the survey too.
        if (base != null && handlers != null && goesOn()) {
            all.tests.add(handlers);
            searchWithKnobs(mode, survey, runner.image().changedCode(), base, coverage);
        } else {
            coverage.knobs()
                    .forEach(knob -> summary.line(
                            Topic.KNOBS,
                            knob.name() + (knob.isAmong(settings()) ? " (set)" : " (no other value was searched)")));
        }
        CoverageReport report = base == null
                ? DeletedLines.withoutBase(coverage.measure(all.ran))
                : withDeletedLines(mode, runner.image().changedCode(), base, coverage);
        return covered(all.tests, report, "no new failure");
    }

    private boolean goesOn() {
        return !context.stop().requested() && all.tests.stream().noneMatch(context::fails);
    }

    /** Whether more search is worth while, if it has run these instructions so far. */
    private Predicate<BitSet> incomplete(PatchCoverage coverage) {
        return ran -> gate.wantsMoreSearch(coverage.measure(union(ran, all.ran)));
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
                try (LinuxRun further = further(some, whole)) {
                    for (TestResult test : further.searchAgain(changedCode, base, coverage)) {
                        boolean listed = context.baseline().signatures().contains(test.signature());
                        all.tests.add(listed ? test : test.withSignature(test.signature() + some.signature()));
                    }
                    further.lost.forEach(test -> summary.line(Topic.SKIPPED, test.name() + some.signature()));
                    List<TestResult> changes = further.summary.changes().stream()
                            .map(change -> change.withDetail(change.detail() + "\n  with" + some.options("", "")))
                            .toList();
                    addChanges(changes);
                }
            }
        }
        for (Knob knob : coverage.knobs()) {
            String state = unset.contains(knob) ? survey.describe(knob, searched) : "set";
            summary.line(Topic.KNOBS, knob.name() + " (" + knob.kind().text() + ", " + state + ")");
            survey.files(knob).stream().limit(1).forEach(file -> coverage.found(knob, file));
        }
    }

    /** Adds the behaviour changes of a further search. That it has none does not show that anything was compared. */
    private void addChanges(List<TestResult> changes) {
        if (!changes.isEmpty()) {
            summary.compared(changes, false);
            all.tests.addAll(changes);
        }
    }

    /** Returns the results that can change the verdict. Each names the values of the knobs. */
    private List<TestResult> searchAgain(BitSet changedCode, Base base, PatchCoverage coverage) {
        Runner runner = runner(vm(kernels.patched()).withChangedCode(changedCode));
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
        CoverageReport added = coverage.measure(all.ran);
        // After a search, what this runner has run depends on the cache.
        BitSet ran = mode == Mode.REPLAY ? base.runner().coverage() : new BitSet();
        ran.or(all.ranOnBase);
        base.runner().close();
        try (Runner runner = new Runner(base.runner().image())) {
            deleted.run(runner, all.samples, ran, context);
        } catch (GuestException | Runner.Crash e) {
            summary.line(Topic.BASE, "has stopped while it ran the deleted lines: " + e.getMessage());
        }
        BitSet missed = deleted.missed(ran);
        Predicate<BitSet> passes =
                more -> gate.judge(deleted.addTo(added, union(ran, more))).verdict() == Verdict.PASS;
        if (mode == Mode.CHECK && goesOn() && !passes.test(ran) && passes.test(missed)) {
            summary.detail(Topic.BUDGET, "a further search of the base, for deleted lines that had not run");
            try (LinuxRun further = further(KnobValues.NONE, true)) {
                ran.or(further.searchBase(base, missed, passes.negate()));
            }
        }
        // A deleted line is tested only when the patched kernel has made the calls that ran it.
        if (!all.leads.isEmpty() && goesOn()) {
            try (LinuxRun further = further(KnobValues.NONE, false)) {
                all.tests.addAll(further.searchAgain(changedCode, base, coverage));
                addChanges(further.summary.changes());
            }
            return deleted.addTo(coverage.measure(all.ran), ran);
        }
        return deleted.addTo(added, ran);
    }

    /** Returns the instructions that ran. The base is compared with itself, so that none of its bugs is new. */
    private BitSet searchBase(Base base, BitSet changedCode, Predicate<BitSet> incomplete) {
        VmConfig vm = base.vm().withChangedCode(changedCode);
        KernelSearch.Tree tree = new KernelSearch.Tree(
                kernels, all.indexBudget, same -> same, SearchReport.Policy.LENIENT, incomplete, List.of());
        Runner runner = runner(vm);
        runOn(vm, runner, base, run -> {
            all.leads.addAll(new KernelSearch(run).check(tree).hits());
        });
        return runner.coverage();
    }

    /** Runs a command on the patched kernel, adds what it ran to {@code all}, and explains its failures. */
    private List<TestResult> test(
            Runner runner, @Nullable Base base, PatchCoverage coverage, Consumer<KernelRun> command) {
        KernelRun run =
                runOn(vm(kernels.patched()).withChangedCode(runner.image().changedCode()), runner, base, command);
        OverallProgress.stage(context, 0.9);
        all.ran.or(runner.coverage());
        all.samples.addAll(run == null ? List.of() : run.samples());
        CoverageReport report = coverage.lines(runner.coverage());
        List<TestResult> lost = run == null ? List.of() : lostFeatures(base, run.features());
        List<TestResult> found = new ArrayList<>(lost);
        summary.tests().forEach(test -> found.add(withLines(test)));
        List<TestResult> tests = new ArrayList<>();
        Set<String> explained = new HashSet<>();
        for (TestResult test : found) {
            Finding finding = run == null ? null : run.regressions().get(test.name());
            if (test.known() || test.isNewFailure() && context.baseline().accepts(test.signature())) {
                tests.add(test);
            } else if (base == null) {
                tests.add(PatchVerdict.withoutBase(test));
            } else if (finding != null
                    && run != null
                    && (explained.add(finding.failure().title()) || test.counterexample() != null)) {
                tests.add(explain(test, finding, run, base, coverage.lines(instructions(runner, finding))));
            } else {
                boolean atBoot = lost.contains(test) || run == null && test.isNewFailure();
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
        return test.known() ? test : test.withDetail(kernels.stacks().withLines(test.detail()));
    }

    private TestResult explain(TestResult test, Finding finding, KernelRun run, Base base, CoverageReport ran) {
        Failure failure = finding.failure();
        Finding located = new Finding(
                finding.earlier(),
                finding.program(),
                failure.withDetail(kernels.stacks().withLines(failure.detail())));
        Path file = test.counterexample();
        KernelCex cex = run.failures().cex(located, file == null ? Path.of(test.name()) : file);
        ProgramBuilder builder = new ProgramBuilder(kernels.target().setup(), null, Overlay.NONE, context.progress());
        Reproducers reproducers = new Reproducers(builder, vm(kernels.patched()), base.vm(), context.stop());
        return new PatchReport(series, context)
                .explain(test, cex, () -> reproducers.of(cex, run.runner()), ran, blame(finding));
    }

    /** Tries the kernel after each patch, until one {@code fails}. {@code onCrash} is the result of one that does not boot. */
    private PatchVerdict.Culprit firstFailing(Verdict onCrash, Predicate<Runner> fails) {
        return PatchVerdict.firstFailing(series.patches(), patch -> {
            try (Runner runner = new Runner(vm(kernels.builder().build(series, patch.after())))) {
                return fails.test(runner) ? Verdict.FAIL : Verdict.PASS;
            } catch (Runner.Crash crash) {
                return onCrash;
            } catch (BadInput | Unsupported | GuestException e) {
                return Verdict.SKIP;
            }
        });
    }

    private PatchVerdict.Culprit blame(Finding finding) {
        return firstFailing(Verdict.SKIP, runner -> {
            // The program may also meet an unrelated bug of the base.
            Timing.Replay replay = Timing.replay(runner, finding);
            return Regression.shownBy(replay.exact(), finding.failure())
                    || replay.failures().stream().anyMatch(one -> one.failure().sameAs(finding.failure()));
        });
    }

    private String culprit(Change change) {
        String was = change.difference().was();
        return firstFailing(
                        Verdict.SKIP, runner -> !was.equals(Change.valueOn(runner.image(), change.counterexample())))
                .text();
    }

    private PatchVerdict.Culprit blameAtBoot(TestResult failure, Base base) {
        return firstFailing(failure.name().equals(KernelRun.BOOT) ? Verdict.FAIL : Verdict.SKIP, runner -> {
            Capabilities features = FeatureProbe.features(runner);
            return PatchVerdict.atBoot(failure, featuresOf(base, features), features) == Verdict.FAIL;
        });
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

    private KernelReport covered(List<TestResult> results, CoverageReport report, String passed) {
        writeLcov(report);
        return summary.report(summary.covered(results, report, gate, context.stop()), context, passed);
    }

    private void writeLcov(CoverageReport report) {
        Path file = request.lcov();
        if (file != null) {
            context.tryWrite(() -> Output.write(file, report.lcov()));
        }
    }
}
