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
import java.util.LinkedList;
import java.util.List;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Prepares the search of {@code linux check} for {@link KernelSearch}: which tests run first, and how the budget is
 * split.
 *
 * <p>A search should begin with the system calls that reach the functions that the patch changes. The <em>index</em>
 * ({@link IndexCache}) lists the calls that reach each function of the base, which is the kernel without the patch. But
 * building the index costs more than the search itself, and most bugs show without it. So if there is a base and
 * changed code, {@link #prepareSearch} takes two steps:
 *
 * <ol>
 *   <li>Run a short <em>early search</em> without the index. If it finds a new failure, the caller continues that
 *       search.
 *   <li>Otherwise get the index, and prepare the <em>main search</em>, which starts afresh from the index.
 * </ol>
 *
 * <p>The early search runs even if the index is cached, since the report must not depend on the cache. A further
 * search, such as the one with lockdep, has no early search.
 *
 * <p>A <em>transition</em> is one call in one state of memory. It is given as the {@link State} after the call, which
 * consists of a start state and the calls made from there.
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
        // All that precedes the main search draws from dice of its own, and so does not shift the main search's draws.
        Dice mainDice = new Dice(seed);
        Dice preparationDice = mainDice.split();
        // The states of memory in which the tests begin. Together they cover every valid pair of properties.
        List<StartState> starts = setup.validStarts().covering(preparationDice);

        KernelSearch.Indexing indexing = tree == null ? null : tree.indexing();
        if (tree == null || indexing == null || !hasBaseAndChangedCode()) {
            return plan(/* index= */ null, starts, mainDice);
        }

        if (hasEarlySearch()) {
            Search early = plan(/* index= */ null, starts, preparationDice);
            run.releaseVms();
            OverallProgress.beginStage(run.context(), EARLY_PROGRESS);
            boolean foundBugOrInterrupted = driver.runEarlySearch(early, indexing.earlySearchSteps());
            if (foundBugOrInterrupted) {
                run.summary().detailNote(Topic.SEARCHED, "without the base's index");
                return early;
            }
            discardEarlySearch(early, indexing.earlySearchSteps());
        }

        Index index = new IndexCache(run).loadOrBuild(tree, indexing.budget(), counterexamples);
        if (index != null) {
            // Building the index has run tests on the base. Keep their failures, to see later if the patch fixes them.
            index.failures().forEach(driver.triage()::addFailureOfBase);
        }
        return plan(index, starts, mainDice);
    }

    private boolean hasBaseAndChangedCode() {
        return setup.kernels().hasBase() && setup.kernels().hasChangedCode();
    }

    private void discardEarlySearch(Search early, long steps) {
        early.engine().close();
        String note =
                "with the base's index, after " + Phrases.count(steps, "step") + " without it, which are not counted";
        run.summary().detailNote(Topic.SEARCHED, note);
    }

    /** Gives each source of tests a share of the budget, and returns a search that is ready to run. */
    private Search plan(@Nullable Index index, List<StartState> starts, Dice dice) {
        Set<Strategy> strategies = run.target().search().strategies();
        Set<String> redundant = redundantCounterexamples(index, strategies);
        List<KernelInput> replayedFirst = counterexamplesToReplayFirst(index, strategies);
        List<KernelInput> replayedLater = new ArrayList<>(counterexamples);
        replayedLater.removeAll(replayedFirst);

        List<State> reachingPatch = transitionsReachingPatch(index);
        Corpus corpus = new Corpus(setup.kernels(), /* indexing= */ false);
        SearchPlan plan = new SearchPlan(corpus, starts, reachingPatch, replayedLater, dice);
        List<Scheduler.Share> usualShares = plan.forCheck(strategies, redundant, changedFiles());
        return setup.open(plan, withUrgentShares(usualShares, plan, replayedFirst), singleThreadedSteps(index));
    }

    /**
     * Adds shares for the tests that should run soon: the transitions of a previous search, and {@code replayedFirst}.
     * Each of these shares weighs as much as all everyday work, until its tests have run.
     */
    private List<Scheduler.Share> withUrgentShares(
            List<Scheduler.Share> usualShares, SearchPlan plan, List<KernelInput> replayedFirst) {
        LinkedList<Scheduler.Share> shares = new LinkedList<>(usualShares);
        if (!transitionsOfPreviousSearch().isEmpty()) {
            shares.addLast(plan.urgentShareOfTransitions(runnable(transitionsOfPreviousSearch())));
        }
        if (!replayedFirst.isEmpty()) {
            shares.addFirst(plan.urgentShareOfReplays(replayedFirst));
        }
        return new ArrayList<>(shares);
    }

    /**
     * How long the search keeps to one thread. With {@code --fail-fast}, the early search may end before it would pay
     * off to boot guests for more threads.
     */
    private long singleThreadedSteps(@Nullable Index index) {
        if (index == null && hasEarlySearch() && run.target().failFast()) {
            return SearchBudget.SINGLE_THREADED_STEPS;
        }
        return 0;
    }

    /**
     * Without an index, guesses which counterexamples reach the patch. Each step of a counterexample from the Java
     * model stands for a kernel function, and the bug shows at the last step. So this picks those whose last step
     * stands for a function that the patch changes.
     */
    private List<KernelInput> counterexamplesToReplayFirst(@Nullable Index index, Set<Strategy> strategies) {
        if (index != null || !strategies.contains(Strategy.REPLAY)) {
            return List.of();
        }
        Set<String> changedFunctions = tree == null ? Set.of() : tree.changedSourceFunctions();
        return counterexamples.stream()
                .filter(input -> input.lastStepModelsOneOf(changedFunctions))
                .toList();
    }

    /**
     * The names of the counterexamples that need no replay. The index shows that each passes on the base, and that
     * other counterexamples take all its paths through the changed functions. None is left out unless the
     * {@code DIRECTED} strategy, which aims single calls at the patch, runs too.
     */
    private Set<String> redundantCounterexamples(@Nullable Index index, Set<Strategy> strategies) {
        if (index == null || !strategies.contains(Strategy.DIRECTED)) {
            return Set.of();
        }
        List<String> names = counterexamples.stream().map(KernelInput::name).toList();
        return index.redundantCounterexamples(names, setup::isChangedByPatch);
    }

    /** The transitions known to reach a changed function, from a previous search and from the index. */
    private List<State> transitionsReachingPatch(@Nullable Index index) {
        List<State> transitions = new ArrayList<>(transitionsOfPreviousSearch());
        if (index != null) {
            transitions.addAll(index.transitionsEntering(setup::isChangedByPatch));
        }
        return runnable(transitions);
    }

    /** The transitions that reached the patch in a previous search, such as the one before a search with lockdep. */
    private List<State> transitionsOfPreviousSearch() {
        return tree == null ? List.of() : tree.firstTransitions();
    }

    /** Drops those whose start state the tested kernel cannot build, say because the patch breaks a feature. */
    private List<State> runnable(List<State> transitions) {
        List<State> remaining = new ArrayList<>(transitions);
        remaining.removeIf(transition -> !setup.validStarts().contains(transition.start()));
        return remaining;
    }

    private List<String> changedFiles() {
        return tree == null ? List.of() : tree.kernels().changedFiles();
    }

    private boolean hasEarlySearch() {
        KernelSearch.Indexing indexing = tree == null ? null : tree.indexing();
        return indexing != null && indexing.earlySearchSteps() > 0;
    }
}
