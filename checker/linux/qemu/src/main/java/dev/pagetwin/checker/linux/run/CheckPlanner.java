package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.host.Digest;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.vm.VmConfig;
import dev.pagetwin.checker.linux.guest.vm.VmPool;
import dev.pagetwin.checker.linux.oracle.KernelFunction;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.run.SearchSetup.Search;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Engine;
import dev.pagetwin.checker.linux.search.Kernels;
import dev.pagetwin.checker.linux.search.Patch;
import dev.pagetwin.checker.linux.search.Scheduler;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.Strategy;
import dev.pagetwin.checker.linux.search.campaign.Campaign;
import dev.pagetwin.checker.linux.search.campaign.Store;
import dev.pagetwin.checker.linux.search.index.Index;
import dev.pagetwin.checker.linux.search.index.IndexBuilder;
import dev.pagetwin.checker.linux.search.replay.KernelInput;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.strategy.SearchPlan;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Prepares the search of {@code linux check}. Building the index costs more than the search, and most bugs show without
 * it. So a short early search runs first, and the main search starts afresh from the index only if that finds no new
 * failure. The early search runs even if the index is cached, since the report must not depend on the cache. A further
 * search, such as with lockdep, has none. A transition is given as the {@link State} after it.
 *
 * @param tree null if a ready kernel image is tested
 */
record CheckPlanner(
        KernelRun run, SearchSetup setup, KernelSearch.@Nullable TreeInputs tree, List<KernelInput> counterexamples) {
    private static final double EARLY_PROGRESS = 0.05;

    private static final double INDEX_PROGRESS = 0.7;

    /** Returns the search that the caller should run to its end. {@code driver} runs the early search. */
    Search prepareSearch(long seed, SearchDriver driver) {
        // All that precedes the main search draws from dice of its own, and so does not shift the main search's draws.
        Dice mainDice = new Dice(seed);
        Dice preparationDice = mainDice.split();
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

        Index index = loadOrBuildIndex(tree, indexing.budget(), counterexamples);
        if (index != null) {
            // Keep the base's failures from building the index, to see later if the patch fixes them.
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

    /** Each urgent share weighs as much as all everyday work, until its tests have run. */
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

    /** With {@code --fail-fast}, the early search may end before it would pay off to boot guests for more threads. */
    private long singleThreadedSteps(@Nullable Index index) {
        if (index == null && hasEarlySearch() && run.target().failFast()) {
            return SearchBudget.SINGLE_THREADED_STEPS;
        }
        return 0;
    }

    /** Without an index, picks those whose last step, where the bug shows, stands for a changed function. */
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
     * The ones that pass on the base, and whose paths through the changed functions others take too. None is redundant
     * unless the {@code DIRECTED} strategy runs.
     */
    private Set<String> redundantCounterexamples(@Nullable Index index, Set<Strategy> strategies) {
        if (index == null || !strategies.contains(Strategy.DIRECTED)) {
            return Set.of();
        }
        List<String> names = counterexamples.stream().map(KernelInput::name).toList();
        return index.redundantCounterexamples(names, setup::isChangedByPatch);
    }

    private List<State> transitionsReachingPatch(@Nullable Index index) {
        List<State> transitions = new ArrayList<>(transitionsOfPreviousSearch());
        if (index != null) {
            transitions.addAll(index.transitionsEntering(setup::isChangedByPatch));
        }
        return runnable(transitions);
    }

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

    /**
     * Loads or builds the index. That takes a whole search of the base, but serves any patch, so it is cached. Returns
     * null if there is no base.
     */
    private @Nullable Index loadOrBuildIndex(
            KernelSearch.TreeInputs tree, SearchBudget budget, List<KernelInput> counterexamples) {
        Runner base = run.base();
        VmConfig vm = run.target().base();
        if (base == null || vm == null) {
            return null;
        }
        Capabilities features = tree.baseFeatures().apply(run.features());
        Campaign baseCampaign = new Campaign(vm.withChangedCode(new BitSet()), /* base= */ null, features, Patch.NONE);
        Store cache = new Store(tree.kernels().baseOrPatched().directory(), baseCampaign, run.summary()::noteFileError);
        // The index depends on its budget and on the counterexamples, so they are part of its name.
        String name = "index-"
                + Digest.of(
                        budget.toString(),
                        counterexamples.stream().map(KernelInput::text).collect(Collectors.joining()));
        Index index = cache.read(name, Index.class);
        if (index == null) {
            index = buildIndex(baseCampaign, base.functions(), counterexamples, budget);
            if (!run.context().stop().shouldStop()) {
                cache.write(name, index);
            }
        }
        return index;
    }

    /** Searches the base with the default seed, so that one index serves every {@code --seed}. */
    private Index buildIndex(
            Campaign baseCampaign,
            List<KernelFunction> functions,
            List<KernelInput> counterexamples,
            SearchBudget budget) {
        // Boot separate VMs: the run's own trace this patch's code, and the index must not depend on the patch.
        try (VmPool vms = new VmPool(baseCampaign.vm())) {
            IndexBuilder builder = new IndexBuilder(
                    functions, run.context().progress(), run.context().stop());
            Corpus baseCorpus = new Corpus(
                    new Kernels(baseCampaign.kernel(), Patch.NONE, vms, /* base= */ null), /* indexing= */ true);
            Dice dice = new Dice(SearchSettings.DEFAULT_SEED);
            List<StartState> starts = baseCorpus.validStartStates().covering(dice.split());
            run.releaseVms();
            OverallProgress.beginStage(run.context(), INDEX_PROGRESS);
            SearchPlan plan = new SearchPlan(baseCorpus, starts, /* seeds= */ List.of(), counterexamples, dice);
            Engine engine = run.target().search().engine(baseCampaign, baseCorpus.kernels(), run.context());
            new Scheduler(baseCorpus, plan.forIndex()).run(engine, budget, builder);
            return builder.build(counterexamples.stream().map(KernelInput::name).toList());
        }
    }
}
