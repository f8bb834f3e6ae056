package dev.pagetwin.checker.linux.search;

import static org.assertj.core.api.Assertions.assertThat;

import dev.pagetwin.checker.common.stop.Stop;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.guest.vm.FakeKernel;
import dev.pagetwin.checker.linux.guest.vm.FakeVm;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.Scheduler.Share;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.linux.search.replay.KernelInput;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.strategy.SavedPrograms;
import dev.pagetwin.checker.linux.search.strategy.SearchPlan;
import dev.pagetwin.checker.linux.search.strategy.slow.SlowPaths;
import dev.pagetwin.checker.linux.search.tester.TransitionChecks;
import dev.pagetwin.checker.linux.search.tester.TransitionJob;
import dev.pagetwin.checker.linux.search.tester.TransitionPlan;
import dev.pagetwin.checker.linux.triage.Bug;
import dev.pagetwin.checker.linux.triage.Bugs;
import dev.pagetwin.checker.linux.triage.Judge;
import dev.pagetwin.checker.linux.triage.compare.Comparison;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.checker.litmus.syscall.Program;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** One search of fake kernels, with the real strategies, scheduler and judge. It ends at the first new bug. */
public final class FakeSearch implements Scheduler.Listener {
    public static final Capabilities FEATURES =
            new Capabilities("fake", FakeVm.PAGE_SIZE, Map.of(), /* countsSlabs= */ true);

    /** A search budget, in steps. A search that ends at its first bug needs a small part of it. */
    public static final long AMPLE = 150_000;

    /** Small folios, since the fake takes time for each page. */
    public static final List<StartState> STARTS = Stream.of(
                    "default", "backing=shared", "tags=none,lru=multi-gen", "folio=mthp")
            .map(StartState::parse)
            .toList();

    public final Corpus corpus;
    public final List<JobResult> results = new ArrayList<>();
    private final Bugs bugs;
    private Engine engine;
    private Predicate<FakeSearch> done = search -> search.bugs().stream().anyMatch(Bug::isNew);
    private List<KernelInput> inputs = List.of();
    private List<StartState> starts = STARTS;
    private Dice dice = new Dice(1);
    private List<Scheduler.StrategyTotals> rows = List.of();

    public FakeSearch(Kernels kernels) {
        BitSet changedCode = new BitSet();
        kernels.patch().changed().addToAndReportGrowth(changedCode);
        Runner base = kernels.hasBase() ? new Runner(kernels.base()) : null;
        Judge judge = new Judge(new Runner(kernels.tested()), FEATURES, base, changedCode, List.of(), Stop.NEVER);
        this.corpus = new Corpus(kernels, /* indexing= */ false);
        this.bugs = new Bugs(judge, new Bugs.Listener() {});
        this.engine = new Engine.Threads(kernels, 1, Stop.NEVER);
    }

    /** Some capabilities with a feature turned off. */
    public static Capabilities without(Capabilities kernel, Feature feature, String reason) {
        Map<Feature, Capabilities.Reason> missing = new TreeMap<>(kernel.missing());
        missing.putIfAbsent(feature, Capabilities.Reason.unavailable(reason));
        return new Capabilities(kernel.release(), kernel.pageSize(), missing, kernel.countsSlabs());
    }

    public static FakeSearch of(String patched, String base, CallType... changed) {
        return new FakeSearch(kernels(patched, base, changed));
    }

    /** {@code base} may be null. The patch has changed the code of some calls. */
    public static Kernels kernels(String patched, String base, CallType... changed) {
        BitSet changedCode = new BitSet();
        Stream.of(changed).forEach(type -> changedCode.set(FakeVm.firstInstruction(type)));
        Patch patch = Patch.of(changedCode, FakeVm.functions(), changedCode);
        return new Kernels(FEATURES, patch, FakeKernel.parse(patched), base == null ? null : FakeKernel.parse(base));
    }

    /** A counterexample whose last call once lost data. */
    public static KernelInput input(String name, String calls) {
        Program program = Program.parse(calls);
        Failure failure = Failure.of(Failure.Kind.LOST_DATA, program.calls().size(), "made up");
        return new KernelInput.Calls(
                name,
                new KernelCex("6.12", FakeVm.PAGE_SIZE, "pagetwin linux replay a.cex", new Finding(program, failure)));
    }

    public FakeSearch on(Engine other) {
        engine = other;
        return this;
    }

    public FakeSearch until(Predicate<FakeSearch> condition) {
        done = condition;
        return this;
    }

    public FakeSearch replaying(KernelInput... files) {
        inputs = List.of(files);
        return this;
    }

    public FakeSearch from(String start) {
        starts = List.of(StartState.parse(start));
        return this;
    }

    public FakeSearch seeded(long seed) {
        dice = new Dice(seed);
        return this;
    }

    /** Makes the last move of each state, so that the corpus has it. */
    public FakeSearch make(TransitionChecks checks, String... states) {
        List<TransitionPlan> plans = Stream.of(states)
                .map(State::parse)
                .map(state -> new TransitionPlan(state.beforeLastMove(), List.of(state.lastMove()), checks))
                .toList();
        return run(new TransitionJob(plans, Long.MAX_VALUE));
    }

    public FakeSearch run(Job job) {
        engine.submit(job);
        JobResult result = engine.take();
        corpus.add(result);
        take(Strategy.DIRECTED, result);
        return this;
    }

    /** Runs only these strategies, without the help of the directed search. */
    public FakeSearch check(long steps, Strategy... strategies) {
        Set<Strategy> chosen = Set.of(strategies);
        List<Share> shares =
                new SearchPlan(corpus, starts, List.of(), inputs, dice).forCheck(chosen, Set.of(), List.of());
        return run(
                SearchBudget.of(steps),
                shares.stream()
                        .filter(share -> chosen.contains(share.strategy()))
                        .map(this::simplified)
                        .toList());
    }

    /** Leaves out the promises, and the wait before the slow paths. */
    private Share simplified(Share share) {
        Source source = switch (share.strategy()) {
            case REPLAY -> new SavedPrograms(inputs, Set.of(), dice.split());
            case SLOW_PATHS -> new SlowPaths(corpus, List.of(), /* asked= */ true);
            default -> share.source();
        };
        return new Share(share.strategy(), share.weight(), source);
    }

    /** Runs one source until it has no job. */
    public FakeSearch run(Strategy strategy, Source source) {
        return run(SearchBudget.UNLIMITED, List.of(new Share(strategy, 1, source)));
    }

    /** A complete search from the first start state. */
    public FakeSearch explore(int depth) {
        return run(
                SearchBudget.UNLIMITED,
                new SearchPlan(corpus, starts.subList(0, 1), List.of(), List.of(), dice)
                        .forExplore(depth)
                        .subList(0, 1));
    }

    public FakeSearch run(SearchBudget budget, List<Share> shares) {
        Scheduler scheduler = new Scheduler(corpus, shares);
        scheduler.run(engine, budget, this);
        rows = scheduler.rows();
        return this;
    }

    public List<Bug> bugs() {
        return bugs.all();
    }

    /** The first failure that is blamed on the patch. */
    public Finding blamed() {
        assertThat(bugs()).anyMatch(Bug::isNew);
        return bugs().stream().filter(Bug::isNew).findFirst().orElseThrow().finding();
    }

    public List<Scheduler.StrategyTotals> rows() {
        return rows;
    }

    public long count(Counter counter) {
        return corpus.total().statistics().get(counter);
    }

    public Comparison comparison() {
        return Comparison.of(corpus, Stop.NEVER);
    }

    /** All that a report is made from. */
    public List<Object> result() {
        JobResult total = corpus.total();
        return List.of(
                rows,
                total.statistics().byLabel(),
                total.coverage(),
                total.branches(),
                bugs(),
                corpus.novelTransitions(),
                corpus.transitions());
    }

    @Override
    public long take(Strategy strategy, JobResult result) {
        results.add(result);
        result.failures().stream()
                .takeWhile(_ -> !shouldStop())
                .forEach(failed -> bugs.add(failed.earlier(), failed.program(), failed.ours()));
        return 0;
    }

    @Override
    public boolean shouldStop() {
        return done.test(this);
    }

    @Override
    public void progress(long spent, long budget) {}
}
