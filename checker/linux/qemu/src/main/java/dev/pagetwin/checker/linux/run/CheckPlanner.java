package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.run.SearchSetup.Search;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Scheduler;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.Strategy;
import dev.pagetwin.checker.linux.search.index.Index;
import dev.pagetwin.checker.linux.search.replay.KernelInput;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.strategy.SearchPlan;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Prepares the search of {@code linux check} for {@link KernelSearch}: which tests run first, and how the budget is
 * split.
 *
 * <p>A search should begin with the system calls that reach the functions that the patch changes. The <em>index</em>
 * ({@link IndexCache}) lists the calls that reach each function of the base, which is the kernel without the patch. But
 * building the index costs more than the search itself, and most bugs show without it. So {@link #prepareSearch} takes
 * two steps:
 *
 * <ol>
 *   <li>Run a short <em>early search</em> without the index. If it finds a new failure, the caller continues that
 *       search.
 *   <li>Otherwise get the index, and prepare a new search that starts from it.
 * </ol>
 *
 * <p>The early search runs even if the index is cached, since the report must not depend on the cache.
 *
 * @param tree the kernels built from a source tree, and facts about the patch; null if a ready kernel image is tested
 * @param counterexamples saved tests that once showed a bug, to be replayed
 */
record CheckPlanner(
        KernelRun run, SearchSetup setup, KernelSearch.@Nullable TreeInputs tree, List<KernelInput> counterexamples) {
    /** The share of the remaining progress bar that the early search without the index takes. */
    private static final double EARLY_PROGRESS = 0.05;

    /** Returns the search that the caller should run to its end. {@code driver} runs the early search. */
    Search prepareSearch(long seed, SearchDriver driver) {
        // The early search gets its own random numbers, so that its draws do not affect the main search.
        Dice dice = new Dice(seed);
        Dice earlyDice = dice.split();
        // The states of memory in which the tests begin. Together they cover every valid pair of properties.
        List<StartState> starts = setup.validStarts().covering(earlyDice);

        KernelSearch.TreeInputs treeInputs = tree;
        KernelSearch.Indexing indexing = treeInputs == null ? null : treeInputs.indexing();
        boolean canUseIndex = setup.kernels().hasBase() && setup.kernels().hasChangedCode();
        if (treeInputs == null || indexing == null || !canUseIndex) {
            return plan(/* index= */ null, starts, dice);
        }

        if (indexing.earlySearchSteps() > 0) {
            Search early = plan(/* index= */ null, starts, earlyDice);
            run.releaseVms();
            OverallProgress.beginStage(run.context(), EARLY_PROGRESS);
            boolean foundBugOrInterrupted = driver.runEarlySearch(
                    indexing.earlySearchSteps(), early.corpus(), early.scheduler(), early.engine());
            if (foundBugOrInterrupted) {
                run.summary().detailNote(Topic.SEARCHED, "without the base's index");
                return early;
            }
            early.engine().close();
            String earlySteps = Phrases.count(indexing.earlySearchSteps(), "step");
            run.summary()
                    .detailNote(
                            Topic.SEARCHED,
                            "with the base's index, after " + earlySteps + " without it, which are not counted");
        }

        Index index = new IndexCache(run).loadOrBuild(treeInputs, indexing.budget(), counterexamples);
        if (index != null) {
            // Building the index has run tests on the base. Keep their failures, to see later if the patch fixes them.
            index.failures().forEach(driver.triage()::addFailureOfBase);
        }
        return plan(index, starts, dice);
    }

    /** Gives each source of tests a share of the budget, and returns a search that is ready to run. */
    private Search plan(@Nullable Index index, List<StartState> starts, Dice dice) {
        Set<Strategy> strategies = run.target().search().strategies();
        Set<String> redundant = redundantCounterexamples(index, strategies);
        List<String> changedFiles = tree == null ? List.of() : tree.kernels().changedFiles();

        // Without an index, guess which tests reach the patch. Each step of a counterexample from the Java model stands
        // for a kernel function. Call the counterexample "related" if the patch changes the function of its last step.
        boolean prefersRelated = index == null && strategies.contains(Strategy.REPLAY);
        Set<String> relatedFunctions = tree != null && prefersRelated ? tree.changedSourceFunctions() : Set.of();
        List<KernelInput> related = counterexamples.stream()
                .filter(input -> input.lastStepModelsOneOf(relatedFunctions))
                .toList();
        List<KernelInput> unrelated = counterexamples.stream()
                .filter(input -> !input.lastStepModelsOneOf(relatedFunctions))
                .toList();

        Corpus corpus = new Corpus(setup.kernels(), /* indexing= */ false);
        SearchPlan plan = new SearchPlan(corpus, starts, callsToMakeFirst(index), unrelated, dice);
        List<Scheduler.Share> shares = new ArrayList<>(plan.forCheck(strategies, redundant, changedFiles));
        if (tree != null && !tree.firstTransitions().isEmpty()) {
            // A previous search of this patch, such as the one before a search with lockdep, has found calls that reach
            // the patch. They get half of the budget, until they have all run.
            shares.add(plan.forGiven(callsToMakeFirst(/* index= */ null)));
        }
        if (!related.isEmpty()) {
            // The related counterexamples get their own share, and run first.
            shares.add(0, plan.forRelated(related));
        }

        // With --fail-fast, the early search may end soon. So it starts with one thread, since booting guests for more
        // threads may not pay off.
        boolean mayEndSoon = index == null && hasEarlySearch() && run.target().failFast();
        long singleThreadedSteps = mayEndSoon ? SearchBudget.SINGLE_THREADED_STEPS : 0;
        return setup.open(plan, shares, singleThreadedSteps);
    }

    /**
     * The names of the counterexamples that need no replay. The {@code DIRECTED} strategy tests single calls that aim
     * at the patch. A counterexample is redundant if the index shows that those calls cover all its paths through the
     * changed functions.
     */
    private Set<String> redundantCounterexamples(@Nullable Index index, Set<Strategy> strategies) {
        if (index == null || !strategies.contains(Strategy.DIRECTED)) {
            return Set.of();
        }
        List<String> names = counterexamples.stream().map(KernelInput::name).toList();
        return index.redundantCounterexamples(names, setup::isChangedByPatch);
    }

    /**
     * The calls that are known to reach the patch: first those from a previous search of this patch, and then those
     * from the index. A call is represented by the {@link State} after it, which includes the way to get there.
     */
    private List<State> callsToMakeFirst(@Nullable Index index) {
        List<State> calls = new ArrayList<>();
        if (tree != null) {
            calls.addAll(tree.firstTransitions());
        }
        if (index != null) {
            calls.addAll(index.programsEntering(setup::isChangedByPatch));
        }
        // Drop a call if the tested kernel cannot build the state in which its test begins, for example because the
        // patch has broken a feature.
        calls.removeIf(state -> !setup.validStarts().contains(state.start()));
        return calls;
    }

    private boolean hasEarlySearch() {
        KernelSearch.Indexing indexing = tree == null ? null : tree.indexing();
        return indexing != null && indexing.earlySearchSteps() > 0;
    }
}
