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
 * Reports what a search has tested, and what the patch changes or fixes. The bugs are in the summary already.
 *
 * @param comparison null if a failure or an interrupt has cut the search short
 */
record SearchReporter(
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
