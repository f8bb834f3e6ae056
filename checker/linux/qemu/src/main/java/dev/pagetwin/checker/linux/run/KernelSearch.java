package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.oracle.KernelFunction;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.report.SearchReport;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Engine;
import dev.pagetwin.checker.linux.search.Index;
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
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The search of {@code linux check} and {@code linux explore} on a booted kernel. This class only connects the parts:
 *
 * <ol>
 *   <li>A {@link SearchPlan} chooses the strategies that generate test programs, and their shares of the budget.
 *   <li>A {@link Scheduler} hands their jobs to an {@link Engine}, which runs them on threads or on a cluster. The
 *       results collect in a {@link Corpus}.
 *   <li>{@link Triage} judges each failure, and decides when the search ends.
 *   <li>{@link SearchReport} says what was tested.
 * </ol>
 *
 * <p>Programs begin in a <em>start state</em>, which is a folio in a given condition, such as swapped out and shared. A
 * <em>transition</em> is one call made in one state. The <em>base</em> is the kernel without the patch under test. The
 * base's <em>index</em> records which transitions reach each kernel function, so that the search of a patch can begin
 * with the transitions that reach the changed functions. {@link IndexCache} provides the index. Budgets are counted in
 * <em>steps</em>, each a fixed number of guest instructions.
 *
 * <p>A <em>counterexample</em> is a saved test that once showed a bug. Those that come from the model of the kernel
 * consist of steps that each model a kernel function. The <em>replay</em> strategy runs counterexamples, and the
 * <em>directed</em> strategy makes transitions. A <em>share</em> is a source of tests together with its weight in the
 * budget.
 */
public final class KernelSearch {
    /** The share of the remaining progress bar that the early search without the index takes. */
    private static final double EARLY_PROGRESS = 0.05;

    /** The share of the remaining progress bar that the main search takes. */
    private static final double SEARCH_PROGRESS = 0.85;

    /**
     * The worst rank that {@link #keepSamples} accepts. A corpus entry is a transition that has discovered something
     * new, and its rank says how valuable the discovery was, with 0 as the best. The entries up to this rank take each
     * known path through the changed functions.
     */
    private static final int MAX_SAMPLE_RANK = 2;

    /**
     * The additional inputs of a search on a source tree, as opposed to a kernel image.
     *
     * @param kernels the kernels that were built from the tree, with and without the patch
     * @param indexing null to search without an index
     * @param features derives the features of the base from the features of the tested kernel
     * @param policy how differences in behaviour from the base are reported
     * @param incomplete is given the kernel instructions that have run. Returns true if the coverage of the changed
     *     lines is still too low, so that the search should be extended
     * @param firstTransitions transitions to make before the index's transitions, each given as the state after its
     *     call
     * @param sourceFunctions the names of the functions that the patch changes in the source. Without an index, a
     *     counterexample is replayed first if its last step models one of these functions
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
     * @param stepsBefore the steps of the <em>early search</em>, which runs before the index is built; 0 for none. If
     *     the early search finds a new failure, no index is needed
     */
    public record Indexing(SearchBudget budget, long stepsBefore) {}

    /**
     * A search that is ready to run or to continue. Its engine must be closed. Running the search to its end closes it.
     */
    private record Search(Corpus corpus, List<StartState> starts, Scheduler scheduler, Engine engine) {}

    /** The saved seed, reused by {@code --resume}. */
    private record Seed(long value) {}

    private final KernelRun run;
    private final KernelTarget target;
    private final RunContext context;

    /** Describes the guests and the patch, for a cluster's workers and as the key of saved results. */
    private final Campaign campaign;

    /** The tested kernel and its base, as the search sees them. */
    private final Kernels kernels;

    /** The start states that this kernel supports. */
    private final StartStates validStarts;

    /**
     * The directory in which {@code --resume} saves results, so that a later run can continue. Null without that
     * option.
     */
    private final @Nullable Store resumeStore;

    private final long seed;

    /** The names of the tested kernel's functions that contain changed instructions. */
    private final Set<String> changedFunctions = new HashSet<>();

    public KernelSearch(KernelRun run) {
        this.run = run;
        this.target = run.target();
        this.context = run.context();
        VmConfig baseVm = target.base();
        Runner baseRunner = run.base();
        // Both baseVm and baseRunner are null if there is no base. This bit set has the changed instructions.
        BitSet changed = target.vm().changedCode();
        List<KernelFunction> functions =
                changed.isEmpty() ? List.of() : run.runner().functions();
        BitSet changedInBase = baseVm == null ? new BitSet() : baseVm.changedCode();
        Patch patch = Patch.of(changed, functions, changedInBase);
        changedFunctions.addAll(functions.stream()
                .filter(function -> function.has(patch.changed()))
                .map(KernelFunction::name)
                .toList());
        this.campaign = new Campaign(target.vm(), baseVm, run.features(), patch);
        this.kernels = new Kernels(
                run.features(), patch, run.runner().image(), baseRunner == null ? null : baseRunner.image());
        this.validStarts = new StartStates(run.features());

        Path resume = target.search().resume();
        // The results may show security bugs, so they go to a subdirectory that only the user can read.
        Store store = resume == null ? null : new Store(resume.resolve("private"), campaign, context.errors());
        // A resumed search reuses its saved seed, unless the user gives a seed.
        boolean userGaveSeed = target.search().seeded();
        Seed savedSeed = store == null || userGaveSeed ? null : store.read("seed", Seed.class);
        this.resumeStore = store;
        this.seed = savedSeed == null ? context.seed() : savedSeed.value;
        if (store != null) {
            store.write("seed", new Seed(seed));
        }
    }

    /**
     * Returns the budget of a search: {@code --steps} if given, unlimited if {@code --for} ends it by time, and
     * otherwise {@code defaultBudget}.
     */
    static SearchBudget budget(RunContext context, SearchBudget defaultBudget) {
        Long steps = context.budget().steps();
        if (steps != null) {
            return SearchBudget.of(steps);
        }
        return context.budget().time() == null ? defaultBudget : SearchBudget.UNLIMITED;
    }

    /**
     * Searches with the chosen strategies, within a budget. The failures go to the run's summary.
     *
     * @param tree null for a kernel image
     * @return the transitions that ran changed code, each as the state after its call. A later search, for example on
     *     a kernel with lockdep, can take them as its {@link Tree#firstTransitions}
     */
    public List<State> check(@Nullable Tree tree) {
        // target.regressions() has the paths of the counterexample files.
        List<KernelInput> counterexamples =
                target.regressions().stream().map(KernelInputs::read).toList();
        reportSkippedStrategies(target.search().strategies());
        Predicate<BitSet> needsMoreCoverage = tree == null ? executed -> false : tree.incomplete;
        Triage triage = new Triage(run, target.failFast(), needsMoreCoverage);
        Search search = chooseSearch(tree, counterexamples, triage);
        SearchBudget budget = budget(context, tree == null ? SearchBudget.FOR_KERNEL : SearchBudget.FOR_PATCH);
        ChangeResults.Policy policy = tree == null ? ChangeResults.Policy.LENIENT : tree.policy;
        runAndReport(search, budget, triage, /* depth= */ 0, policy);
        return transitionsThatRanPatch(search.corpus);
    }

    /**
     * Returns the search that gets the budget. Building the index costs more than the search itself, and most bugs show
     * without the index. So a short <em>early search</em> without the index comes first. If it finds a new failure, the
     * early search is returned, and the caller continues it. Otherwise a new search starts from the index. The early
     * search runs even if the index is cached, since the report must not depend on the cache.
     *
     * @param counterexamples the counterexamples to replay
     */
    private Search chooseSearch(@Nullable Tree tree, List<KernelInput> counterexamples, Triage triage) {
        // Dice are random generators. The early search gets its own, so that its draws do not affect the main search.
        Dice dice = new Dice(seed);
        Dice earlyDice = dice.split();
        // A short list of start states in which every valid pair of conditions occurs.
        List<StartState> starts = validStarts.covering(earlyDice);
        Indexing indexing = tree == null ? null : tree.indexing;
        // An index helps only if there is a base, and changed code to aim at.
        if (tree == null || indexing == null || !kernels.hasBase() || !kernels.hasChangedCode()) {
            return planCheck(tree, /* index= */ null, counterexamples, starts, dice);
        }

        if (indexing.stepsBefore > 0) {
            Search early = planCheck(tree, /* index= */ null, counterexamples, starts, earlyDice);
            run.releaseVms();
            OverallProgress.stage(context, EARLY_PROGRESS);
            // Run the early search. The result is true if a new failure or an interrupt has decided the run.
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
        Index index = new IndexCache(run).loadOrBuild(tree, indexing.budget, counterexamples);
        if (index != null) {
            // Building the index has run tests on the base. Tell triage about their failures, which the patch may fix.
            index.failures().forEach(triage::failsOnBase);
        }
        return planCheck(tree, index, counterexamples, starts, dice);
    }

    /** Prepares a search of {@code check}, with or without the index. */
    private Search planCheck(
            @Nullable Tree tree,
            @Nullable Index index,
            List<KernelInput> counterexamples,
            List<StartState> starts,
            Dice dice) {
        Set<Strategy> chosen = target.search().strategies();
        // The names of the counterexamples that need no replay: according to the index, they add no path through the
        // changed functions. This is used only if the directed strategy runs too.
        Set<String> redundant = index != null && chosen.contains(Strategy.DIRECTED)
                ? index.redundant(names(counterexamples), this::isChanged)
                : Set.of();
        List<String> changedFiles = tree == null ? List.of() : tree.kernels.changedFiles();

        // Without an index, the best guess is the counterexamples whose last step models a changed function. These
        // "related" counterexamples get their own share of the budget, and run first.
        boolean prefersRelated = index == null && chosen.contains(Strategy.REPLAY);
        Set<String> relatedFunctions = tree != null && prefersRelated ? tree.sourceFunctions : Set.of();
        List<KernelInput> related = counterexamples.stream()
                .filter(input -> input.endsIn(relatedFunctions))
                .toList();
        List<KernelInput> others = counterexamples.stream()
                .filter(input -> !input.endsIn(relatedFunctions))
                .toList();
        SearchPlan plan = new SearchPlan(
                new Corpus(kernels, /* indexing= */ false), starts, seedTransitions(tree, index), others, dice);
        List<Scheduler.Share> shares = new ArrayList<>(plan.forCheck(chosen, redundant, changedFiles));
        if (tree != null && !tree.firstTransitions.isEmpty()) {
            // The given first transitions also get a share of their own: half of the budget until they have all run.
            shares.add(plan.forGiven(seedTransitions(tree, /* index= */ null)));
        }
        if (!related.isEmpty()) {
            shares.add(0, plan.forRelated(related));
        }
        boolean isEarlySearch = tree != null && tree.indexing != null && tree.indexing.stepsBefore > 0 && index == null;
        // With --fail-fast, the early search may end soon. So it starts with one thread, since booting guests for more
        // threads may not pay off.
        long stepsAlone = isEarlySearch && target.failFast() ? SearchBudget.BEFORE_SECOND_GUESTS : 0;
        return openEngine(plan, shares, stepsAlone);
    }

    /**
     * Starts the engine for a plan. With {@code --resume}, a {@link Journal} wraps the engine. The journal saves the
     * result of each job, and answers a job from the saved results if it can.
     *
     * @param stepsAlone the number of steps for which the engine uses only one thread
     */
    private Search openEngine(SearchPlan plan, List<Scheduler.Share> shares, long stepsAlone) {
        Engine engine = target.search().engine(campaign, kernels, stepsAlone, context);
        Store store = resumeStore;
        if (store != null) {
            engine = new Journal(store, engine, context.stop());
        }
        return new Search(plan.corpus(), plan.starts(), new Scheduler(plan.corpus(), shares), engine);
    }

    /**
     * The transitions to make first: {@link Tree#firstTransitions}, and then each transition of the index that reaches
     * a changed function.
     */
    private List<State> seedTransitions(@Nullable Tree tree, @Nullable Index index) {
        List<State> seeds = new ArrayList<>();
        if (tree != null) {
            seeds.addAll(tree.firstTransitions);
        }
        if (index != null) {
            seeds.addAll(index.entering(this::isChanged));
        }
        // Drop a transition if the tested kernel cannot build its start state. The patch may have broken a feature.
        seeds.removeIf(state -> !validStarts.contains(state.start()));
        return seeds;
    }

    /** Whether the patch changes a function of the base, by adding code to it or by deleting code from it. */
    private boolean isChanged(KernelFunction baseFunction) {
        // patch().old() has the base's instructions that the patch changes or deletes.
        return changedFunctions.contains(baseFunction.name())
                || baseFunction.has(campaign.patch().old());
    }

    private void reportSkippedStrategies(Set<Strategy> chosen) {
        for (Strategy strategy : Strategy.values()) {
            if (!chosen.contains(strategy)) {
                // The directed strategy runs even if it was not chosen, when a chosen strategy needs its transitions.
                String remark = SearchPlan.runs(strategy, chosen) ? "; it only finds calls for the others" : "";
                run.summary().line(Topic.SKIPPED, strategy + ", because of --strategy" + remark);
                run.summary().caveat("only some strategies ran");
            }
        }
    }

    /**
     * The transitions that ran changed code, with the most valuable first. Each is given as the state after its call.
     */
    private static List<State> transitionsThatRanPatch(Corpus corpus) {
        return corpus.entries().stream()
                .sorted(Comparator.comparingInt(Corpus.Entry::rank))
                .map(Corpus.Entry::transition)
                .filter(Transition::ranPatch)
                .map(transition -> transition.from().then(transition.move()))
                .distinct()
                .toList();
    }

    /**
     * Makes every call in every state, up to the requested depth. With a patch, faults are also injected into the calls
     * that reach it.
     */
    public void explore(ExploreRequest request, ChangeResults.Policy policy) {
        List<StartState> starts = request.starts(validStarts, new Dice(seed));
        SearchPlan plan = new SearchPlan(
                new Corpus(kernels, /* indexing= */ false),
                starts,
                /* seeds= */ List.of(),
                /* counterexamples= */ List.of(),
                new Dice(seed));
        Search search = openEngine(plan, plan.forExplore(request.depth()), /* stepsAlone= */ 0);
        runAndReport(
                search,
                SearchBudget.UNLIMITED,
                new Triage(run, /* failFast= */ true, /* needsMoreCoverage= */ executed -> false),
                request.depth(),
                policy);
    }

    /**
     * Runs a search to its end, and reports it.
     *
     * @param depth the depth of an exploration; 0 for a check
     */
    private void runAndReport(
            Search search, SearchBudget budget, Triage triage, int depth, ChangeResults.Policy policy) {
        Corpus corpus = search.corpus;
        // Hand this thread's booted guests over to the threads of the search.
        run.releaseVms();
        OverallProgress.stage(context, SEARCH_PROGRESS);
        // This runs the whole search. It returns the confirmed differences from the base, or null if a failure or an
        // interrupt has ended the search.
        Comparison comparison = triage.run(corpus, search.scheduler, search.engine, budget);

        if (search.engine instanceof Journal journal) {
            run.summary()
                    .line(
                            Topic.RESUMED,
                            Phrases.count(journal.reused(), "step") + " were saved for these kernels and this seed");
        }

        keepSamples(corpus);
        run.summary().detail(Topic.SEARCHED, "seed " + seed);
        // Note how the user can repeat this search.
        target.search().rerun().forEach(line -> run.summary().detail(Topic.RERUN, line));

        run.summary().addReplayed(corpus.total().replayed());
        run.summary().reportMissingFeatures(run.features());

        // Report the behaviour changes: the differences from the base that the specification allows.
        List<SearchReport.ReportedChange> changes = List.of();
        if (comparison != null && corpus.kernels().hasBase()) {
            changes = new ChangeResults(run, policy).add(comparison.changes(), corpus);
        }
        List<Scheduler.Row> rows = search.scheduler.rows();
        // The search has finished without a new failure. Add a result that says whether it has tested enough to pass.
        if (comparison != null && triage.allKnown()) {
            run.summary().add(SearchExtent.of(corpus, rows));
        }
        new SearchReport(corpus, rows, search.starts, depth, comparison, triage.allKnown(), triage.baseFailures())
                .addTo(run.summary(), changes);
        // Report which failures of the base the patch has fixed.
        run.findFixed(triage.baseFailures());
    }

    /**
     * Keeps a few programs for each path through the patch. These samples later run on the base, to measure the
     * coverage of the lines that the patch deletes.
     */
    private void keepSamples(Corpus corpus) {
        for (Corpus.Entry entry : corpus.entries()) {
            if (entry.transition().ranPatch() && entry.rank() <= MAX_SAMPLE_RANK) {
                run.samples().add(entry.transition().program());
            }
        }
    }

    private static List<String> names(List<KernelInput> counterexamples) {
        return counterexamples.stream().map(KernelInput::name).toList();
    }
}
