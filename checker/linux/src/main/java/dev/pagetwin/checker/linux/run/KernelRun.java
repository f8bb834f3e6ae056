package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.cex.Counterexamples;
import dev.pagetwin.checker.kernel.calls.Capabilities;
import dev.pagetwin.checker.kernel.campaign.Journal;
import dev.pagetwin.checker.kernel.explore.AimedSearch;
import dev.pagetwin.checker.kernel.explore.Change;
import dev.pagetwin.checker.kernel.explore.Exploration;
import dev.pagetwin.checker.kernel.explore.Explorer;
import dev.pagetwin.checker.kernel.explore.Transition;
import dev.pagetwin.checker.kernel.oracle.Failure;
import dev.pagetwin.checker.kernel.oracle.Probe;
import dev.pagetwin.checker.kernel.oracle.Runner;
import dev.pagetwin.checker.kernel.search.Campaign;
import dev.pagetwin.checker.kernel.search.Search;
import dev.pagetwin.checker.kernel.search.Statistics;
import dev.pagetwin.checker.kernel.triage.Bug;
import dev.pagetwin.checker.kernel.triage.Bugs;
import dev.pagetwin.checker.kernel.triage.Finding;
import dev.pagetwin.checker.kernel.triage.Judge;
import dev.pagetwin.checker.kernel.triage.Judgement;
import dev.pagetwin.checker.kernel.triage.Shrinker;
import dev.pagetwin.checker.kernel.triage.Signature;
import dev.pagetwin.checker.kernel.vm.GuestException;
import dev.pagetwin.checker.kernel.vm.VmPool;
import dev.pagetwin.checker.target.BadInput;
import dev.pagetwin.checker.target.Baseline;
import dev.pagetwin.checker.target.Budget;
import dev.pagetwin.checker.target.RunContext;
import dev.pagetwin.checker.target.TestResult;
import dev.pagetwin.checker.target.Verdict;
import dev.pagetwin.checker.text.Phrases;
import dev.pagetwin.spec.syscall.Program;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.checkerframework.checker.nullness.qual.Nullable;

/** One command on a {@link KernelTarget}. Results accumulate, so that a failure of QEMU loses none. */
final class KernelRun {
    /** The budget of a search with random programs alone. */
    static final long DEFAULT_CALLS = 100_000;

    /** The budget for a patch, in the work of average calls, and the most that random programs get for lines that have not run. */
    static final long PATCH_CALLS = 40_000;

    /** Only random programs have races and most settings, so they get at least this part of it. */
    private static final int RANDOM_PERCENT = 25;

    /** The most sessions in a round of a search that has to repeat on any machine. */
    private static final int FIXED_SESSIONS = 8;

    /** The name of the test that fails if the kernel crashes with no program running. */
    static final String BOOT = "boot";
    /** What a PASS of {@link #shrink} says. */
    static final String SHRUNK = "the shrunk counterexample fails from the initial state";

    /**
     * The outcome of a command.
     *
     * @param kernel null if it did not boot
     * @param coverage the instructions that ran in boots, probes, replays and the search
     * @param regressions the new failures, by the name of their test
     * @param samples programs that stand for the searches: the failing ones, one for each path through the patch, and the corpus
     */
    record Done(
            @Nullable Capabilities kernel, BitSet coverage, Map<String, Finding> regressions, List<Program> samples) {}

    /**
     * What the check of a tree needs beyond that of a kernel.
     *
     * @param cache a directory for what is known about the base
     * @param seed that of the breadth-first search
     * @param incomplete whether changed lines that did not run are worth a longer search
     */
    record Tree(Path cache, long seed, ExploreReport.Policy policy, Predicate<BitSet> incomplete) {}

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
    private final List<Program> samples = new ArrayList<>();

    /** The replayed counterexamples that pass, and run the patch. */
    private final List<KernelInput> reachingPatch = new ArrayList<>();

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
                summary.line(Topic.NOTE, "each return to the initial state costs a boot: " + slow);
            }
            kernel = Probe.features(runner);
            if (summary.testable(kernel)) {
                summary.unmonitored(target.vm());
                Campaign campaign = new Campaign(
                        target.vm(), kernel, context.seed(), baseline(target, context, summary), target.base());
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
        return new Done(
                kernel,
                runner.coverage(),
                run == null ? Map.of() : run.regressions,
                run == null ? List.of() : run.samples);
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
                        Topic.BASELINE,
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

    /** Replays, and searches with random programs. */
    void check() {
        AtRandom random = new AtRandom(false);
        if (replayRegressions()) {
            Long steps = context.budget().steps();
            OverallProgress.stage(context, 1);
            random.search(steps != null ? steps : context.budget().time() == null ? DEFAULT_CALLS : Long.MAX_VALUE);
            random.report();
        }
    }

    /** Replays, searches breadth-first, and gives the rest of the budget to random programs. */
    void check(Tree tree) {
        AtRandom random = new AtRandom(context.budget().time() == null);
        if (!replayRegressions()) {
            return;
        }
        BreadthFirst run = breadthFirst();
        Journal ofBase = run.ofBase(tree.cache());
        Exploration search;
        try {
            search = search(tree, run, ofBase, random);
        } finally {
            // Also if QEMU has failed since.
            if (random.begun()) {
                random.report();
            }
        }
        if (!random.begun()) {
            summary.line(Topic.SKIPPED, "random programs, because of --fail-fast");
        }
        if (regressions.isEmpty()) {
            findFixed(search.ofBase(), ofBase::passes);
        }
    }

    private Exploration search(Tree tree, BreadthFirst run, Journal ofBase, AtRandom random) {
        boolean timed = context.budget().time() != null;
        Long steps = context.budget().steps();
        long budget = steps == null ? PATCH_CALLS : Math.min(steps, Long.MAX_VALUE / 1000);
        long reserved = Math.max(1, budget * RANDOM_PERCENT / 100);
        AimedSearch.Plan plan =
                new AimedSearch.Plan(budget - reserved, tree.policy().strict() ? budget : 0, tree.seed());
        Predicate<List<Program>> interlude = waysIn -> {
            random.startFrom(waysIn);
            if (!timed) {
                OverallProgress.stage(context, 0.2);
                random.search(reserved);
            }
            return !(target.failFast() && random.failed());
        };
        AimedSearch.Others others = new AimedSearch.Others(interlude, ran -> {
            ran.or(runner.coverage());
            return tree.incomplete().test(ran);
        });
        Exploration search = explore(run, tree.policy(), true, triage -> run.aimed(plan, ofBase, triage, others));
        if (!failedFast()) {
            OverallProgress.stage(context, 0.8);
            random.search(timed ? Long.MAX_VALUE : reserved + search.unspent());
            random.extend(tree.incomplete());
        }
        return search;
    }

    /** The search with random programs. It can go on after other work. */
    private final class AtRandom {
        private final KernelCampaign state = new KernelCampaign(campaign, target.search(), context);
        private final boolean repeats;
        private Search.Result result = state.start().result();
        private @Nullable KernelMonitor monitor;
        private long given;

        /** If it {@code repeats}, the result does not depend on the number of threads. */
        AtRandom(boolean repeats) {
            this.repeats = repeats;
        }

        /** A resumed search has had these programs. */
        void startFrom(List<Program> programs) {
            result = result.statistics().get(Statistics.SESSIONS) > 0 ? result : result.startingFrom(programs);
        }

        /** Goes on up to so many calls in all. The time of --for starts with the first. */
        void search(long calls) {
            KernelMonitor used = monitor == null ? new KernelMonitor(context, failures, state::save) : monitor;
            monitor = used;
            given = calls;
            int width = state.start().width();
            // Of two sessions that run at a time, either may be the first to fail.
            Search.Engine engine =
                    repeats ? engine(FIXED_SESSIONS, target.failFast() ? 1 : width) : engine(width, width);
            used.begin(result, calls);
            result = Search.run(state.campaign(), result, calls, engine, used);
            runner.coverage().or(result.coverage());
        }

        /** The default search is doubled, up to {@link #PATCH_CALLS}, while its coverage is {@code incomplete}. */
        void extend(Predicate<BitSet> incomplete) {
            while (given < PATCH_CALLS
                    && context.budget().equals(Budget.DEFAULT)
                    && !context.stop().requested()
                    && regressions.isEmpty()
                    && result.errors().isEmpty()
                    && result.bugs().stream().allMatch(Bug::known)
                    && incomplete.test(runner.coverage())) {
                OverallProgress.stage(context, 0.5);
                search(Math.min(2 * given, PATCH_CALLS));
                summary.detail(
                        Topic.BUDGET,
                        "raised to " + Phrases.count(given, "random call") + " for lines that had not run");
            }
        }

        boolean begun() {
            return monitor != null;
        }

        boolean failed() {
            return result.bugs().stream().anyMatch(KernelRun.this::failsRun);
        }

        void report() {
            result.errors().stream().distinct().forEach(error -> summary.add(guestError(error, context)));
            if (result.errors().isEmpty() && context.stop().requested()) {
                summary.add(TestResult.of("run", Verdict.INCONCLUSIVE, "interrupted"));
            }
            KernelRun.this.report(result.bugs());
            result.corpus().entries().forEach(entry -> samples.add(entry.program()));
            state.describe(summary);
            summary.searched(state.campaign(), result);
            KernelMonitor used = monitor;
            if (used != null) {
                used.end(result.errors().isEmpty());
                used.unshrunk().forEach(summary::unshrunk);
            }
        }
    }

    /** Returns whether the check goes on. */
    private boolean replayRegressions() {
        OverallProgress.stage(context, context.budget().time() == null ? 0.05 : 0.02);
        summary.replayed(
                replayAll(target.regressions().stream().map(KernelInput::read).toList(), true, false));
        if (failedFast()) {
            summary.line(Topic.SKIPPED, "the search, because of --fail-fast");
        }
        return !failedFast();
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

    /** Searches breadth-first, with every call in every state. */
    void explore(ExploreRequest request, ExploreReport.Policy policy) {
        BreadthFirst run = breadthFirst();
        Exploration search = explore(run, policy, false, triage -> run.complete(request, triage));
        summary.fixed(search.ofBase().stream().flatMap(this::fixed).toList());
    }

    private BreadthFirst breadthFirst() {
        Runner unpatched = base;
        return new BreadthFirst(
                campaign, runner.image(), unpatched == null ? null : unpatched.image(), target.search(), context);
    }

    private Exploration explore(
            BreadthFirst run, ExploreReport.Policy policy, boolean aimed, Function<Explorer.Triage, Exploration> how) {
        KernelMonitor saving = new KernelMonitor(context, failures, any -> {});
        Bugs bugs = new Bugs(judge, saving, List.of());
        releaseVms();
        Exploration search = null;
        try {
            search = how.apply(new Explorer.Triage(runner, bugs, this::failsRun));
        } finally {
            // Also if QEMU has failed.
            report(bugs.all());
            saving.end(search != null);
            saving.unshrunk().forEach(summary::unshrunk);
        }
        runner.coverage().or(search.coverage());
        Set<Transition.Way> ways = new HashSet<>();
        search.transitions().stream()
                .filter(one -> one.ranPatch() && ways.add(one.way()))
                .forEach(one -> samples.add(one.program()));
        run.describe(summary);
        new ExploreReport(
                        search,
                        run.kernels(),
                        policy,
                        aimed,
                        bugs.all().stream().allMatch(Bug::known))
                .addTo(summary, failures);
        return search;
    }

    /** The threads of a search take over the VMs that are booted already. */
    private void releaseVms() {
        runner.close();
        if (base != null) {
            base.close();
        }
    }

    private Search.Engine engine(int sessions, int threads) {
        Runner unpatched = base;
        releaseVms();
        return target.search().engine(sessions, threads, runner.image(), unpatched == null ? null : unpatched.image());
    }

    private boolean failsRun(Bug bug) {
        return bug.isNew() && !context.baseline().accepts(bug.signature().toString());
    }

    private boolean failedFast() {
        return target.failFast() && !regressions.isEmpty();
    }

    private TestResult noted(Bug bug, TestResult test) {
        reported.add(bug);
        if (failures.of(bug).unreleased() && !context.baseline().accepts(test.signature())) {
            regressions.put(test.name(), bug.finding());
            samples.add(0, bug.finding().program());
        }
        return test;
    }

    /** Reports which failures of the base are gone: of these, and of the counterexamples that were replayed. */
    private void findFixed(List<Finding> known, BiPredicate<String, BooleanSupplier> cache) {
        Runner unpatched = base;
        if (unpatched == null) {
            return;
        }
        List<Finding> found = new ArrayList<>(known);
        OverallProgress.stage(context, 0.9);
        for (int i = 0; i < reachingPatch.size() && !context.stop().requested(); i++) {
            context.progress().at("replaying on the base", i, reachingPatch.size());
            KernelInput input = reachingPatch.get(i);
            cache.test(input.text(), () -> {
                return !found.addAll(new Replayer(unpatched, campaign.kernel())
                        .replay(input, false)
                        .failures());
            });
        }
        summary.fixed(found.stream().flatMap(this::fixed).toList());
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

    /** If {@code strict}, a recorded behaviour change fails if the two kernels still differ. */
    void replay(List<KernelInput> inputs, boolean strict) {
        OverallProgress.stage(context, base == null ? 1 : 0.6);
        replayAll(inputs, false, strict);
        findFixed(List.of(), (test, run) -> run.getAsBoolean());
    }

    /** In a check, regressions are shrunk, and the result of a possible security bug does not name its file. */
    private List<TestResult> replayAll(List<KernelInput> inputs, boolean check, boolean strict) {
        List<TestResult> tests = new ArrayList<>();
        for (int i = 0; i < inputs.size() && !context.stop().requested() && !failedFast(); i++) {
            KernelInput input = inputs.get(i);
            context.progress().at("replaying", i, inputs.size());
            BitSet earlier = (BitSet) runner.coverage().clone();
            runner.coverage().clear();
            Replayer.Result result = replay(input);
            BitSet marks = target.vm().marks();
            if (result.verdict() == Verdict.PASS && (marks.isEmpty() || marks.intersects(runner.coverage()))) {
                reachingPatch.add(input);
            }
            runner.coverage().or(earlier);
            TestResult test = TestResult.of(input.name(), result.verdict(), result.message());
            tests.add(test);
            if (result.verdict() == Verdict.FAIL) {
                addFailures(input, result, check);
            } else if (!check
                    && result.verdict() == Verdict.PASS
                    && input instanceof KernelInput.Calls calls
                    && calls.cex().finding().failure().kind() == Failure.Kind.CHANGE) {
                addChange(calls, strict);
            } else {
                summary.add(test);
            }
        }
        return tests;
    }

    private Replayer.Result replay(KernelInput input) {
        Replayer.Result result = new Replayer(runner, campaign.kernel()).replay(input, base == null);
        Finding regression = result.verdict() != Verdict.SKIP && input instanceof KernelInput.Calls calls
                ? judge.regression(
                        calls.cex().finding().earlier(), calls.cex().finding().program())
                : null;
        return regression == null
                ? result
                : new Replayer.Result(
                        Verdict.FAIL,
                        "",
                        Stream.concat(Stream.of(regression), result.failures().stream())
                                .toList());
    }

    /** A known failure must not hide a new one. After that, the others are mostly its consequences. */
    private void addFailures(KernelInput input, Replayer.Result result, boolean check) {
        for (Finding finding : result.failures()) {
            TestResult test = failed(input, finding, check);
            boolean varied = input instanceof KernelInput.Calls calls
                    && !calls.cex().finding().programs().containsAll(finding.programs());
            summary.add(
                    varied && !check
                            ? test.withDetail("With another delay or fail-nth than the file has:\n" + test.detail())
                            : test);
            if (test.isNewFailure() && !context.baseline().accepts(test.signature())) {
                return;
            }
        }
    }

    private void addChange(KernelInput.Calls input, boolean strict) {
        Finding change = input.cex().finding();
        releaseVms();
        String now = Change.valueOn(runner.image(), change);
        String was = base == null ? now : Change.valueOn(base.image(), change);
        String text = change.failure().subject() + " is " + now;
        if (now == null || was == null) {
            summary.add(TestResult.of(input.name(), Verdict.INCONCLUSIVE, "the program does not run to its end"));
        } else if (now.equals(was)) {
            summary.add(TestResult.of(
                    input.name(),
                    Verdict.PASS,
                    text + (base == null ? "" : " on both kernels") + "; the file says: "
                            + change.failure().message()));
        } else {
            TestResult test = TestResult.of(
                    input.name(), strict ? Verdict.FAIL : Verdict.PASS, text + ", and " + was + " on the base");
            summary.compared(List.of(test.withSignature(change.failure().title())), strict);
        }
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

    void shrink(KernelInput.Calls input, Path file) {
        Failure recorded = input.cex().finding().failure();
        if (recorded.kind() == Failure.Kind.CHANGE) {
            throw new BadInput(input.name() + ": found a behaviour change, expected a failure");
        }
        if (recorded.kind() == Failure.Kind.REGRESSION && base == null) {
            throw new BadInput(
                    input.name() + ": found a regression, expected --linux and --patch to compare with the base");
        }
        Replayer.Result before = replay(input);
        if (before.failures().isEmpty()) {
            summary.add(TestResult.of(
                    input.name(),
                    before.verdict() == Verdict.PASS ? Verdict.FAIL : Verdict.INCONCLUSIVE,
                    "does not reproduce: " + before.message()));
            return;
        }
        Finding start = before.failures().get(0);
        context.progress().at("shrinking", 0, 0);
        Judgement judgement = judge.judge(start, base != null);
        // The judge spends little on a known bug, but here the user has asked for it.
        Finding shrunk = base != null
                        && (judgement instanceof Judgement.New
                                || start.failure().source() == Failure.Source.BASE)
                ? judgement.finding()
                : Shrinker.shrink(runner, campaign.kernel(), context.stop(), start, any -> true, any -> false);
        if (base != null) {
            summary.line(
                    Topic.BASE,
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
            summary.line(Topic.SHRUNK, message);
            summary.written(output, rules.withheld(shrunk));
            summary.add(TestResult.of(output.toString(), Verdict.PASS, message));
        } else {
            summary.add(TestResult.of(output.toString(), Verdict.INCONCLUSIVE, "not written"));
        }
    }
}
