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
 *   <li>Otherwise get the index, and prepare the <em>main search</em>, which starts afresh from the index.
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

        if (tree == null) {
            return plan(/* index= */ null, starts, dice);
        }
        KernelSearch.TreeInputs treeInputs = tree;
        KernelSearch.Indexing indexing = treeInputs.indexing();
        boolean canUseIndex = setup.kernels().hasBase() && setup.kernels().hasChangedCode();
        if (indexing == null || !canUseIndex) {
            return plan(/* index= */ null, starts, dice);
        }

        if (hasEarlySearch()) {
            Search early = plan(/* index= */ null, starts, earlyDice);
            run.releaseVms();
            OverallProgress.beginStage(run.context(), EARLY_PROGRESS);
            boolean foundBugOrInterrupted = driver.runEarlySearch(early, indexing.earlySearchSteps());
            if (foundBugOrInterrupted) {
                run.summary().detailNote(Topic.SEARCHED, "without the base's index");
                return early;
            }
            discardEarlySearch(early, indexing.earlySearchSteps());
        }

        Index index = new IndexCache(run).loadOrBuild(treeInputs, indexing.budget(), counterexamples);
        if (index != null) {
            // Building the index has run tests on the base. Keep their failures, to see later if the patch fixes them.
            index.failures().forEach(driver.triage()::addFailureOfBase);
        }
        return plan(index, starts, dice);
    }

    private void discardEarlySearch(Search early, long steps) {
        early.engine().close();
        String note = "with the base's index, after " + Phrases.count(steps, "step")
                + " without it, which are not counted";
        run.summary().detailNote(Topic.SEARCHED, note);
    }

    /** Gives each source of tests a share of the budget, and returns a search that is ready to run. */
    private Search plan(@Nullable Index index, List<StartState> starts, Dice dice) {
        Set<Strategy> strategies = run.target().search().strategies();
        Set<String> redundant = redundantCounterexamples(index, strategies);
        List<String> changedFiles = tree == null ? List.of() : tree.kernels().changedFiles();

        // Without an index, we can only guess which tests reach the patch.
        boolean guesses = index == null && strategies.contains(Strategy.REPLAY);
        List<KernelInput> replayedFirst = guesses ? counterexamplesAboutChangedFunctions() : List.of();
        List<KernelInput> replayedLater = new ArrayList<>(counterexamples);
        replayedLater.removeAll(replayedFirst);

        List<State> firstCalls = new ArrayList<>(callsFromPreviousSearch());
        firstCalls.addAll(callsFromIndex(index));

        Corpus corpus = new Corpus(setup.kernels(), /* indexing= */ false);
        SearchPlan plan = new SearchPlan(corpus, starts, runnable(firstCalls), replayedLater, dice);
        List<Scheduler.Share> shares = new ArrayList<>(plan.forCheck(strategies, redundant, changedFiles));
        // Each of the next two shares takes half of the budget, until all its tests have run.
        if (!callsFromPreviousSearch().isEmpty()) {
            shares.add(plan.forGiven(runnable(callsFromPreviousSearch())));
        }
        if (!replayedFirst.isEmpty()) {
            shares.add(0, plan.forRelated(replayedFirst));
        }

        // With --fail-fast, the early search may end soon. So it starts with one thread, since booting guests for more
        // threads may not pay off.
        boolean mayEndSoon = index == null && hasEarlySearch() && run.target().failFast();
        long singleThreadedSteps = mayEndSoon ? SearchBudget.SINGLE_THREADED_STEPS : 0;
        return setup.open(plan, shares, singleThreadedSteps);
    }

    /**
     * Each step of a counterexample from the Java model stands for a kernel function, and the bug shows at the last
     * step. Returns the counterexamples whose last step stands for a function that the patch changes.
     */
    private List<KernelInput> counterexamplesAboutChangedFunctions() {
        Set<String> changedFunctions = tree == null ? Set.of() : tree.changedSourceFunctions();
        return counterexamples.stream()
                .filter(input -> input.lastStepModelsOneOf(changedFunctions))
                .toList();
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
     * The calls that reached the patch in a previous search, such as the one before a search with lockdep. Here and
     * below, a call is given as the {@link State} after it, which includes the way to get there.
     */
    private List<State> callsFromPreviousSearch() {
        return tree == null ? List.of() : tree.firstTransitions();
    }

    /** The calls that enter a changed function, according to the index. */
    private List<State> callsFromIndex(@Nullable Index index) {
        return index == null ? List.of() : index.programsEntering(setup::isChangedByPatch);
    }

    /** Drops the calls whose start state the tested kernel cannot build, say because the patch breaks a feature. */
    private List<State> runnable(List<State> calls) {
        List<State> remaining = new ArrayList<>(calls);
        remaining.removeIf(call -> !setup.validStarts().contains(call.start()));
        return remaining;
    }

    private boolean hasEarlySearch() {
        KernelSearch.Indexing indexing = tree == null ? null : tree.indexing();
        return indexing != null && indexing.earlySearchSteps() > 0;
    }
}
