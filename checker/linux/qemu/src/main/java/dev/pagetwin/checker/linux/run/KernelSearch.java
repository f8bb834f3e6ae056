package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.guest.vm.VmPool;
import dev.pagetwin.checker.linux.oracle.KernelFunction;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.report.SearchReport;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Engine;
import dev.pagetwin.checker.linux.search.Index;
import dev.pagetwin.checker.linux.search.IndexBuilder;
import dev.pagetwin.checker.linux.search.Kernels;
import dev.pagetwin.checker.linux.search.Patch;
import dev.pagetwin.checker.linux.search.Scheduler;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.Strategy;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.campaign.Campaign;
import dev.pagetwin.checker.linux.search.campaign.Journal;
import dev.pagetwin.checker.linux.search.campaign.Store;
import dev.pagetwin.checker.linux.search.replay.KernelInput;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.StartStates;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.strategy.SearchPlan;
import dev.pagetwin.checker.linux.triage.compare.Comparison;
import dev.pagetwin.checker.linux.verdict.ExtentEvidence.SearchExtent;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The commands {@code check} and {@code explore}: it connects the strategies to an engine, the judge and the report.
 */
public final class KernelSearch {
    /** The parts of the remaining progress bar that the search before the index, the index and the main search take. */
    private static final double EARLY_PROGRESS = 0.05, INDEX_PROGRESS = 0.7, SEARCH_PROGRESS = 0.85;

    /** Entries of the corpus up to this rank together take each known path through the changed functions. */
    private static final int MAX_SAMPLE_RANK = 2;

    /**
     * The additional inputs of a search on a source tree, as opposed to a kernel image.
     *
     * @param indexing null to search without an index
     * @param features gives the features of the base, from those of the tested kernel
     * @param incomplete whether the instructions that have run leave changed lines that are worth a longer search
     * @param firstTransitions made before those of the index, each given as the state after its call
     * @param sourceFunctions the changed functions whose counterexamples run first in a search without an index
     */
    public record Tree(
            BuiltTree kernels,
            @Nullable Indexing indexing,
            UnaryOperator<Capabilities> features,
            ChangeResults.Policy policy,
            Predicate<BitSet> incomplete,
            List<State> firstTransitions,
            Set<String> sourceFunctions) {}

    /**
     * How a search gets the base's index.
     *
     * @param budget the work of building the index
     * @param stepsBefore the steps in which a new failure makes the index unnecessary
     */
    public record Indexing(SearchBudget budget, long stepsBefore) {}

    /** A search whose engine is open. */
    private record Search(Corpus corpus, List<StartState> starts, Scheduler scheduler, Engine engine) {}

    /** The saved seed, reused by {@code --resume}. */
    private record Seed(long value) {}

    private final KernelRun run;
    private final KernelTarget target;
    private final RunContext context;
    private final Campaign campaign;
    private final Kernels kernels;
    private final StartStates valid;
    private final @Nullable Store saved;
    private final long seed;
    private final Set<String> changedFunctions = new HashSet<>();

    public KernelSearch(KernelRun run) {
        this.run = run;
        this.target = run.target();
        this.context = run.context();
        VmConfig base = target.base();
        Runner unpatched = run.base();
        BitSet changed = target.vm().changedCode();
        List<KernelFunction> functions =
                changed.isEmpty() ? List.of() : run.runner().functions();
        Patch patch = Patch.of(changed, functions, base == null ? new BitSet() : base.changedCode());
        changedFunctions.addAll(functions.stream()
                .filter(function -> function.has(patch.changed()))
                .map(KernelFunction::name)
                .toList());
        this.campaign = new Campaign(target.vm(), base, run.features(), patch);
        this.kernels =
                new Kernels(run.features(), patch, run.runner().image(), unpatched == null ? null : unpatched.image());
        this.valid = new StartStates(run.features());

        Path resume = target.search().resume();
        // A subdirectory can be made owner-only without changing the user's directory.
        Store store = resume == null ? null : new Store(resume.resolve("private"), campaign, context.errors());
        Seed earlier = store == null || target.search().seeded() ? null : store.read("seed", Seed.class);
        this.saved = store;
        this.seed = earlier == null ? context.seed() : earlier.value;
        if (store != null) {
            store.write("seed", new Seed(seed));
        }
    }

    /** The budget that the user's options leave of a default one. */
    static SearchBudget budget(RunContext context, SearchBudget standard) {
        Long steps = context.budget().steps();
        if (steps != null) {
            return SearchBudget.of(steps);
        }
        return context.budget().time() == null ? standard : SearchBudget.UNLIMITED;
    }

    /**
     * Searches with the chosen strategies, within a budget. The failures go to the run's summary.
     *
     * @param tree null for a kernel image
     * @return the transitions that ran changed code, for the {@link Tree#firstTransitions} of a further search
     */
    public List<State> check(@Nullable Tree tree) {
        List<KernelInput> inputs =
                target.regressions().stream().map(KernelInputs::read).toList();
        reportSkippedStrategies(target.search().strategies());
        Triage triage = new Triage(run, target.failFast(), tree == null ? executed -> false : tree.incomplete);
        Search search = chooseSearch(tree, inputs, triage);
        SearchBudget budget = budget(context, tree == null ? SearchBudget.FOR_KERNEL : SearchBudget.FOR_PATCH);
        finish(search, budget, triage, 0, tree == null ? ChangeResults.Policy.LENIENT : tree.policy);
        return hits(search.corpus);
    }

    /**
     * Returns the search that gets the budget. The index costs more than that search, and most bugs show without it. So
     * a short search comes first, and goes on if it finds one. It also precedes a cached index, since the report must
     * not depend on the cache.
     */
    private Search chooseSearch(@Nullable Tree tree, List<KernelInput> inputs, Triage triage) {
        Dice dice = new Dice(seed);
        Dice earlyDice = dice.split();
        List<StartState> starts = valid.covering(earlyDice);
        Indexing indexing = tree == null ? null : tree.indexing;
        if (tree == null || indexing == null || !kernels.compared() || !kernels.directed()) {
            return plan(tree, null, inputs, starts, dice);
        }

        if (indexing.stepsBefore > 0) {
            Search early = plan(tree, null, inputs, starts, earlyDice);
            run.releaseVms();
            OverallProgress.stage(context, EARLY_PROGRESS);
            if (triage.decidesWithin(indexing.stepsBefore, early.corpus, early.scheduler, early.engine)) {
                run.summary().detail(Topic.SEARCHED, "without the base's index");
                return early;
            }
            early.engine.close();
            run.summary()
                    .detail(
                            Topic.SEARCHED,
                            "with the base's index, after " + Phrases.count(indexing.stepsBefore, "step")
                                    + " without it, which are not counted");
        }
        Index index = index(tree, indexing.budget, inputs);
        if (index != null) {
            index.failures().forEach(triage::failsOnBase);
        }
        return plan(tree, index, inputs, starts, dice);
    }

    private Search plan(
            @Nullable Tree tree, @Nullable Index index, List<KernelInput> inputs, List<StartState> starts, Dice dice) {
        Set<Strategy> chosen = target.search().strategies();
        Set<String> redundant = index != null && chosen.contains(Strategy.DIRECTED)
                ? index.redundant(names(inputs), this::isChanged)
                : Set.of();
        List<String> changedFiles = tree == null ? List.of() : tree.kernels.changedFiles();
        // Without an index, only the specification knows which calls reach a function.
        Set<String> functions =
                tree != null && index == null && chosen.contains(Strategy.REPLAY) ? tree.sourceFunctions : Set.of();
        List<KernelInput> related =
                inputs.stream().filter(input -> input.endsIn(functions)).toList();
        List<KernelInput> others =
                inputs.stream().filter(input -> !input.endsIn(functions)).toList();
        SearchPlan plan = new SearchPlan(
                new Corpus(kernels, /* indexing= */ false), starts, seedTransitions(tree, index), others, dice);
        List<Scheduler.Share> shares = new ArrayList<>(plan.forCheck(chosen, redundant, changedFiles));
        if (tree != null && !tree.firstTransitions.isEmpty()) {
            shares.add(plan.forGiven(seedTransitions(tree, null)));
        }
        if (!related.isEmpty()) {
            shares.add(0, plan.forRelated(related));
        }
        boolean isFirst = tree != null && tree.indexing != null && tree.indexing.stepsBefore > 0 && index == null;
        return open(plan, shares, isFirst && target.failFast() ? SearchBudget.BEFORE_SECOND_GUESTS : 0);
    }

    private Search open(SearchPlan plan, List<Scheduler.Share> shares, long stepsAlone) {
        Engine engine = target.search().engine(campaign, kernels, stepsAlone, context);
        Store store = saved;
        if (store != null) {
            engine = new Journal(store, engine, context.stop());
        }
        return new Search(plan.corpus(), plan.starts(), new Scheduler(plan.corpus(), shares), engine);
    }

    private List<State> seedTransitions(@Nullable Tree tree, @Nullable Index index) {
        List<State> seeds = new ArrayList<>();
        if (tree != null) {
            seeds.addAll(tree.firstTransitions);
        }
        if (index != null) {
            seeds.addAll(index.entering(this::isChanged));
        }
        // The patch may have broken a feature that a state uses.
        seeds.removeIf(state -> !valid.contains(state.start()));
        return seeds;
    }

    private boolean isChanged(KernelFunction ofBase) {
        return changedFunctions.contains(ofBase.name())
                || ofBase.has(campaign.patch().old());
    }

    private void reportSkippedStrategies(Set<Strategy> chosen) {
        for (Strategy strategy : Strategy.values()) {
            if (!chosen.contains(strategy)) {
                String helps = SearchPlan.runs(strategy, chosen) ? "; it only finds calls for the others" : "";
                run.summary().line(Topic.SKIPPED, strategy + ", because of --strategy" + helps);
                run.summary().caveat("only some strategies ran");
            }
        }
    }

    private static List<State> hits(Corpus corpus) {
        return corpus.entries().stream()
                .sorted(Comparator.comparingInt(Corpus.Entry::rank))
                .map(Corpus.Entry::transition)
                .filter(Transition::ranPatch)
                .map(transition -> transition.from().then(transition.move()))
                .distinct()
                .toList();
    }

    /** Makes every call in every state. With a patch, failures are injected into the calls that reach it. */
    public void explore(ExploreRequest request, ChangeResults.Policy policy) {
        List<StartState> starts = request.starts(valid, new Dice(seed));
        SearchPlan plan = new SearchPlan(
                new Corpus(kernels, /* indexing= */ false), starts, List.of(), List.of(), new Dice(seed));
        Search search = open(plan, plan.forExplore(request.depth()), /* stepsAlone= */ 0);
        finish(
                search,
                SearchBudget.UNLIMITED,
                new Triage(run, /* failFast= */ true, executed -> false),
                request.depth(),
                policy);
    }

    /** Runs a search to its end, and reports it. */
    private void finish(Search search, SearchBudget budget, Triage triage, int depth, ChangeResults.Policy policy) {
        Corpus corpus = search.corpus;
        run.releaseVms();
        OverallProgress.stage(context, SEARCH_PROGRESS);
        Comparison comparison = triage.run(corpus, search.scheduler, search.engine, budget);

        if (search.engine instanceof Journal journal) {
            run.summary()
                    .line(
                            Topic.RESUMED,
                            Phrases.count(journal.reused(), "step") + " were saved for these kernels and this seed");
        }

        corpus.entries().stream()
                .filter(entry -> entry.transition().ranPatch() && entry.rank() <= MAX_SAMPLE_RANK)
                .forEach(entry -> run.samples().add(entry.transition().program()));
        run.summary().detail(Topic.SEARCHED, "seed " + seed);
        target.search().rerun().forEach(line -> run.summary().detail(Topic.RERUN, line));

        run.summary().replayed(corpus.total().replayed());
        run.summary().lacks(run.features());
        List<SearchReport.ReportedChange> changes = List.of();
        if (comparison != null && corpus.kernels().compared()) {
            changes = new ChangeResults(run, policy).add(comparison.changes(), corpus);
        }
        List<Scheduler.Row> rows = search.scheduler.rows();
        if (comparison != null && triage.allKnown()) {
            run.summary().add(SearchExtent.of(corpus, rows));
        }
        new SearchReport(corpus, rows, search.starts, depth, comparison, triage.allKnown(), triage.ofBase())
                .addTo(run.summary(), changes);
        run.findFixed(triage.ofBase());
    }

    /** Reads the base's index from the cache, or builds it. Returns null if there is no base. */
    private @Nullable Index index(Tree tree, SearchBudget budget, List<KernelInput> inputs) {
        Runner base = run.base();
        VmConfig vm = target.base();
        if (base == null || vm == null) {
            return null;
        }
        Capabilities features = tree.features.apply(run.features());
        Campaign ofBase = new Campaign(vm.withChangedCode(new BitSet()), null, features, Patch.NONE);
        Store store = new Store(tree.kernels.first().directory(), ofBase, run.summary()::problem);
        String name = "index-"
                + Digest.of(
                        budget.toString(),
                        inputs.stream().map(KernelInput::text).collect(Collectors.joining()));
        Index index = store.read(name, Index.class);
        if (index == null) {
            index = buildIndex(ofBase, base.functions(), inputs, budget);
            if (!context.stop().requested()) {
                store.write(name, index);
            }
        }
        return index;
    }

    /** Searches the base with the default seed, so that one index serves every {@code --seed}. */
    private Index buildIndex(
            Campaign ofBase, List<KernelFunction> functions, List<KernelInput> inputs, SearchBudget budget) {
        // The index needs VMs of its own, since the run's VMs of the base report the code that this patch changes.
        try (VmPool vms = new VmPool(ofBase.vm())) {
            IndexBuilder builder = new IndexBuilder(functions, context.progress(), context.stop());
            Corpus baseCorpus = new Corpus(new Kernels(ofBase.kernel(), Patch.NONE, vms, null), /* indexing= */ true);
            Dice dice = new Dice(SearchSettings.DEFAULT_SEED);
            List<StartState> starts = baseCorpus.valid().covering(dice.split());
            run.releaseVms();
            OverallProgress.stage(context, INDEX_PROGRESS);
            SearchPlan plan = new SearchPlan(baseCorpus, starts, List.of(), inputs, dice);
            Engine engine = target.search().engine(ofBase, baseCorpus.kernels(), context);
            new Scheduler(baseCorpus, plan.forIndex()).run(engine, budget, builder);
            return builder.build(names(inputs));
        }
    }

    private static List<String> names(List<KernelInput> inputs) {
        return inputs.stream().map(KernelInput::name).toList();
    }
}
