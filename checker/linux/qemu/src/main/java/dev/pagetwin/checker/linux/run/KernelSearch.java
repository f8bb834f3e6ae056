package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.result.RunContext;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.report.GuestLimitNotes;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.report.ReplayNotes;
import dev.pagetwin.checker.linux.report.SearchReport;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.run.SearchSetup.Search;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Scheduler;
import dev.pagetwin.checker.linux.search.SearchBudget;
import dev.pagetwin.checker.linux.search.Strategy;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.campaign.Journal;
import dev.pagetwin.checker.linux.search.campaign.Store;
import dev.pagetwin.checker.linux.search.replay.KernelInput;
import dev.pagetwin.checker.linux.search.state.Dice;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.search.state.State;
import dev.pagetwin.checker.linux.search.strategy.SearchPlan;
import dev.pagetwin.checker.linux.triage.compare.Comparison;
import dev.pagetwin.checker.linux.verdict.ExtentEvidence.SearchExtent;
import dev.pagetwin.checker.model.check.UnrunFiles;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Searches a booted kernel, for {@code linux check} and {@code linux explore}. A transition is stored as the
 * {@link State} that it leads to: "folio=pmd; fork" is a fork with a PMD-sized folio.
 */
public final class KernelSearch {
    private static final double SEARCH_PROGRESS = 0.85;

    private static final long NO_SINGLE_THREADED_STEPS = 0;

    /**
     * The additional inputs of a search on a source tree.
     *
     * @param indexing null to search without an index
     * @param baseFeatures maps the tested kernel's features to the base's
     * @param needsMoreCoverage gets the instructions that have run
     * @param firstTransitions known to reach the patch, and so run first
     */
    public record TreeInputs(
            BuiltTree kernels,
            @Nullable Indexing indexing,
            UnaryOperator<Capabilities> baseFeatures,
            ChangeResults.Policy changePolicy,
            Predicate<BitSet> needsMoreCoverage,
            List<State> firstTransitions,
            Set<String> changedSourceFunctions) {}

    /** Building the index is slow, so {@code earlySearchSteps} of search come first; 0 builds it at once. */
    public record Indexing(SearchBudget budget, long earlySearchSteps) {}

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
     * {@code tree} is null for a kernel image. The result can be a later search's {@link TreeInputs#firstTransitions}.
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

    /** Makes every call in every state, up to the depth. Faults are injected into those that reach a patch. */
    public void explore(ExploreRequest request, ChangeResults.Policy policy) {
        List<StartState> starts = request.starts(setup.validStarts(), new Dice(seed));
        List<State> noFirstTransitions = List.of();
        SearchPlan plan = new SearchPlan(
                new Corpus(setup.kernels(), /* indexing= */ false),
                starts,
                noFirstTransitions,
                /* counterexamples= */ List.of(),
                new Dice(seed));
        Search search = setup.open(plan, plan.forExplore(request.depth()), NO_SINGLE_THREADED_STEPS);
        Triage triage = new Triage(run, /* failFast= */ true);
        SearchDriver driver = new SearchDriver(run, triage, /* needsMoreCoverage= */ _ -> false);
        beginSearchStage();
        Comparison baseDiff = driver.runToEnd(search, SearchBudget.UNLIMITED);
        new SearchReporter(run, search, triage, baseDiff).report(seed, request.depth(), policy);
    }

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
                // A strategy that was not chosen counts as skipped, even if it runs to supply another, as "directed"
                // does races.
                String remark = SearchPlan.isRunInCheck(strategy, chosen) ? "; it only finds calls for the others" : "";
                run.summary().note(Topic.SKIPPED, strategy + ", because of --strategy" + remark);
                run.summary().addCaveat("only some strategies ran");
            }
        }
    }

    private void beginSearchStage() {
        run.releaseVms();
        OverallProgress.beginStage(context, SEARCH_PROGRESS);
    }

    /** The novel transitions that ran changed code, the most valuable first. */
    private static List<State> transitionsReachingPatch(Corpus corpus) {
        return corpus.novelTransitions().stream()
                .sorted(Comparator.comparingInt(Corpus.NovelTransition::rank))
                .map(Corpus.NovelTransition::transition)
                .filter(Transition::ranPatch)
                .map(transition -> transition.from().then(transition.move()))
                .distinct()
                .toList();
    }

    /**
     * Reports what a search has tested, and what the patch changes or fixes. The bugs are in the summary already.
     *
     * @param comparison null if a failure or an interrupt has cut the search short
     */
    private record SearchReporter(
            KernelRun run,
            Search search,
            Triage triage,
            @Nullable Comparison comparison) {
        /**
         * Ranks 0 to 2 mean a new path through the changed functions, or a known one with a new type of call or from a
         * simpler state. Higher ranks mean only new details.
         */
        private static final int MAX_SAMPLE_RANK = 2;

        /** {@code depth} is that of {@code linux explore}, or {@link SearchReport#NO_DEPTH}. */
        void report(long seed, int depth, ChangeResults.Policy policy) {
            noteHowSearchRan(seed);
            keepSamples();
            List<SearchReport.ReportedChange> changes = reportBehaviourChanges(policy);

            List<Scheduler.StrategyTotals> strategyRows = search.scheduler().rows();
            boolean finishedWithoutNewFailure = comparison != null && triage.areAllBugsKnown();
            if (finishedWithoutNewFailure) {
                // This result says whether the search has tested enough for a PASS.
                run.summary().add(SearchExtent.of(search.corpus(), strategyRows));
            }
            SearchReport whatWasTested = new SearchReport(
                    search.corpus(),
                    strategyRows,
                    search.starts(),
                    depth,
                    comparison,
                    triage.areAllBugsKnown(),
                    triage.baseFailures());
            whatWasTested.addTo(run.summary(), changes);
            new FixedFailures(run).report(triage.baseFailures());
        }

        private void noteHowSearchRan(long seed) {
            KernelSummary summary = run.summary();
            // With --resume, the engine is a Journal, which reuses saved results.
            if (search.engine() instanceof Journal journal) {
                String steps = Phrases.count(journal.reusedSteps(), "step");
                summary.note(Topic.RESUMED, steps + " were saved for these kernels and this seed");
            }
            summary.detailNote(Topic.SEARCHED, "seed " + seed);
            run.target().search().rerunInstructions().forEach(line -> summary.detailNote(Topic.RERUN, line));
            ReplayNotes.addReplayed(summary, search.corpus().total().replayed());
            GuestLimitNotes.reportMissingFeatures(summary, run.features());
        }

        /** Keeps a few programs for each path through the patch, to measure the deleted lines on the base later. */
        private void keepSamples() {
            for (Corpus.NovelTransition entry : search.corpus().novelTransitions()) {
                if (entry.transition().ranPatch() && entry.rank() <= MAX_SAMPLE_RANK) {
                    run.samplePrograms().add(entry.transition().program());
                }
            }
        }

        private List<SearchReport.ReportedChange> reportBehaviourChanges(ChangeResults.Policy policy) {
            if (comparison == null || !search.corpus().kernels().hasBase()) {
                return List.of();
            }
            return new ChangeResults(run, policy).add(comparison.changes(), search.corpus());
        }
    }
}
