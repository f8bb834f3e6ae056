package dev.pagetwin.checker.linux.report;

import static dev.pagetwin.checker.linux.report.TransitionNotes.noteLeftOut;
import static dev.pagetwin.checker.linux.report.TransitionNotes.withCommas;

import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.linux.guest.calls.Feature;
import dev.pagetwin.checker.linux.guest.observe.Behaviour;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.search.Corpus;
import dev.pagetwin.checker.linux.search.Counter;
import dev.pagetwin.checker.linux.search.DifferingStates;
import dev.pagetwin.checker.linux.search.Scheduler.StrategyTotals;
import dev.pagetwin.checker.linux.search.Statistics;
import dev.pagetwin.checker.linux.search.Strategy;
import dev.pagetwin.checker.linux.search.Transition;
import dev.pagetwin.checker.linux.search.Transition.Result;
import dev.pagetwin.checker.linux.search.state.Dimension;
import dev.pagetwin.checker.linux.search.state.StartState;
import dev.pagetwin.checker.linux.triage.compare.Change;
import dev.pagetwin.checker.linux.triage.compare.Comparison;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Reports what a search has tested and what it has left out.
 *
 * @param exploreDepth the most calls after a start state; {@link #NO_DEPTH} for {@code linux check}
 * @param comparison null only if a failure or an interrupt has cut the search short
 */
public record SearchReport(
        Corpus corpus,
        List<StrategyTotals> strategyRows,
        List<StartState> starts,
        int exploreDepth,
        @Nullable Comparison comparison,
        boolean areAllFailuresKnown,
        List<Finding> failuresOfBase) {
    public static final int NO_DEPTH = 0;

    /** {@code culprit} is a supplier, because the series is bisected only at the end of the run. */
    public record ReportedChange(Change change, Supplier<String> culprit, Path file) {}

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

    private void noteUntestedProperties(KernelSummary summary, List<Transition> transitions) {
        if (isFinished()) {
            addUnreachedValues(summary, starts, transitions);
        }
        addUnconfirmedValues(summary, transitions);
    }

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

    /** Leaves out the transitions that may show a security bug. */
    private Record htmlMatrix(List<Transition> transitions) {
        return Matrix.of(
                Redaction.publishableTransitions(transitions, failuresOfBase),
                comparison == null ? List.of() : comparison.changes());
    }

    private String describeTestsRun() {
        return strategyRows.stream()
                .filter(row -> row.testsRun() > 0)
                .map(row -> Phrases.count(row.testsRun(), row.strategy().unit()))
                .collect(Collectors.joining(", "));
    }

    private void noteStrategies(KernelSummary summary) {
        String format = "%-15s %9s %-17s%14s %9s";
        summary.note(Topic.TESTED, format.formatted("strategy", "run", "", "possible", "steps"));
        for (StrategyTotals row : strategyRows) {
            // row.possible() is only an estimate, or 0 without a bound. A finished explore has run them all, so it is
            // exact.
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

    /** {@code explore} tries no races, and before the last call only the calls that build states. */
    private void noteLimitsOfExplore(KernelSummary summary) {
        String leftOut = exploreDepth > 1 ? "races; before the last call, all but those that build states" : "races";
        summary.note(Topic.LEFT_OUT, leftOut);
    }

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

    private void noteIfNoRaceRanOnTwoCpus(KernelSummary summary) {
        boolean wasPossible =
                wasEnabled(Strategy.RACES) && corpus.kernels().features().has(Feature.TWO_CPUS);
        boolean hasHappened = corpus.total().statistics().get(Counter.ON_TWO_CPUS) != 0;
        if (!isExplore() && isFinished() && wasPossible && !hasHappened) {
            summary.backgroundNote(Topic.SKIPPED, Feature.TWO_CPUS + ": not reached within the budget");
        }
    }

    private boolean isFinished() {
        return comparison != null;
    }

    private boolean isExplore() {
        return exploreDepth > NO_DEPTH;
    }

    private boolean isExhaustive() {
        return isExplore() && isFinished();
    }

    // Notes the untested values of start states, such as folio=pmd. A value is unreached if the budget ended first, and
    // unconfirmed if the pages never showed it.

    private static void addUnreachedValues(
            KernelSummary summary, List<StartState> starts, List<Transition> transitions) {
        Set<Dimension.Value> unreached =
                starts.stream().flatMap(start -> start.values().stream()).collect(Collectors.toSet());
        for (Transition transition : transitions) {
            transition.from().start().values().forEach(unreached::remove);
        }
        if (!unreached.isEmpty() && !transitions.isEmpty()) {
            summary.backgroundNote(
                    Topic.SKIPPED,
                    Phrases.count(unreached.size(), "value") + " of start states: not reached within the budget");
            summary.detailNote(Topic.LEFT_OUT, names(unreached));
        }
    }

    private static void addUnconfirmedValues(KernelSummary summary, List<Transition> transitions) {
        Set<Dimension.Value> attempted = new HashSet<>();
        Set<Dimension.Value> confirmed = new HashSet<>();
        for (Transition transition : transitions) {
            StartState start = transition.from().start();
            // Only a transition that has read the pages right after building its start state can confirm a value.
            boolean observesStartState =
                    transition.after().moveCount() == 0 && !transition.pages().isEmpty();
            if (observesStartState) {
                // countsAsTestOf() drops the values that normally show in the pages, but cannot in this start state.
                start.values().stream().filter(start::countsAsTestOf).forEach(attempted::add);
                start.confirmedBy(transition.pages()).stream()
                        .filter(start::countsAsTestOf)
                        .forEach(confirmed::add);
            }
        }
        Set<Dimension.Value> unconfirmed = new HashSet<>(attempted);
        unconfirmed.removeAll(confirmed);
        if (!unconfirmed.isEmpty()) {
            summary.detailNote(
                    Topic.SKIPPED, names(unconfirmed) + ": did not arise in the start states that were observed");
        }
    }

    private static String names(Set<Dimension.Value> values) {
        return Dimension.VALUES.stream()
                .filter(values::contains)
                .map(Object::toString)
                .collect(Collectors.joining(", "));
    }

    /**
     * The search's part of the JSON report. The names of the components, also in nested records, are the keys.
     *
     * @param compared the transitions that were compared in full with the base
     * @param behaviourChanges null without a base, or if the search was cut short
     */
    record SearchJson(
            List<StrategyJson> strategies,
            long states,
            int transitions,
            long ranPatch,
            long compared,
            @Json.OmitNull @Nullable List<ChangeJson> behaviourChanges) {
        static SearchJson of(
                List<StrategyTotals> rows,
                List<Transition> transitions,
                long stateCount,
                @Nullable List<ReportedChange> changes) {
            return new SearchJson(
                    rows.stream().map(StrategyJson::of).toList(),
                    stateCount,
                    transitions.size(),
                    transitions.stream().filter(Transition::ranPatch).count(),
                    TransitionNotes.countWithResult(transitions, Result.COMPARED),
                    changes == null
                            ? null
                            : changes.stream().map(ChangeJson::of).toList());
        }

        /** {@code possible} is 0 if it is unknown. {@code steps} is the cost of the tests that have run. */
        record StrategyJson(String name, long run, long possible, long steps) {
            static StrategyJson of(StrategyTotals row) {
                return new StrategyJson(row.strategy().toString(), row.testsRun(), row.possible(), row.cost());
            }
        }

        /**
         * {@code now} is the value with the patch, {@code was} that without, and {@code also} has further observables
         * that differ.
         */
        record ChangeJson(
                String signature,
                String category,
                String observable,
                String now,
                String was,
                Set<String> also,
                int transitions,
                boolean ranPatch,
                String patch,
                String counterexample,
                List<String> program) {
            static ChangeJson of(ReportedChange reported) {
                Change change = reported.change();
                Behaviour.Difference difference = change.difference();
                return new ChangeJson(
                        change.signature(),
                        Output.lowerCaseName(difference.observable().category()),
                        difference.observable().toString(),
                        difference.now(),
                        difference.was(),
                        change.otherObservableNames(),
                        change.transitions().size(),
                        change.transitions().stream().anyMatch(Transition::ranPatch),
                        reported.culprit().get(),
                        String.valueOf(reported.file().getFileName()),
                        change.program().toString().lines().toList());
            }
        }
    }
}
