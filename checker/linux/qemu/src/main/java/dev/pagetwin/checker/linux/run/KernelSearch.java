package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.report.SearchReport;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.run.SearchSetup.Search;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Scheduler;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.Strategy;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.campaign.Store;
import dev.pagetwin.checker.linux.search.replay.KernelInput;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.strategy.SearchPlan;
import dev.pagetwin.checker.linux.triage.compare.Comparison;
import dev.pagetwin.checker.model.check.UnrunFiles;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Searches a booted kernel for bugs, for {@code linux check} and {@code linux explore}. This class only connects the
 * parts:
 *
 * <ol>
 *   <li>A {@link SearchPlan} has the strategies that generate test programs, such as races or random programs. For
 *       {@code check}, {@link CheckPlanner} makes the plan.
 *   <li>A {@link Scheduler} hands these programs to threads or to a cluster. A {@link Corpus} collects the results.
 *   <li>{@link SearchDriver} decides when the search ends, and {@link Triage} decides which failures are new.
 *   <li>{@link SearchReporter} says what was tested.
 * </ol>
 *
 * <p>A system call <em>reaches the patch</em> if it runs changed code. The search tests each call in some state of
 * memory, and call and state together are a {@link Transition}. This class stores a transition as the {@link State}
 * that it leads to: "folio=pmd; fork" stands for a fork with a PMD-sized folio.
 *
 * <p>The <em>base</em> is the kernel without the patch under test.
 */
public final class KernelSearch {
    /** When the search starts, it gets this fraction of what is left of the progress bar. */
    private static final double SEARCH_PROGRESS = 0.85;

    /** How much work a search does on one thread before it starts the others, in steps of the budget: none. */
    private static final long NO_SINGLE_THREADED_STEPS = 0;

    /**
     * The additional inputs of a search on a source tree, as opposed to a kernel image.
     *
     * @param kernels the kernels that were built from the tree, with and without the patch
     * @param indexing the budgets for the index (see {@link Indexing}); null to search without an index
     * @param baseFeatures given the {@link Capabilities} of the tested kernel, returns those of the base
     * @param changePolicy how differences in behaviour from the base are reported
     * @param needsMoreCoverage given the kernel instructions that have run, tells whether too few changed lines are
     *     covered
     * @param firstTransitions the transitions that are known to reach the patch, and so should run first
     * @param changedSourceFunctions the names of the functions that the patch changes in the source
     */
    public record TreeInputs(
            BuiltTree kernels,
            @Nullable Indexing indexing,
            UnaryOperator<Capabilities> baseFeatures,
            ChangeResults.Policy changePolicy,
            Predicate<BitSet> needsMoreCoverage,
            List<State> firstTransitions,
            Set<String> changedSourceFunctions) {}

    /**
     * The budgets for the <em>index</em>, a cached table of which calls reach each function of the base. If a patch
     * changes {@code copy_page_range}, for example, the search can look up that {@code fork} gets there. Building the
     * index is slow, so a search may first try to find a bug without it.
     *
     * @param budget the work of building the index
     * @param earlySearchSteps how much to search before the index is built; 0 to build it at once. A step is the work
     *     of an average system call
     */
    public record Indexing(SearchBudget budget, long earlySearchSteps) {}

    /** The seed of the random numbers, as it is saved for {@code --resume}. */
    private record Seed(long value) {}

    private final KernelRun run;
    private final RunContext context;

    private final SearchSetup setup;
    private final long seed;

    public KernelSearch(KernelRun run) {
        this.run = run;
        this.context = run.context();
        this.setup = SearchSetup.of(run);
        this.seed = chooseAndSaveSeed(run, setup.resumeStore());
    }

    /** A resumed search reuses its saved seed, unless the user gives a seed. */
    private static long chooseAndSaveSeed(KernelRun run, @Nullable Store resumeStore) {
        if (resumeStore == null) {
            return run.context().seed();
        }
        Seed saved = run.target().search().userGaveSeed() ? null : resumeStore.read("seed", Seed.class);
        long seed = saved == null ? run.context().seed() : saved.value;
        resumeStore.write("seed", new Seed(seed));
        return seed;
    }

    /**
     * Searches with the chosen strategies, within a budget. The failures go to the run's summary.
     *
     * @param tree null for a kernel image
     * @return the transitions that reached the patch and did something new. A later search, for example on a kernel
     *     with lockdep, can take them as its {@link TreeInputs#firstTransitions}
     */
    public List<State> check(@Nullable TreeInputs tree) {
        UnrunFiles unrun = new UnrunFiles();
        List<KernelInput> counterexamples = KernelInputs.readAll(run.target().counterexampleFiles(), unrun);
        unrun.reportErrors(context);
        unrun.results().forEach(run.summary()::add);
        reportSkippedStrategies(run.target().search().strategies());
        Predicate<BitSet> needsMoreCoverage = tree == null ? _ -> false : tree.needsMoreCoverage;
        SearchDriver driver = new SearchDriver(run, new Triage(run, run.target().failFast()), needsMoreCoverage);
        Search search = new CheckPlanner(run, setup, tree, counterexamples).prepareSearch(seed, driver);
        SearchBudget budget = budget(context, tree == null ? SearchBudget.FOR_KERNEL : SearchBudget.FOR_PATCH);
        ChangeResults.Policy policy = tree == null ? ChangeResults.Policy.LENIENT : tree.changePolicy;
        beginSearchStage();
        Comparison baseDiff = driver.runToEnd(search, budget);
        new SearchReporter(run, search, driver.triage(), baseDiff).report(seed, SearchReport.NO_DEPTH, policy);
        return transitionsReachingPatch(search.corpus());
    }

    /**
     * Makes every call in every state, up to the requested depth. With a patch, faults are also injected into the calls
     * that reach it.
     */
    public void explore(ExploreRequest request, ChangeResults.Policy policy) {
        List<StartState> starts = request.starts(setup.validStarts(), new Dice(seed));
        List<State> noFirstTransitions = List.of();
        SearchPlan plan = new SearchPlan(
                new Corpus(setup.kernels(), /* indexing= */ false),
                starts,
                noFirstTransitions,
                /* counterexamples= */ List.of(),
                new Dice(seed));
        // forExplore() lists the generators of tests, and open() starts the engine that runs their tests.
        Search search = setup.open(plan, plan.forExplore(request.depth()), NO_SINGLE_THREADED_STEPS);
        Triage triage = new Triage(run, /* failFast= */ true);
        SearchDriver driver = new SearchDriver(run, triage, /* needsMoreCoverage= */ _ -> false);
        beginSearchStage();
        Comparison baseDiff = driver.runToEnd(search, SearchBudget.UNLIMITED);
        new SearchReporter(run, search, triage, baseDiff).report(seed, request.depth(), policy);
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

    private void reportSkippedStrategies(Set<Strategy> chosen) {
        for (Strategy strategy : Strategy.values()) {
            if (!chosen.contains(strategy)) {
                // A strategy that was not chosen is reported as skipped, even if it runs to supply another strategy.
                // For example, races start from the transitions that the strategy "directed" finds.
                String remark = SearchPlan.isRunInCheck(strategy, chosen) ? "; it only finds calls for the others" : "";
                run.summary().note(Topic.SKIPPED, strategy + ", because of --strategy" + remark);
                run.summary().addCaveat("only some strategies ran");
            }
        }
    }

    /** Hands this thread's booted guests over to the threads of the search, and starts its part of the progress bar. */
    private void beginSearchStage() {
        run.releaseVms();
        OverallProgress.beginStage(context, SEARCH_PROGRESS);
    }

    /**
     * The transitions that ran changed code and also did something new, such as running further kernel code. The
     * transitions that the corpus ranks as most valuable come first.
     */
    private static List<State> transitionsReachingPatch(Corpus corpus) {
        return corpus.novelTransitions().stream()
                .sorted(Comparator.comparingInt(Corpus.NovelTransition::rank))
                .map(Corpus.NovelTransition::transition)
                .filter(Transition::ranPatch)
                .map(transition -> transition.from().then(transition.move()))
                .distinct()
                .toList();
    }
}
