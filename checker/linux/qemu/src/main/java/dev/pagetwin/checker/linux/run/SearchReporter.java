package dev.pagetwin.checker.linux.run;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.report.GuestLimitNotes;
import dev.pagetwin.checker.linux.report.KernelSummary;
import dev.pagetwin.checker.linux.report.ReplayNotes;
import dev.pagetwin.checker.linux.report.SearchReport;
import dev.pagetwin.checker.linux.report.Topic;
import dev.pagetwin.checker.linux.run.SearchSetup.Search;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Scheduler;
import dev.pagetwin.checker.linux.search.campaign.Journal;
import dev.pagetwin.checker.linux.triage.compare.Comparison;
import dev.pagetwin.checker.linux.verdict.ExtentEvidence.SearchExtent;
import java.util.List;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Reports a search for kernel bugs after {@link KernelSearch} has run it: what was tested, how the kernel's behaviour
 * differs from the <em>base</em> (the kernel without the patch), and which failures of the base the patch fixes. The
 * bugs themselves are in the summary already.
 *
 * @param triage holds the failures that the search has met
 * @param comparison the differences from the base; null if a failure or an interrupt has cut the search short
 */
record SearchReporter(
        KernelRun run,
        Search search,
        Triage triage,
        @Nullable Comparison comparison) {
    /**
     * The worst rank that {@link #keepSamples} accepts. The corpus ranks each tested call by what it was the first to
     * do. Ranks 0 to 2 mean a new path through the changed functions, or a known path with a new type of call or from a
     * simpler state. Higher ranks mean only new details, such as other arguments.
     */
    private static final int MAX_SAMPLE_RANK = 2;

    /**
     * Adds the results and notes to the run's summary.
     *
     * @param seed the seed of the search's random numbers
     * @param depth the depth of {@code linux explore}, or {@link SearchReport#NO_DEPTH}
     * @param policy says whether a difference in behaviour fails the run
     */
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

    /** Adds the notes on the seed, on resumed and replayed work, and on what the kernel could not test. */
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

    /**
     * Keeps a few programs for each path through the patch. Lines that the patch deletes exist only in the base, so
     * these samples later run there to measure the coverage of those lines.
     */
    private void keepSamples() {
        for (Corpus.NovelTransition entry : search.corpus().novelTransitions()) {
            if (entry.transition().ranPatch() && entry.rank() <= MAX_SAMPLE_RANK) {
                run.samplePrograms().add(entry.transition().program());
            }
        }
    }

    /** Reports and returns the differences from the base that the specification allows. */
    private List<SearchReport.ReportedChange> reportBehaviourChanges(ChangeResults.Policy policy) {
        if (comparison == null || !search.corpus().kernels().hasBase()) {
            return List.of();
        }
        return new ChangeResults(run, policy).add(comparison.changes(), search.corpus());
    }
}
