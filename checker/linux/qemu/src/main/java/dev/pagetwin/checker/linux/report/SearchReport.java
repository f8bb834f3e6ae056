package dev.pagetwin.checker.linux.report;

import static dev.pagetwin.checker.linux.report.TransitionNotes.noteLeftOut;
import static dev.pagetwin.checker.linux.report.TransitionNotes.withCommas;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.DifferingStates;
import dev.pagetwin.checker.linux.search.Scheduler.StrategyTotals;
import dev.pagetwin.checker.linux.search.Statistics;
import dev.pagetwin.checker.linux.search.Strategy;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.triage.compare.Change;
import dev.pagetwin.checker.linux.triage.compare.Comparison;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Reports what a search for kernel bugs has tested and what it has left out. It adds notes on that to the summary of
 * the run, and supplies the search's data for the JSON and HTML reports.
 *
 * <p>The search builds <em>start states</em>: folios in a given condition, such as a swapped-out THP. System calls lead
 * from there to further states. One call tested in one state is a <em>transition</em>. The search also compares
 * transitions with the <em>base</em>, the kernel without the patch.
 *
 * @param corpus the transitions that the search has made, and the totals of its coverage and counters
 * @param strategyRows for each strategy, such as races or random programs, how many tests it has run and at what cost
 * @param starts the start states that the search was given. Without {@code --state}, they are <em>covering</em>: each
 *     valid pair of properties, such as shared and swapped out, occurs together in one of them
 * @param exploreDepth for {@code linux explore}, the most calls that a test makes after its start state;
 *     {@link #NO_DEPTH} for {@code linux check}
 * @param comparison the confirmed differences from the base. Every finished search has this, even without a base. So
 *     null means that a failure or an interrupt has cut the search short
 * @param areAllFailuresKnown whether triage has excused every failure, for example because the base has it too
 * @param failuresOfBase the failures that only the base has shown
 */
public record SearchReport(
        Corpus corpus,
        List<StrategyTotals> strategyRows,
        List<StartState> starts,
        int exploreDepth,
        @Nullable Comparison comparison,
        boolean areAllFailuresKnown,
        List<Finding> failuresOfBase) {
    /** The depth of {@code linux check}, which searches within a budget, and whose programs may have any length. */
    public static final int NO_DEPTH = 0;

    /**
     * A behaviour change that the report shows: a difference from the base that the specification allows.
     *
     * @param culprit names the patch of the series that causes the change. This is a supplier because the series is
     *     bisected only at the end of the run
     * @param file the counterexample file, from which the change can be replayed
     */
    public record ReportedChange(Change change, Supplier<String> culprit, Path file) {}

    /** Adds the notes on the search to the summary of a run. */
    public void addTo(KernelSummary summary, List<ReportedChange> changes) {
        List<Transition> transitions = corpus.transitions();
        long stateCount = transitions.stream().map(Transition::from).distinct().count();
        TransitionNotes transitionNotes = new TransitionNotes(summary, corpus, transitions);

        // How far the search has got.
        noteStrategies(summary);
        noteStates(summary, transitions, stateCount);
        if (corpus.kernels().hasChangedCode()) {
            transitionNotes.notePatchTransitions();
        }
        if (isExplore()) {
            noteLimitsOfExplore(summary);
        }
        transitionNotes.notePartialTests();

        // What it has found.
        transitionNotes.noteFailures(areAllFailuresKnown);
        noteFollowUps(summary);

        // What it may have missed, and its counters.
        noteUntestedProperties(summary, transitions);
        noteCounters(summary);
        noteIfNoRaceRanOnTwoCpus(summary);
        noteHowSearchEnded(summary, transitionNotes);

        summary.addSearch(
                dataForJsonAndHtml(transitions, stateCount, changes),
                corpus.total().statistics());
    }

    /** A start state has a value for each property, such as the folio's size. Notes the values that went untested. */
    private void noteUntestedProperties(KernelSummary summary, List<Transition> transitions) {
        if (isFinished()) {
            StartValueNotes.addUnreached(summary, starts, transitions);
        }
        StartValueNotes.addUnconfirmed(summary, transitions);
    }

    /** Notes that the search was cut short, or else which differences from the base it does not report. */
    private void noteHowSearchEnded(KernelSummary summary, TransitionNotes transitionNotes) {
        Comparison ofFinishedSearch = comparison;
        if (ofFinishedSearch == null) {
            summary.note(Topic.LEFT_OUT, "the rest, after a failure or an interrupt");
        } else if (corpus.kernels().hasBase()) {
            transitionNotes.noteUnreportedDifferences(ofFinishedSearch);
        }
    }

    private KernelReport.SearchDescription dataForJsonAndHtml(
            List<Transition> transitions, long stateCount, List<ReportedChange> changes) {
        boolean wasCompared = isFinished() && corpus.kernels().hasBase();
        // The JSON is made lazily, since the bisection has yet to find the patch that causes each change.
        Supplier<Record> json =
                () -> SearchJson.of(strategyRows, transitions, stateCount, wasCompared ? changes : null);
        return new KernelReport.SearchDescription(describeTestsRun(), json, () -> htmlMatrix(transitions));
    }

    /** The HTML report's tables of states and calls, without the transitions that may show a security bug. */
    private Record htmlMatrix(List<Transition> transitions) {
        return Matrix.of(
                Redaction.publishableTransitions(transitions, failuresOfBase),
                comparison == null ? List.of() : comparison.changes());
    }

    /** Says how many tests each strategy has run, such as {@code 900 transitions, 80 schedules}. */
    private String describeTestsRun() {
        return strategyRows.stream()
                .filter(row -> row.testsRun() > 0)
                .map(row -> Phrases.count(row.testsRun(), row.strategy().unit()))
                .collect(Collectors.joining(", "));
    }

    /** Adds the table of how many tests each strategy has run, of how many possible, and at what cost. */
    private void noteStrategies(KernelSummary summary) {
        String format = "%-15s %9s %-17s%14s %9s";
        summary.note(Topic.TESTED, format.formatted("strategy", "run", "", "possible", "steps"));
        for (StrategyTotals row : strategyRows) {
            // row.possible() is only an estimate, or 0 if there is no bound. But a finished explore has run every
            // possible transition, which is what the DIRECTED strategy counts. There the number run is exact.
            long possible = isExhaustive() && row.strategy() == Strategy.DIRECTED ? row.testsRun() : row.possible();
            summary.note(
                    Topic.TESTED,
                    format.formatted(
                            row.strategy(),
                            withCommas(row.testsRun()),
                            row.strategy().unit() + "s",
                            possible == 0 ? "-" : withCommas(possible),
                            withCommas(row.cost())));
            row.leftOut().forEach((category, count) -> noteLeftOut(summary, count, category));
        }
    }

    /** Notes how many states were tested, and how many start states were left out. */
    private void noteStates(KernelSummary summary, List<Transition> transitions, long stateCount) {
        Set<StartState> usedStarts = transitions.stream()
                .map(transition -> transition.from().start())
                .collect(Collectors.toSet());
        String text = Phrases.count(stateCount, "state") + " from " + Phrases.count(usedStarts.size(), "start state");
        if (isExhaustive()) {
            text += "; every call, to depth " + exploreDepth;
        }
        if (wasEnabled(Strategy.RACES)) {
            text += "; raced in " + Phrases.count(corpus.racedStateCount(), "state");
        }
        summary.note(Topic.TESTED, text);
        long unusedStarts =
                starts.stream().filter(start -> !usedStarts.contains(start)).count();
        noteLeftOut(summary, unusedStarts, "covering start states, of " + starts.size());
    }

    /**
     * Notes the two limits of {@code explore}. It tries no races. And only the last call of a sequence can be any call;
     * the earlier calls come from the smaller set of calls that build states.
     */
    private void noteLimitsOfExplore(KernelSummary summary) {
        String leftOut = exploreDepth > 1 ? "races; before the last call, all but those that build states" : "races";
        summary.note(Topic.LEFT_OUT, leftOut);
    }

    /** The search follows up a state that differs from the base with chains of further calls. Notes how many. */
    private void noteFollowUps(KernelSummary summary) {
        DifferingStates.ChainStatistics chains = corpus.differingStates().statistics();
        if (chains.chainCount() > 0) {
            summary.note(
                    Topic.FOLLOWED,
                    Phrases.count(chains.countStatesWithFurtherCall(), "state")
                            + " that seemed to differ from the base, by "
                            + ChangeText.describeChains(chains.chainCount(), chains.longestChain()));
        }
    }

    private boolean wasEnabled(Strategy strategy) {
        return strategyRows.stream().anyMatch(row -> row.strategy() == strategy);
    }

    /** Adds some of the search's counters to the complete report. */
    private void noteCounters(KernelSummary summary) {
        Statistics counts = corpus.total().statistics();
        List<Counter> shown = List.of(
                Counter.CHECKED_FOR_LEAKS,
                Counter.CHECKED_FOR_REGRESSIONS,
                Counter.CHECKED_FOR_PAGING,
                Counter.PAGING_BROKEN_ON_BASE,
                Counter.OVERLAPPED,
                Counter.PREEMPTED_TWICE,
                Counter.ON_TWO_CPUS,
                Counter.IN_FLUSH);
        for (Counter counter : shown) {
            summary.detailNote(Topic.SEARCHED, counter.label() + ": " + withCommas(counts.get(counter)));
        }
    }

    /** Notes if the guest supports races on two CPUs, but the budget of a check ended before any had run. */
    private void noteIfNoRaceRanOnTwoCpus(KernelSummary summary) {
        boolean wasPossible =
                wasEnabled(Strategy.RACES) && corpus.kernels().features().has(Feature.TWO_CPUS);
        boolean hasHappened = corpus.total().statistics().get(Counter.ON_TWO_CPUS) != 0;
        if (!isExplore() && isFinished() && wasPossible && !hasHappened) {
            summary.backgroundNote(Topic.SKIPPED, Feature.TWO_CPUS + ": not reached within the budget");
        }
    }

    /** Whether the search has run to its end, and was not cut short by a failure or an interrupt. */
    private boolean isFinished() {
        return comparison != null;
    }

    private boolean isExplore() {
        return exploreDepth > NO_DEPTH;
    }

    /** Whether this is a finished {@code explore}, which has made every call up to its depth. */
    private boolean isExhaustive() {
        return isExplore() && isFinished();
    }
}
